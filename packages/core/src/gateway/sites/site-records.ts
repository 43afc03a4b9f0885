/** What the record of a site holds, and which version it serves. */

import { isHolding, type StoredRequest, type Tables } from '@cluster/accounts'
import type { CidText, Site, SiteAddress } from '@cluster/interface'
import type { AccountStore } from '../../accounts/index.ts'
import type { Entry, GatewayRecord } from '../records.ts'
import { textOf } from './addresses.ts'

/** Who has an address. Without a `name`, the account has been given the host, but does not use it. */
export interface Claim {
  readonly account: string
  /** The `createdAt` of the account, which tells it from a later one with the same name. */
  readonly generation: number
  readonly name?: string | undefined
}

export const keyOf = (address: SiteAddress): string =>
  `${address.host === undefined ? 'subdomain' : 'host'} ${textOf(address)}`

export function addressOf({ key }: GatewayRecord): SiteAddress {
  const [type, text = ''] = key.split(' ')
  return type === 'host' ? { host: text } : { subdomain: text }
}

export const entryOf = (address: SiteAddress, { account, generation, name }: Claim): Entry => ({
  title: `site ${textOf(address)}`,
  fields: { account, generation: String(generation), ...(name !== undefined && { name }) },
})

export const claimOf = ({ fields: { account = '', generation, name } }: GatewayRecord): Claim => ({
  account,
  generation: Number(generation),
  name,
})

/** The record of a removed account claims nothing. It stays, so that an undo of the removal brings the site back. */
export function currentClaim(store: AccountStore, record: GatewayRecord | undefined): Claim | undefined {
  if (record === undefined) return undefined
  const claim = claimOf(record)
  const account = store.find(claim.account)
  return account?.createdAt === claim.generation && !account.isClosed ? claim : undefined
}

/**
 * The newest version that has been replicated. Its status is not enough: a restore, an undo or a higher replication
 * factor resets that, which must neither take the site down nor roll it back. But only a version that has been `pinned`
 * has a final size. If the cluster cannot fetch such a version after a restore, an older one is better.
 * A suspended account serves nothing, but keeps its addresses.
 */
export function servedVersion(tables: Tables, { account, name }: Claim): CidText | undefined {
  if (tables.account(account)?.suspendedAt !== undefined) return undefined
  let fallback: StoredRequest | undefined
  for (const createdAt of name === undefined ? [] : tables.named(account, name).versions) {
    const version = tables.requestAt(account, createdAt)
    if (version === undefined || !isHolding(version) || !(version.status === 'pinned' || version.isSizeFinal)) continue
    if (!(version.isRestored && version.status === 'failed')) return version.cid
    fallback ??= version
  }
  return fallback?.cid
}

export function siteOf(store: AccountStore, address: SiteAddress, claim: Claim): Site {
  const { account, name } = claim
  const cid = servedVersion(store.tables, claim)
  return { ...address, account, ...(name !== undefined && { name }), ...(cid !== undefined && { cid }) }
}

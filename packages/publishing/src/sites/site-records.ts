/** What the record of a site holds, and which version it serves. */

import { isUnreleased, type StoredRequest, type Tables } from '@cluster/accounts'
import { type CidText, millisOf, pinMarks, type Site, type SiteAddress } from '@cluster/interface'
import type { Accounts } from '../accounts.ts'
import type { Entry, GatewayRecord } from '../records.ts'
import { textOf } from './addresses.ts'

/** A request for a missing script searches each of them. */
const EARLIER_VERSIONS_MAX = 10

/** Who has an address. Without a `name`, the account has been given the host, but does not use it. */
export interface SiteBinding {
  readonly account: string
  /** The `createdAt` of the account, which tells it from a later one with the same name. */
  readonly generation: number
  readonly name?: string | undefined
  readonly hasListings?: boolean
  /** The `createdAt` of the first version that was published here. Older versions of the named pin may be private. */
  readonly since?: number
  /** Set if `since` is only the time of the record, which was written after the first version. */
  readonly isSinceLate?: boolean
}

export const keyOf = (address: SiteAddress): string =>
  `${address.host === undefined ? 'subdomain' : 'host'} ${textOf(address)}`

export function addressOf({ key }: GatewayRecord): SiteAddress {
  const [type, text = ''] = key.split(' ')
  return type === 'host' ? { host: text } : { subdomain: text }
}

export const entryOf = (
  address: SiteAddress,
  { account, generation, name, hasListings, since }: SiteBinding,
): Entry => ({
  title: `site ${textOf(address)}`,
  fields: {
    account,
    generation: String(generation),
    ...(name !== undefined && { name, listings: String(hasListings), since: String(since) }),
  },
})

/** A record of release 1.1 has neither `listings` nor `since`. */
export const bindingOf = ({
  fields: { account = '', generation, name, listings, since },
  timestamp,
}: GatewayRecord): SiteBinding => ({
  account,
  generation: Number(generation),
  name,
  hasListings: listings !== 'false',
  // The timestamp of a pin is rounded down to a second.
  since: since !== undefined ? Number(since) : timestamp ? millisOf(timestamp) + 1000 : Number.POSITIVE_INFINITY,
  isSinceLate: since === undefined,
})

/** The record of a removed account binds nothing. It stays, so that an undo of the removal brings its hosts back. */
export function currentBinding(accounts: Accounts, record: GatewayRecord | undefined): SiteBinding | undefined {
  if (record === undefined) return undefined
  const binding = bindingOf(record)
  const account = accounts.find(binding.account)
  return account?.createdAt === binding.generation && !account.isClosed ? binding : undefined
}

const isReplicated = (version: StoredRequest): boolean =>
  isUnreleased(version) && (version.status === 'pinned' || version.isSizeFinal === true)
const isLost = ({ isRestored, status }: StoredRequest): boolean => isRestored === true && status === 'failed'

/**
 * The newest version that has been replicated. Its status is not enough: a restore, an undo or a higher replication
 * factor resets that, which must neither take the site down nor roll it back. But only a version that has been `pinned`
 * has a final size. If the cluster cannot fetch such a version after a restore, an older one is better.
 * A suspended account serves nothing, but keeps its addresses.
 */
function servedRequest(tables: Tables, { account, name }: SiteBinding): StoredRequest | undefined {
  if (tables.account(account)?.suspendedAt !== undefined) return undefined
  let fallback: StoredRequest | undefined
  for (const createdAt of name === undefined ? [] : tables.named(account, name).versions) {
    const version = tables.requestAt(account, createdAt)
    if (version === undefined || !isReplicated(version)) continue
    if (!isLost(version)) return version
    fallback ??= version
  }
  return fallback
}

/**
 * With `now`, nothing is served once the version has expired. An older one takes its place only when it is removed, so
 * that one wrong clock cannot roll a site back.
 */
export function servedVersion(tables: Tables, binding: SiteBinding, now = 0): CidText | undefined {
  const { cid, expiresAt = Number.POSITIVE_INFINITY } = servedRequest(tables, binding) ?? {}
  return now < expiresAt ? cid : undefined
}

/** The `since` of a site that is added now. */
export const firstVersionAt = (tables: Tables, binding: SiteBinding & { readonly name: string }): number =>
  servedRequest(tables, binding)?.createdAt ??
  tables.named(binding.account, binding.name).versions[0] ??
  tables.usage(binding.account).latest + 1

/**
 * The `since` of an existing site. One of release 1.1 started with the last version before its record. That version may
 * be gone, and a private one be in its place, so it counts only if `publish` has made it.
 */
export function sinceOf(tables: Tables, binding: SiteBinding): number {
  const { account, name = '', since = Number.POSITIVE_INFINITY, isSinceLate } = binding
  const last = isSinceLate ? tables.named(account, name).versions.find((createdAt) => createdAt < since) : undefined
  const version = last === undefined ? undefined : tables.requestAt(account, last)
  return version !== undefined && pinMarks(version).isFromPublish ? version.createdAt : since
}

/** The version that is served, and then the most recent ones that were published at this address before it. */
export function publicVersions(tables: Tables, binding: SiteBinding): readonly CidText[] {
  const { account } = binding
  const since = sinceOf(tables, binding)
  const served = servedRequest(tables, binding)
  if (served === undefined) return []
  const earlier = tables
    .named(account, served.name)
    .versions.filter((createdAt) => createdAt >= since && createdAt < served.createdAt)
    .slice(0, EARLIER_VERSIONS_MAX)
    .flatMap((createdAt) => tables.requestAt(account, createdAt) ?? [])
    .filter((version) => isReplicated(version) && !isLost(version))
  return [served, ...earlier].map(({ cid }) => cid)
}

export function siteOf(accounts: Accounts, address: SiteAddress, binding: SiteBinding, now: number): Site {
  const { account, name, hasListings } = binding
  const cid = servedVersion(accounts.tables, binding, now)
  return { ...address, account, ...(name !== undefined && { name, hasListings }), ...(cid !== undefined && { cid }) }
}

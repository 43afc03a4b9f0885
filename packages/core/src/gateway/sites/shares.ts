/** Lists the content that is published by its CID. */

import { isHolding, isReadable, queryRequests, scanAccounts, scanRequests } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  isUnsetTime,
  millisOf,
  type Pin,
  publishedUntil,
  type Share,
  type StateReader,
} from '@cluster/interface'
import { ownPins } from '@cluster/peer-kit'
import type { AccountStore } from '../../accounts/index.ts'
import { isRecursive } from '../blocks/served-pins.ts'

/** The largest page of requests. */
const REQUESTS_MAX = 1_000

export interface ShareSources {
  readonly state: StateReader
  readonly store: AccountStore
  readonly now: number
}

type Options = { readonly cid?: CidText | undefined } & AbortOptions
/** A pin or a request that a gateway can read, with its own expiry. */
type Holder = Pick<Pin, 'cid' | 'name' | 'metadata'> & Pick<Share, 'account' | 'expiresAt'>

async function* pinHolders({ state }: ShareSources, { cid, ...options }: Options): AsyncGenerator<Holder> {
  for await (const chunk of cid === undefined ? state.list(options) : [[(await state.get(cid)) ?? []].flat()])
    for (const pin of ownPins(chunk.filter((each) => publishedUntil(each) !== undefined)).filter(isRecursive))
      yield {
        ...pin,
        account: ADMIN_ACCOUNT,
        expiresAt: isUnsetTime(pin.expireAt) ? undefined : millisOf(pin.expireAt),
      }
}

async function* requestHolders({ store }: ShareSources, account: string, { cid, ...options }: Options) {
  const owner = store.find(account)
  if (owner === undefined || owner.isClosed || owner.suspendedAt !== undefined) return
  const chunks =
    cid === undefined
      ? scanRequests(store.rows, account, options)
      : [(await queryRequests(store.rows, [account], { cids: [cid], limit: REQUESTS_MAX }, options)).requests]
  for await (const chunk of chunks) yield* chunk.filter((request) => isHolding(request) && isReadable(request))
}

/** One share for each owner and CID, by account and name. Without `account`, those of all accounts. */
export async function listShares(
  sources: ShareSources,
  account: string | undefined,
  options: Options = {},
): Promise<readonly Share[]> {
  const shares = new Map<string, Share>()
  const add = async (holders: AsyncIterable<Holder>) => {
    for await (const holder of holders) {
      const { cid, name, expiresAt = Infinity } = holder
      const end = Math.min(publishedUntil(holder) ?? 0, expiresAt)
      if (end <= sources.now) continue
      const key = `${holder.account} ${cid}`
      const other = shares.get(key)
      const last = other === undefined ? end : Math.max(end, other.expiresAt ?? Infinity)
      shares.set(key, {
        cid,
        account: holder.account,
        name: other?.name || name,
        ...(last < Infinity && { expiresAt: last }),
      })
    }
  }
  if ((account ?? ADMIN_ACCOUNT) === ADMIN_ACCOUNT) await add(pinHolders(sources, options))
  const others = account === undefined ? await Array.fromAsync(scanAccounts(sources.store.rows, options)) : []
  for (const name of [account ?? ADMIN_ACCOUNT, ...others.flat().map((each) => each.name)])
    await add(requestHolders(sources, name, options))
  const keyOf = (share: Share) => `${share.account} ${share.name} ${share.cid}`
  return [...shares.values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

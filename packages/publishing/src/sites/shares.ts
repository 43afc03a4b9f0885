/** Lists the content that is published by its CID. */

import { isReadable, isUnreleased, scanAccounts, scanRequests } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  isUnsetTime,
  millisOf,
  type Pin,
  pinMarks,
  publishedUntil,
  type Share,
  type StateReader,
} from '@cluster/interface'
import { ownPins } from '@cluster/peer-kit'
import { type Accounts, isActive, requestsFor } from '../accounts.ts'
import { isRecursive } from '../pins.ts'

export interface ShareSources {
  readonly state: StateReader
  readonly accounts: Accounts
  readonly now: number
}

type Options = { readonly cid?: CidText | undefined } & AbortOptions
/** A pin or a request that a gateway can read, with its own expiry. */
type Candidate = Pick<Pin, 'cid' | 'name' | 'metadata'> & Pick<Share, 'account' | 'expiresAt'>

async function* readablePins({ state }: ShareSources, { cid, ...options }: Options): AsyncGenerator<Candidate> {
  for await (const chunk of cid === undefined ? state.list(options) : [[(await state.get(cid)) ?? []].flat()])
    for (const pin of ownPins(chunk.filter((each) => publishedUntil(each) !== undefined)).filter(isRecursive))
      yield {
        ...pin,
        account: ADMIN_ACCOUNT,
        expiresAt: isUnsetTime(pin.expireAt) ? undefined : millisOf(pin.expireAt),
      }
}

async function* readableRequests({ accounts }: ShareSources, account: string, { cid, ...options }: Options) {
  if (!isActive(accounts.find(account))) return
  const chunks =
    cid === undefined
      ? scanRequests(accounts.rows, account, options)
      : [await requestsFor(accounts.rows, [account], [cid], options)]
  for await (const chunk of chunks) yield* chunk.filter((request) => isUnreleased(request) && isReadable(request))
}

/** One share for each owner and CID, by account and name. Without `account`, those of all accounts. */
export async function listShares(
  sources: ShareSources,
  account: string | undefined,
  options: Options = {},
): Promise<readonly Share[]> {
  const shares = new Map<string, Share>()
  const add = async (candidates: AsyncIterable<Candidate>) => {
    for await (const candidate of candidates) {
      const { cid, name, expiresAt = Infinity } = candidate
      const end = Math.min(publishedUntil(candidate) ?? 0, expiresAt)
      if (end <= sources.now) continue
      const key = `${candidate.account} ${cid}`
      const other = shares.get(key)
      const last = other === undefined ? end : Math.max(end, other.expiresAt ?? Infinity)
      const fileName = other?.fileName ?? pinMarks(candidate).fileName
      shares.set(key, {
        cid,
        account: candidate.account,
        name: other?.name || name,
        ...(fileName !== undefined && { fileName }),
        ...(last < Infinity && { expiresAt: last }),
      })
    }
  }
  if ((account ?? ADMIN_ACCOUNT) === ADMIN_ACCOUNT) await add(readablePins(sources, options))
  const others = account === undefined ? await Array.fromAsync(scanAccounts(sources.accounts.rows, options)) : []
  for (const name of [account ?? ADMIN_ACCOUNT, ...others.flat().map((each) => each.name)])
    await add(readableRequests(sources, name, options))
  const keyOf = (share: Share) => `${share.account} ${share.name} ${share.cid}`
  return [...shares.values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

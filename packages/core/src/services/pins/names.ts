/** Resolves the names of pins from this peer's state, in both consensus modes. */

import { queryRequests, Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  ClusterError,
  currentPins,
  millisOf,
  type NameHolder,
  type NameTarget,
  nameHolderOf,
  namesInPath,
  nanosOf,
  type Pin,
  PinKey,
  PinType,
  pinToRead,
} from '@cluster/interface'
import { ownPins } from '../../common/own-pins.ts'
import type { WriteDeps } from './deps.ts'

type Deps = Pick<WriteDeps, 'state' | 'consensus'>

/** More than a name can have versions, so failed ones cannot hide the current pin. */
const NEWEST_MAX = 250
const LISTED_MAX = 10
const PREFIX = '/name/'

/** The newest requests and the newest plain pins with a name. Those before `sinceMs` may be left out. */
export async function holdersOf(
  { state, consensus }: Deps,
  account: string,
  name: string,
  { signal, sinceMs }: { readonly sinceMs?: number } & AbortOptions,
): Promise<readonly NameHolder[]> {
  if (name === '') return []
  const options = signal ? { signal } : {}
  const criteria = { name, since: sinceMs === undefined ? undefined : nanosOf(sinceMs) }
  let plain: readonly NameHolder[] = []
  if (account === ADMIN_ACCOUNT)
    for await (const chunk of state.list({ criteria, ...options })) {
      const pins = ownPins(chunk).filter((pin) => pin.name === name && pin.type & (PinType.data | PinType.meta))
      plain = [...plain, ...pins.map(nameHolderOf)].sort((a, b) => b.addedAt - a.addedAt).slice(0, NEWEST_MAX)
    }
  const rows = consensus.accountLog?.rows
  const page = rows && (await queryRequests(rows, [account], { name, limit: NEWEST_MAX }, options))
  return [...(page?.requests.map(nameHolderOf) ?? []), ...plain]
}

/** Resolves the first of `names` that any pin has. Throws NAME_NOT_FOUND, NAME_AMBIGUOUS. */
export async function resolveName(
  deps: Deps,
  account: string,
  names: readonly string[],
  options: AbortOptions = {},
): Promise<NameTarget> {
  for (const name of names) {
    const holders = await holdersOf(deps, account, name, options)
    if (holders.length === 0) continue
    const newest = currentPins(holders)
    if (newest[0] === undefined) throw new ClusterError('NAME_NOT_FOUND', { name })
    if (newest.length > 1)
      throw new ClusterError('NAME_AMBIGUOUS', { name, cids: newest.slice(0, LISTED_MAX).map(({ cid }) => cid) })
    const { cid, addedAt } = pinToRead(newest[0], holders)
    const rows = deps.consensus.accountLog?.rows
    return {
      name,
      cid,
      addedAt,
      hasVersions: rows !== undefined && new Tables(rows).named(account, name).versions.length > 0,
    }
  }
  throw new ClusterError('NAME_NOT_FOUND', { name: names.at(-1) ?? '' })
}

/** Turns `/name/NAME/PATH` into `/ipfs/CID/PATH`, and returns any other path as it is. */
export async function ipfsPathOf(deps: Deps, account: string, path: string, options?: AbortOptions): Promise<string> {
  if (!path.startsWith(PREFIX)) return path
  const { name, cid } = await resolveName(deps, account, namesInPath(path.slice(PREFIX.length)), options)
  return `/ipfs/${cid}${path.slice(PREFIX.length + name.length)}`
}

/** The pinset stores whole seconds. If that would not make a pin the newest of its name, this adds its exact time. */
export async function asNewestOfName(deps: Deps, pin: Pin, options: AbortOptions): Promise<Pin> {
  const nowMs = millisOf(pin.timestamp ?? 0n)
  const sinceMs = nowMs - (nowMs % 1_000)
  const holders = await holdersOf(deps, ADMIN_ACCOUNT, pin.name, { ...options, sinceMs })
  const rivals = holders.filter(({ cid, addedAt }) => cid !== pin.cid && addedAt >= sinceMs)
  if (rivals.length === 0) return pin
  const exact = Math.max(nowMs, ...rivals.map(({ addedAt }) => addedAt + 1))
  return { ...pin, metadata: { ...pin.metadata, [PinKey.addedAt]: `${pin.cid} ${exact}` } }
}

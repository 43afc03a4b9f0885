/** Resolves the names of pins from this peer's state, in both consensus modes. */

import { queryRequests, Tables } from '@cluster/accounts'
import { currentPins, type NameHolder, nameHolderOf, namesInPath, pinToRead } from '@cluster/accounts/versions'
import type { Clock, ConsensusSession, StateReader } from '@cluster/interface'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  ClusterError,
  millisOf,
  type NameTarget,
  nanosOf,
  type Pin,
  PinKey,
  PinType,
} from '@cluster/interface'
import { isPart } from '@cluster/pinset'
import { Cached, costlyTtl } from '../cached.ts'
import { ownPins } from '../own-pins.ts'
import { CLOCK_STEP_MS, isAhead } from '../time.ts'

interface Deps {
  readonly state: StateReader
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly clock: Clock
}

/** More than a name can have versions, so failed ones cannot hide the current pin. */
const NEWEST_MAX = 250
const LISTED_MAX = 10
const PREFIX = '/name/'
const AHEAD = { [PinKey.addedAhead]: 'true' }
const MARKED_AHEAD = { metadata: Object.entries(AHEAD) }

/** The newest requests and the newest plain pins with a name. With `sinceMs`, earlier ones may be left out, and others repeated. */
export async function holdersOf(
  { state, consensus }: Deps,
  account: string,
  name: string,
  { signal, sinceMs }: { readonly sinceMs?: number } & AbortOptions,
): Promise<readonly NameHolder[]> {
  if (name === '') return []
  const options = signal ? { signal } : {}
  const searches = sinceMs === undefined ? [{}] : [{ since: nanosOf(sinceMs) }, MARKED_AHEAD]
  let plain: readonly NameHolder[] = []
  for (const criteria of account === ADMIN_ACCOUNT ? searches : [])
    for await (const chunk of state.list({ criteria: { ...criteria, name }, ...options })) {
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
    const { cid, date: addedAt } = pinToRead(newest[0], holders)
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

/** Whether any pin or version has a place in the future, from a wrong clock. */
async function isAnyAhead({ state, consensus, clock }: Deps): Promise<boolean> {
  const rows = consensus.accountLog?.rows
  if (rows !== undefined && isAhead(new Tables(rows).usage(ADMIN_ACCOUNT).latest, clock)) return true
  for (const criteria of [{ since: nanosOf(clock.now() + CLOCK_STEP_MS) }, MARKED_AHEAD])
    for await (const chunk of state.list({ criteria }))
      if (chunk.some((pin) => isAhead(nameHolderOf(pin).addedAt, clock))) return true
  return false
}

const anyAheadOfPeer = new WeakMap<StateReader, Cached<boolean>>()

/**
 * Gives a pin an exact place in its name, if its time in whole seconds would not make it the newest. Pins by CID come
 * by the thousand, so their names are looked up only after a wrong clock, and those of one second stay tied.
 */
export async function asNewestOfName(
  deps: Deps,
  pin: Pin,
  options: { readonly isUpload?: boolean | undefined } & AbortOptions,
): Promise<Pin> {
  if (pin.name === '' || isPart(pin)) return pin
  if (!options.isUpload) {
    const anyAhead = anyAheadOfPeer.get(deps.state) ?? new Cached(deps.clock, costlyTtl(1_000), () => isAnyAhead(deps))
    anyAheadOfPeer.set(deps.state, anyAhead)
    if (!(await anyAhead.get())) return pin
  }
  const nowMs = millisOf(pin.timestamp ?? 0n)
  const second = nowMs - (nowMs % 1_000)
  const sinceMs = options.isUpload ? second : second + 1_000
  const holders = await holdersOf(deps, ADMIN_ACCOUNT, pin.name, { ...options, sinceMs })
  const rivals = holders.filter(({ cid, addedAt }) => cid !== pin.cid && addedAt >= sinceMs)
  if (rivals.length === 0) return pin
  const exact = Math.max(nowMs, ...rivals.map(({ addedAt }) => addedAt + 1))
  const place = { [PinKey.addedAt]: `${pin.cid} ${exact}`, ...(exact >= second + 1_000 && AHEAD) }
  return { ...pin, metadata: { ...pin.metadata, ...place } }
}

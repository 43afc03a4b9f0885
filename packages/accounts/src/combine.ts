// biome-ignore-all lint/style/noRestrictedImports: the state machine combines requests with the own pin

/** Maintains the invariant that a CID is pinned exactly while a request or the administrator's own pin needs it. */

import {
  type CidText,
  depthOfMode,
  isEverywhere,
  type MultiaddrText,
  modeOfDepth,
  nanosOf,
  ownPinOf,
  type PeerId,
  type Pin,
  PinType,
  pinOf,
  requestersOf,
  withoutRequesters,
  withRequesters,
} from '@cluster/interface'
import { KEYS } from './keys.ts'
import type { StoredRequest } from './records.ts'
import type { Need } from './tables.ts'
import { targetOf } from './target.ts'
import type { PinUpdate, Transaction } from './transaction.ts'

/** How many requesters and requested origins a pin lists. */
export const REQUESTERS_MAX = 5
const ORIGINS_MAX = 20

/** The higher of two replication factors or depths, where -1 is the highest. */
export const higher = (a: number, b: number): number => (a < 0 || b < 0 ? -1 : Math.max(a, b))

/** How a request wants to be pinned. `time` is when it asked. */
export interface Placing {
  readonly allocations: readonly PeerId[]
  readonly time: number
}

/** Updates the pin of a CID after one of its requests has started or stopped holding it, or has changed. */
export function updateHold(
  tx: Transaction,
  cid: CidText,
  { before, after }: { readonly before: StoredRequest | undefined; readonly after: StoredRequest | undefined },
  placing?: Placing,
): void {
  const stored = tx.pin(cid)
  const former = stored === undefined ? [] : tx.tables.needs(cid)
  const own = stored && (former.length === 0 ? withoutRequesters(stored) : ownPinOf(stored))
  const needs = counted(counted(former, before, -1), after, 1)
  tx.set(KEYS.needs(cid), needs.length === 0 ? undefined : needs)
  const allocations = [...new Set([...holdersOf(tx, stored), ...(placing?.allocations ?? [])])]
  const kept = stored?.origins.filter((origin) => !before?.origins.includes(origin)) ?? []
  const pin = combined(tx, cid, { own, needs, allocations, origins: [...(after?.origins ?? []), ...kept] })
  // Trackers fetch recent pins first, so a new request renews the timestamp, unless it is the administrator's.
  const isRenewed = placing !== undefined && (own === undefined || pin?.maxDepth !== stored?.maxDepth)
  const timestamp = isRenewed ? nanosOf(placing.time) : stored?.timestamp
  tx.setPin(cid, pin && { ...pin, timestamp }, { endsRequest: after === undefined })
}

/**
 * Applies an ordinary pin or unpin, which only affects the administrator's own pin. A pin that lists requesters is the
 * cluster's rewrite of a combined pin, such as a reallocation, and the requests may have changed since it was read.
 */
export function writeOwnPin(tx: Transaction, { index, cid, pin: written, operation }: PinUpdate): void {
  tx.index = index
  tx.operation = operation
  const stored = tx.pin(cid)
  const needs = stored === undefined ? [] : tx.tables.needs(cid)
  const isRewrite = written !== undefined && requestersOf(written).length > 0
  if (needs.length === 0) {
    const own = isRewrite ? ownPinOf(written) : written
    if (!isRewrite) tx.setPin(cid, own)
    else if (stored !== undefined)
      tx.setPin(cid, { ...(own ?? withoutRequesters(stored)), ...placeOf(written, stored) })
    return
  }
  const own = written && ownPinOf(written)
  const wanted = written?.allocations ?? []
  const max = needs.reduce((most, need) => higher(most, need[2]), own?.replicationFactorMax ?? 0)
  const isEnough = wanted.length > 0 && (isRewrite || wanted.length >= max)
  const allocations = isEnough ? wanted : [...new Set([...wanted, ...holdersOf(tx, stored)])]
  const origins = stored?.origins.slice(ownPinOf(stored)?.origins.length) ?? []
  const pin = combined(tx, cid, { own, needs, allocations, origins })
  tx.setPin(cid, pin && { ...pin, timestamp: (written ?? stored)?.timestamp })
}

const placeOf = (written: Pin, stored: Pin): Pick<Pin, 'allocations' | 'timestamp'> =>
  isEverywhere(stored) || isEverywhere(written)
    ? { allocations: stored.allocations, timestamp: stored.timestamp }
    : { allocations: written.allocations, timestamp: written.timestamp }

/** No peer loses its allocation here. The reconciler removes surplus replicas once it has confirmed the others. */
const holdersOf = (tx: Transaction, stored: Pin | undefined): readonly PeerId[] =>
  stored === undefined ? [] : isEverywhere(stored) ? tx.tables.members : stored.allocations

function counted(needs: readonly Need[], request: StoredRequest | undefined, change: 1 | -1): readonly Need[] {
  if (request === undefined) return needs
  const key = [request.account, request.replicationFactorMin, request.replicationFactorMax] as const
  const depth = depthOfMode(targetOf(request).mode)
  const isEntry = request.entry && true
  const found = needs.find(
    (need) => need[3] === depth && need[5] === isEntry && key.every((part, i) => need[i] === part),
  )
  const requests = (found?.[4] ?? 0) + change
  const need: Need = isEntry ? [...key, depth, requests, isEntry] : [...key, depth, requests]
  const others = needs.filter((other) => other !== found)
  return need[4] > 0 ? [need, ...others] : others
}

interface Parts {
  readonly own: Pin | undefined
  readonly needs: readonly Need[]
  readonly allocations: readonly PeerId[]
  /** The origins that requests have named. */
  readonly origins: readonly MultiaddrText[]
}

function combined(tx: Transaction, cid: CidText, { own, needs, allocations, origins }: Parts): Pin | undefined {
  const requesters = [...new Set(needs.map(([account]) => account))].slice(0, REQUESTERS_MAX)
  // The shards of sharded content already hold all of it, with their own replication factors.
  if (own !== undefined && own.type !== PinType.data)
    return needs.length === 0 ? own : withRequesters({ ...own, expireAt: undefined }, requesters, own)
  const placed = (pin: Pin): Pin => ({
    ...pin,
    allocations: pin.replicationFactorMax < 0 ? [] : allocations.length > 0 ? allocations : tx.tables.members,
  })
  if (needs.length === 0) return own && placed(own)
  const base = own ?? pinOf(cid, { mode: 'direct' })
  let { replicationFactorMin, replicationFactorMax, maxDepth } = base
  for (const [, min, max, depth] of needs) {
    replicationFactorMin = higher(replicationFactorMin, min)
    replicationFactorMax = higher(replicationFactorMax, max)
    maxDepth = higher(maxDepth, depth)
  }
  const requested = [...new Set(origins)].filter((origin) => !base.origins.includes(origin)).slice(0, ORIGINS_MAX)
  const options = { replicationFactorMin, replicationFactorMax, maxDepth, mode: modeOfDepth(maxDepth) }
  const pin = placed({ ...base, ...options, expireAt: undefined, origins: [...base.origins, ...requested] })
  return withRequesters(pin, requesters, own, { areObjects: needs.every((need) => need[5]) })
}

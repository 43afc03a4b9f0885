import {
  type AbortOptions,
  type BlockedPins,
  type CidText,
  errorText,
  isClusterError,
  type PeerId,
  type PeerShare,
  type Pin,
  pinOf,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { callAll } from '@cluster/runtime'
import type { FailureDomains } from '../../holdings/domains.ts'
import type { ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import { needsReplicas } from '../../holdings/suspects.ts'
import { candidatesFor, withoutRoom } from '../allocation.ts'
import { Balance, type BalanceFacts, type Load, type Move, withPeerReplaced } from '../allocator/balance.ts'
import type { MoveDeps } from '../deps.ts'
import { freshMetrics } from '../fresh-metrics.ts'
import { PinTally } from './blocked-pins.ts'
import { factorsOf } from './plan.ts'
import { writeAllocations } from './runner.ts'
import { Sizer } from './sizer.ts'
import { peersOf, type Unit, unitsOf } from './units.ts'

/** Maximum number of moves kept in memory. The rest are planned again when these are done. */
const PLANNED_MAX = 20_000
/** Maximum number of moves that are checked against the target's room while planning. */
const EXAMINED_MAX = 1_000

/** The move of a unit. `pins` are those that the source has. */
export type Transfer = Unit & Move

export interface RebalancePlan {
  /** The total number of pins to move. `transfers` holds the first ones. */
  readonly count: number
  readonly bytes: number
  readonly transfers: readonly Transfer[]
  readonly peers: readonly PeerShare[]
  /** Pins that would also have to move to reach a balance, but whose target peers have no room for them. */
  readonly stuck: BlockedPins
}

/**
 * Plans moves to the peers that have few bytes relative to their capacity, starting with the pins of full peers. Only
 * units whose pins are all fully replicated are moved. With `checksRoom`, planning is slower, but a unit that is too
 * large for its target peer is replaced by another one.
 */
export async function planRebalance(
  deps: MoveDeps,
  survey: Survey,
  { checksRoom = false, ...options }: AbortOptions & { readonly checksRoom?: boolean },
): Promise<RebalancePlan> {
  const sizer = new Sizer(deps)
  const facts = await factsOf(deps, survey, sizer, options)
  const { mean } = sizer
  const balance = new Balance(facts)
  const transfers: Transfer[] = []
  const total = { count: 0, bytes: 0 }
  const unfit = new Map<CidText, { unit: Unit; bytes: number; why: string }>()
  const taken = new CidSet()
  const bestOf = (unit: Unit, bytes: number, isFromFull = false): Transfer | undefined => {
    const parts = unit.pins.map(({ allocations }) => allocations)
    const move = balance.best(peersOf(parts), bytes, { isFromFull, parts })
    return move && { ...move, named: unit.named, pins: unit.pins.filter((pin) => pin.allocations.includes(move.from)) }
  }
  const consider = (unit: Unit, size: number | undefined, isFromFull: boolean) => {
    const bytes = size ?? mean
    const key = unit.pins[0]?.cid ?? ''
    const next = taken.has(key) ? undefined : bestOf(unit, bytes, isFromFull)
    if (next === undefined || unfit.size === EXAMINED_MAX) return
    if (isFromFull) taken.add(key)
    const why = checksRoom && total.count < EXAMINED_MAX && lackOfRoom(deps, next.to, size)
    if (why) return void unfit.set(key, { unit, bytes, why })
    balance.apply(next, bytes, next.pins.length)
    if (total.count < PLANNED_MAX) transfers.push(next)
    total.bytes += bytes
    total.count += next.pins.length
  }
  for (const isFromFull of facts.full.size > 0 ? [true, false] : [false]) {
    for await (const units of unitsOf(deps, sizer, options)) {
      const observed = await survey.observe(units.flatMap(({ pins }) => pins).filter(needsReplicas))
      const movable = new Set(observed.filter((each) => isMovable(deps, each)).map(({ pin }) => pin))
      for (const unit of units) if (unit.pins.every((pin) => movable.has(pin))) consider(unit, unit.size, isFromFull)
    }
  }
  taken.clear()
  const peers = balance.shares
  const stuck = new PinTally()
  for (const { unit, bytes, why } of unfit.values()) {
    const next = bestOf(unit, bytes)
    if (next === undefined) continue
    balance.apply(next, bytes, next.pins.length)
    for (const pin of next.pins) stuck.add(pin, why)
  }
  return { ...total, transfers, peers, stuck: stuck.result }
}

/** A pin below its maximum cannot move: the target would be an additional peer, and the source would stay. */
const isMovable = (deps: MoveDeps, { pin, replicas }: ObservedPin): boolean =>
  pin.allocations.length === factorsOf(pin).max &&
  pin.allocations.every((peer) => replicas.get(peer) === 'pinned' && takesPart(deps, peer))

/**
 * Whether a member has been unable to confirm its replicas (for example because it is down) for less than
 * `repin_grace_period`. False if the member does confirm them.
 */
export const isExpectedBack = ({ holdings, settings }: MoveDeps, peer: PeerId): boolean =>
  (holdings.downtimeOf(peer) ?? Number.POSITIVE_INFINITY) < settings.repinGraceMs

/**
 * Whether a move must wait because its source or target peer is temporarily down, or because the target has just come
 * back and has not published metrics yet.
 */
export function mustWait(deps: MoveDeps, { from, to }: Transfer): boolean {
  const { holdings, allocator, monitor, capacity } = deps
  if (isExpectedBack(deps, from)) return true
  if (!holdings.guard.staying().includes(to)) return false
  if (holdings.downtimeOf(to) !== undefined) return isExpectedBack(deps, to)
  const hasMetrics = allocator.metricNames.every((name) => monitor.latest(name).some(({ peer }) => peer === to))
  return !hasMetrics && holdings.reports.get(to)?.kind === 'current' && !capacity.isFull(to)
}

/** The pins of a planned move, and the versions that their name has got on the same peers since. */
export async function pinsToMove({ versions }: MoveDeps, { pins, named }: Transfer): Promise<readonly Pin[]> {
  const placeOf = ({ allocations }: Pin) => allocations.toSorted().join()
  const [cids, places] = [new Set(pins.map(({ cid }) => cid)), new Set(pins.map(placeOf))]
  return [...pins, ...(await versions.pinsOf(named)).filter((pin) => !cids.has(pin.cid) && places.has(placeOf(pin)))]
}

/**
 * Starts to move a pin from one peer to another. The source goes to the end of the allocations, where `plan` removes it
 * once the target has the pin. Returns false if the pin's allocations have changed. The pin keeps its timestamp, so
 * that the target peer still fetches newly created pins first.
 */
export const transfer = (deps: MoveDeps, pin: Pin, { from, to }: Move, options: AbortOptions): Promise<boolean> =>
  writeAllocations(deps, pin, { allocations: [...withPeerReplaced(pin.allocations, from, to), from] }, options)

/**
 * Returns why a target cannot accept a unit, or undefined if it can. It has none of the unit's versions, and nothing
 * depends on the move, so it is not asked to try more than it has room for.
 */
export function lackOfRoom(deps: MoveDeps, to: PeerId, size: number | undefined): string | undefined {
  const report = deps.holdings.reports.get(to)
  if (!report?.confirms) return `${to} confirms no replicas: ${report?.error ?? 'it is not a member'}`
  const excluded = new Map(size === undefined ? [] : withoutRoom(deps, size, { isPendingCounted: true }))
  for (const other of deps.peerSet.storagePeers()) if (other !== to) excluded.set(other, 'not the target')
  try {
    candidatesFor(deps, pinOf(''), { count: 1, excluded })
    return undefined
  } catch (err) {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    return `${to} cannot accept it: ${err.data.refused.find(({ peer }) => peer === to)?.why ?? errorText(err)}`
  }
}

/** The allocations of a pin, without the peer that it is leaving. */
export const stayingOf = (pin: Pin, domains: FailureDomains): readonly PeerId[] =>
  domains.trim(pin.allocations, factorsOf(pin).max)

/** Sums up what is allocated to each of these peers, as if the running moves were complete. */
async function loadsOf(
  deps: MoveDeps,
  { domains }: Survey,
  peers: readonly PeerId[],
  sizer: Sizer,
  options: AbortOptions,
): Promise<ReadonlyMap<PeerId, Load>> {
  const sums = new Map(peers.map((peer) => [peer, { pins: 0, bytes: 0, unsized: 0 }]))
  for await (const units of unitsOf(deps, sizer, options)) {
    for (const { pins, size } of units) {
      const parts = pins.map((pin) => stayingOf(pin, domains))
      for (const peer of peersOf(parts)) {
        const sum = sums.get(peer)
        if (sum === undefined) continue
        sum.pins += parts.filter((staying) => staying.includes(peer)).length
        sum.bytes += size ?? 0
        if (size === undefined) sum.unsized++
      }
    }
  }
  return new Map(
    [...sums].map(([peer, { pins, bytes, unsized }]) => [peer, { pins, bytes: bytes + unsized * sizer.mean }]),
  )
}

/** Pins move either among trusted or among untrusted peers, since an untrusted replica cannot replace a trusted one. */
const takesPart = ({ policy, settings }: MoveDeps, peer: PeerId): boolean =>
  !policy.storesOnUntrustedPeers || policy.distrusts(peer) === settings.pinOnlyOnUntrustedPeers

/** Returns the eligible peers with their loads and capacities. If any capacity is unknown, all count as equal. */
async function factsOf(deps: MoveDeps, survey: Survey, sizer: Sizer, options: AbortOptions): Promise<BalanceFacts> {
  const { self, monitor, allocator, holdings, adminStates, remote, ipfs, capacity, clock } = deps
  await freshMetrics(deps, options)
  const levels = allocator.metricNames.map(
    (name) => new Map(monitor.latest(name).map((metric) => [metric.peer, metric])),
  )
  const peers = holdings.guard
    .staying()
    .filter((peer) => survey.reports.get(peer)?.confirms && !adminStates.has('maintenance', peer))
    .filter((peer) => takesPart(deps, peer) && !deps.connectivity.isCutOff(peer))
    .filter((peer) => capacity.isFull(peer) || levels.every((level) => level.has(peer)))
  const full = new Set(peers.filter((peer) => capacity.isFull(peer)))
  const loads = await loadsOf(deps, survey, peers, sizer, options)
  const free = new Map(monitor.latest('freespace').map(({ peer, weight }) => [peer, Number(weight)]))
  // A full peer publishes no `freespace`, and a metric that is still valid is outdated.
  for (const peer of full) free.set(peer, 0)
  const space = new Map<PeerId, number>()
  const call = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
  for await (const reply of callAll(peers, call, { clock, ...options })) {
    const left = free.get(reply.peer)
    if ('value' in reply && left !== undefined) space.set(reply.peer, Number(reply.value.repoSize) + left)
  }
  return {
    loads,
    full,
    space: space.size === peers.length ? space : new Map(peers.map((peer) => [peer, 1])),
    domains: survey.domains,
  }
}

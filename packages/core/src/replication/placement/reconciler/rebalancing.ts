import {
  type AbortOptions,
  type BlockedPins,
  type CidText,
  errorText,
  isClusterError,
  type PeerId,
  type PeerShare,
  type Pin,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { callAll } from '@cluster/runtime'
import type { FailureDomains } from '../../replicas/domains.ts'
import type { ObservedPin } from '../../replicas/observed.ts'
import type { Survey } from '../../replicas/survey.ts'
import { candidatesFor } from '../allocation.ts'
import { Balance, type BalanceFacts, type Load, withPeerReplaced } from '../allocator/balance.ts'
import type { MoveDeps } from '../deps.ts'
import { freshMetrics } from '../fresh-metrics.ts'
import { PinTally } from './blocked-pins.ts'
import { factorsOf } from './plan.ts'
import { writeAllocations } from './runner.ts'
import { Sizer } from './sizer.ts'

/** Maximum number of moves kept in memory. The rest are planned again when these are done. */
const PLANNED_MAX = 20_000
/** Maximum number of moves that are checked against the target's room while planning. */
const EXAMINED_MAX = 1_000

export interface Transfer {
  readonly pin: Pin
  readonly from: PeerId
  readonly to: PeerId
}

export interface RebalancePlan {
  /** The total number of moves. `transfers` holds the first ones. */
  readonly count: number
  readonly bytes: number
  readonly transfers: readonly Transfer[]
  readonly peers: readonly Required<PeerShare>[]
  /** Pins that would also have to move to reach a balance, but whose target peers have no room for them. */
  readonly stuck: BlockedPins
}

/**
 * Plans moves to the peers that have few bytes relative to their capacity, starting with the pins of full peers. Only
 * fully replicated pins are moved. With `checksRoom`, planning is slower, but a pin that is too large for its target
 * peer is replaced by another pin.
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
  const unfit = new Map<CidText, { pin: Pin; bytes: number; why: string }>()
  const taken = new CidSet()
  const consider = (pin: Pin, size: number | undefined, isFromFull: boolean) => {
    const bytes = size ?? mean
    const move = balance.best(pin.allocations, bytes, { isFromFull })
    if (move === undefined || unfit.size === EXAMINED_MAX) return
    if (isFromFull) taken.add(pin.cid)
    const why = checksRoom && total.count < EXAMINED_MAX && lackOfRoom(deps, { pin, ...move }, size)
    if (why) return void unfit.set(pin.cid, { pin, bytes, why })
    balance.apply(move, bytes)
    total.bytes += bytes
    if (total.count++ < PLANNED_MAX) transfers.push({ pin, ...move })
  }
  for (const isFromFull of facts.full.size > 0 ? [true, false] : [false]) {
    for await (const chunk of survey.all()) {
      const pins = chunk.filter((observed) => isMovable(deps, observed)).map(({ pin }) => pin)
      const sizes = await sizer.sizesOf(pins, options)
      for (const [i, pin] of pins.entries()) if (!taken.has(pin.cid)) consider(pin, sizes[i], isFromFull)
    }
  }
  taken.clear()
  const peers = balance.shares
  const stuck = new PinTally()
  for (const { pin, bytes, why } of unfit.values()) {
    const move = balance.best(pin.allocations, bytes)
    if (move === undefined) continue
    balance.apply(move, bytes)
    stuck.add(pin, why)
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
export const isExpectedBack = ({ replicas, settings }: MoveDeps, peer: PeerId): boolean =>
  (replicas.downtimeOf(peer) ?? Number.POSITIVE_INFINITY) < settings.repinGraceMs

/**
 * Whether a move must wait because its source or target peer is temporarily down, or because the target has just come
 * back and has not published metrics yet.
 */
export function mustWait(deps: MoveDeps, { from, to }: Transfer): boolean {
  const { replicas, allocator, monitor, capacity } = deps
  if (isExpectedBack(deps, from)) return true
  if (!replicas.guard.staying().includes(to)) return false
  if (replicas.downtimeOf(to) !== undefined) return isExpectedBack(deps, to)
  const hasMetrics = allocator.metricNames.every((name) => monitor.latest(name).some(({ peer }) => peer === to))
  return !hasMetrics && replicas.reports.get(to)?.kind === 'current' && !capacity.isFull(to)
}

/**
 * Starts to move a pin from one peer to another. The source goes to the end of the allocations, where `plan` removes it
 * once the target has the pin. Returns false if the pin's allocations have changed or the source peer has failed. The
 * pin keeps its timestamp, so that the target peer still fetches newly created pins first.
 */
export async function transfer(
  deps: MoveDeps,
  { pin, from, to }: Transfer,
  size: number | undefined,
  options: AbortOptions,
): Promise<boolean> {
  const { replicas, inFlight } = deps
  if (!replicas.reports.get(from)?.confirms) return false
  inFlight.add([to], size)
  return writeAllocations(deps, pin, { allocations: [...withPeerReplaced(pin.allocations, from, to), from] }, options)
}

/** Returns why the target cannot accept the pin, or undefined if it can. */
export function lackOfRoom(deps: MoveDeps, { pin, to }: Transfer, size: number | undefined): string | undefined {
  const report = deps.replicas.reports.get(to)
  if (!report?.confirms) return `${to} confirms no replicas: ${report?.error ?? 'it is not a member'}`
  const others = deps.peerSet.storagePeers().filter((other) => other !== to)
  try {
    candidatesFor(deps, pin, { count: 1, excluded: new Map(others.map((other) => [other, 'not the target'])), size })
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
  { state }: MoveDeps,
  { domains }: Survey,
  peers: readonly PeerId[],
  sizer: Sizer,
  options: AbortOptions,
): Promise<ReadonlyMap<PeerId, Load>> {
  const sums = new Map(peers.map((peer) => [peer, { pins: 0, bytes: 0, unsized: 0 }]))
  for await (const chunk of state.list(options)) {
    const pins = chunk.filter(({ allocations }) => allocations.length > 0)
    const sizes = await sizer.sizesOf(pins, options)
    for (const [i, pin] of pins.entries()) {
      for (const sum of stayingOf(pin, domains).flatMap((peer) => sums.get(peer) ?? [])) {
        sum.pins++
        sum.bytes += sizes[i] ?? 0
        if (sizes[i] === undefined) sum.unsized++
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
  const { self, monitor, allocator, replicas, adminStates, remote, ipfs, capacity, clock } = deps
  await freshMetrics(deps, options)
  const levels = allocator.metricNames.map(
    (name) => new Map(monitor.latest(name).map((metric) => [metric.peer, metric])),
  )
  const peers = replicas.guard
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

import {
  type AbortOptions,
  type BlockedPins,
  errorText,
  isClusterError,
  type PeerId,
  type PeerShare,
  type Pin,
} from '@cluster/interface'
import { Balance, type BalanceFacts, withOther } from '../allocator/balance.ts'
import { candidatesFor, freshMetrics } from '../cluster/allocation.ts'
import type { ClusterDeps } from '../cluster/deps.ts'
import { askAll } from '../cluster/fan-out.ts'
import type { Survey } from '../replicas/survey.ts'
import { PinTally } from './blocked-pins.ts'
import { factorsOf } from './plan.ts'
import { writeAllocations } from './runner.ts'

/** Moves that are kept in memory. The rest is planned again when these are done. */
const PLANNED_MAX = 20_000
/** Moves whose size is looked up while planning. */
const EXAMINED_MAX = 1_000

export interface Transfer {
  readonly pin: Pin
  readonly from: PeerId
  readonly to: PeerId
}

export interface RebalancePlan {
  /** The number of moves, of which `transfers` are the first. */
  readonly count: number
  readonly transfers: readonly Transfer[]
  readonly peers: readonly PeerShare[]
  /** Further moves that the balance needs, but whose targets have no room. */
  readonly stuck: BlockedPins
}

/**
 * Plans moves to the peers that have few pins for their space. Only pins with all their replicas are moved. With
 * `checksRoom`, which is slower, pins that do not fit are passed over in favour of others.
 */
export async function planRebalance(
  deps: ClusterDeps,
  survey: Survey,
  { checksRoom = false, ...options }: AbortOptions & { readonly checksRoom?: boolean },
): Promise<RebalancePlan> {
  const balance = new Balance(await factsOf(deps, survey, options))
  const transfers: Transfer[] = []
  const unfit = new Map<Pin, string>()
  let count = 0
  for await (const chunk of survey.all()) {
    for (const { pin, replicas } of chunk) {
      const { allocations } = pin
      if (allocations.length > factorsOf(pin).max || allocations.some((peer) => replicas.get(peer) !== 'pinned'))
        continue
      const move = balance.best(allocations)
      if (move === undefined || unfit.size === EXAMINED_MAX) continue
      const isExamined = checksRoom && count < EXAMINED_MAX
      const why = isExamined && lackOfRoom(deps, { pin, ...move }, await deps.capacity.sizeOf(pin, options))
      if (why) unfit.set(pin, why)
      else if (balance.move(allocations) && count++ < PLANNED_MAX) transfers.push({ pin, ...move })
    }
  }
  const peers = balance.shares
  const stuck = new PinTally()
  for (const [pin, why] of unfit) if (balance.move(pin.allocations)) stuck.add(pin, why)
  return { count, transfers, peers, stuck: stuck.result }
}

/** Whether a member confirms nothing, and does not count as failed yet. */
export const isExpectedBack = ({ replicas, settings }: ClusterDeps, peer: PeerId): boolean =>
  (replicas.silenceOf(peer) ?? Number.POSITIVE_INFINITY) < settings.repinGraceMs

/** A move waits for a source or target that is expected back, and for the metrics of a target that has returned. */
export function mustWait(deps: ClusterDeps, { from, to }: Transfer): boolean {
  const { replicas, allocator, monitor, capacity } = deps
  if (isExpectedBack(deps, from)) return true
  if (!replicas.guard.staying().includes(to)) return false
  if (replicas.silenceOf(to) !== undefined) return isExpectedBack(deps, to)
  const hasMetrics = allocator.metricNames.every((name) => monitor.latest(name).some(({ peer }) => peer === to))
  return !hasMetrics && replicas.reports.get(to)?.kind === 'current' && !capacity.isFull(to)
}

/** Returns false if the pin has changed or its source has failed. It keeps its timestamp, so that new pins are fetched first. */
export async function transfer(
  deps: ClusterDeps,
  { pin, from, to }: Transfer,
  size: number | undefined,
  options: AbortOptions,
): Promise<boolean> {
  const { replicas, inFlight } = deps
  if (!replicas.reports.get(from)?.confirms) return false
  inFlight.add([to], size)
  const swapped = withOther(pin.allocations, from, to)
  // This release retains a replica until it is covered. Go would unpin at once, so others stay until `plan` removes them.
  const allocations = replicas.reports.get(from)?.kind === 'current' ? swapped : [...swapped, from]
  return writeAllocations(deps, pin, { allocations }, options)
}

/** Why the target cannot take the pin; undefined if it can. */
export function lackOfRoom(deps: ClusterDeps, { pin, to }: Transfer, size: number | undefined): string | undefined {
  const report = deps.replicas.reports.get(to)
  if (!report?.confirms) return `${to} confirms no replicas: ${report?.error ?? 'it is no member'}`
  const others = deps.consensus.peers().filter((other) => other !== to)
  try {
    candidatesFor(deps, pin, { count: 1, excluded: new Map(others.map((other) => [other, 'not the target'])), size })
    return undefined
  } catch (err) {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
    return `${to} cannot take it: ${err.data.refused.find(({ peer }) => peer === to)?.why ?? errorText(err)}`
  }
}

/** The number of pins that are allocated to each of these peers. Peers that a pin is moving away from do not count. */
export async function pinsPerPeer(
  { state }: ClusterDeps,
  peers: readonly PeerId[],
  options: AbortOptions,
): Promise<ReadonlyMap<PeerId, number>> {
  const pins = new Map(peers.map((peer) => [peer, 0]))
  for await (const chunk of state.list(options)) {
    for (const pin of chunk)
      for (const peer of pin.allocations.slice(0, factorsOf(pin).max))
        if (pins.has(peer)) pins.set(peer, (pins.get(peer) ?? 0) + 1)
  }
  return pins
}

/** The peers that may get pins now, with their pins and their space. If a space is unknown, all count as equal. */
async function factsOf(deps: ClusterDeps, survey: Survey, options: AbortOptions): Promise<BalanceFacts> {
  const { self, monitor, allocator, replicas, adminStates, remote, ipfs, clock } = deps
  await freshMetrics(deps, options)
  const levels = allocator.metricNames.map(
    (name) => new Map(monitor.latest(name).map((metric) => [metric.peer, metric])),
  )
  const peers = replicas.guard
    .staying()
    .filter((peer) => survey.reports.get(peer)?.confirms && !adminStates.has('maintenance', peer))
    .filter((peer) => levels.every((level) => level.has(peer)))
  const pins = await pinsPerPeer(deps, peers, options)
  const free = new Map(monitor.latest('freespace').map(({ peer, weight }) => [peer, Number(weight)]))
  const space = new Map<PeerId, number>()
  const ask = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
  for await (const answer of askAll(peers, ask, { clock, ...options })) {
    const left = free.get(answer.peer)
    if ('value' in answer && left !== undefined) space.set(answer.peer, Number(answer.value.repoSize) + left)
  }
  const groups = levels
    .map((level) => new Map([...level].flatMap(([peer, m]) => (m.partitionable ? [[peer, m.value] as const] : []))))
    .filter((level) => level.size > 0)
  return { pins, space: space.size === peers.length ? space : new Map(peers.map((peer) => [peer, 1])), groups }
}

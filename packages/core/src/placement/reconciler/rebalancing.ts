import {
  type AbortOptions,
  type BlockedPins,
  errorText,
  isClusterError,
  type PeerId,
  type PeerShare,
  type Pin,
} from '@cluster/interface'
import { callAll } from '@cluster/runtime'
import { isLeaderless, isUntrusted } from '../../common/consensus.ts'
import type { Survey } from '../../replicas/survey.ts'
import { candidatesFor } from '../allocation.ts'
import { Balance, type BalanceFacts, withPeerReplaced } from '../allocator/balance.ts'
import type { MoveDeps } from '../deps.ts'
import { freshMetrics } from '../fresh-metrics.ts'
import { PinTally } from './blocked-pins.ts'
import { factorsOf } from './plan.ts'
import { writeAllocations } from './runner.ts'

/** Maximum number of moves kept in memory. The rest are planned again when these are done. */
const PLANNED_MAX = 20_000
/** Maximum number of moves whose pin size is looked up while planning. */
const EXAMINED_MAX = 1_000

export interface Transfer {
  readonly pin: Pin
  readonly from: PeerId
  readonly to: PeerId
}

export interface RebalancePlan {
  /** The total number of moves. `transfers` holds the first ones. */
  readonly count: number
  readonly transfers: readonly Transfer[]
  readonly peers: readonly PeerShare[]
  /** Pins that would also have to move to reach a balance, but whose target peers have no room for them. */
  readonly stuck: BlockedPins
}

/**
 * Plans moves to the peers that have few pins relative to their capacity. Only fully replicated pins are moved. With
 * `checksRoom`, planning is slower, but a pin that is too large for its target peer is replaced by another pin.
 */
export async function planRebalance(
  deps: MoveDeps,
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
      const isSettled = (peer: PeerId) => replicas.get(peer) === 'pinned' && takesPart(deps, peer)
      if (allocations.length > factorsOf(pin).max || !allocations.every(isSettled)) continue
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
 * Reallocates a pin from one peer to another. Returns false if the pin's allocations have changed or the source peer
 * has failed. The pin keeps its timestamp, so that the target peer still fetches newly created pins first.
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
  const swapped = withPeerReplaced(pin.allocations, from, to)
  // If the source peer runs the current release, remove it from the allocations now: it keeps its replica until enough
  // others exist. Any other source peer stays allocated until `plan` removes it, because a Go peer would unpin
  // immediately, and so would a follower without a leader.
  const source = replicas.reports.get(from)
  const retains = source?.kind === 'current' && (!isLeaderless(deps) || source.role !== 'none')
  const allocations = retains ? swapped : [...swapped, from]
  return writeAllocations(deps, pin, { allocations }, options)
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

/**
 * Counts the pins allocated to each of these peers. A pin that is being moved does not count for the peer that it is
 * leaving.
 */
export async function pinsPerPeer(
  { state }: MoveDeps,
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

/** Pins move either among trusted or among untrusted peers, since an untrusted replica cannot replace a trusted one. */
const takesPart = (deps: MoveDeps, peer: PeerId): boolean =>
  !isLeaderless(deps) || isUntrusted(deps, peer) === deps.settings.pinOnlyOnUntrustedPeers

/** Returns the eligible peers with their pin counts and capacities. If any capacity is unknown, all count as equal. */
async function factsOf(deps: MoveDeps, survey: Survey, options: AbortOptions): Promise<BalanceFacts> {
  const { self, monitor, allocator, replicas, adminStates, remote, ipfs, clock } = deps
  await freshMetrics(deps, options)
  const levels = allocator.metricNames.map(
    (name) => new Map(monitor.latest(name).map((metric) => [metric.peer, metric])),
  )
  const peers = replicas.guard
    .staying()
    .filter((peer) => survey.reports.get(peer)?.confirms && !adminStates.has('maintenance', peer))
    .filter((peer) => takesPart(deps, peer))
    .filter((peer) => levels.every((level) => level.has(peer)))
  const pins = await pinsPerPeer(deps, peers, options)
  const free = new Map(monitor.latest('freespace').map(({ peer, weight }) => [peer, Number(weight)]))
  const space = new Map<PeerId, number>()
  const call = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
  for await (const reply of callAll(peers, call, { clock, ...options })) {
    const left = free.get(reply.peer)
    if ('value' in reply && left !== undefined) space.set(reply.peer, Number(reply.value.repoSize) + left)
  }
  const groups = levels
    .map((level) => new Map([...level].flatMap(([peer, m]) => (m.partitionable ? [[peer, m.value] as const] : []))))
    .filter((level) => level.size > 0)
  return { pins, space: space.size === peers.length ? space : new Map(peers.map((peer) => [peer, 1])), groups }
}

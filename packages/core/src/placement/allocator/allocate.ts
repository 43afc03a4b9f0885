import { type Allocator, ClusterError, type Metric, type PeerId } from '@cluster/interface'
import { type FailureDomains, ONE_DOMAIN } from '../../holdings/domains.ts'

export interface AllocationInput {
  replicationFactorMin: number
  replicationFactorMax: number
  members: readonly PeerId[]
  /** The current allocations of the pin. */
  current: readonly PeerId[]
  /** Peers that keep their allocations even if they are offline. */
  inMaintenance?: readonly PeerId[]
  /** Peers that the user asked for. */
  wanted: readonly PeerId[]
  /** Peers that hold the pin, and whose domains the new peers should avoid. By default, the eligible of `current`. */
  holders?: readonly PeerId[] | undefined
  /** Set if the allocator's order ignores the failure domains. */
  isReordered?: boolean
  /** Not called for a plain new pin, whose replicas the allocator itself spreads. */
  domains?: () => FailureDomains
  /** Peers that are chosen only if the others do not reach the minimum, even if the user asked for them. */
  lastResort?: readonly PeerId[]
  /** Peers that must not be chosen, each with the reason. */
  excluded: ReadonlyMap<PeerId, string>
  /** The valid metrics of all peers, by metric name. */
  metrics: ReadonlyMap<string, readonly Metric[]>
}

/**
 * Chooses the peers for a pin (docs/internals/go/cluster.md#allocation). An empty list means all peers. Current allocations are
 * kept if they are still eligible. Throws NOT_ENOUGH_PEERS, which lists each rejected peer.
 */
export function allocate(input: AllocationInput, allocator: Allocator): readonly PeerId[] {
  const { replicationFactorMin: min, replicationFactorMax: max, domains = () => ONE_DOMAIN, lastResort = [] } = input
  if (min < 0 && max < 0) return []
  if (min + max === 0) throw new ClusterError('PIN_INVALID', { why: `bad replication factors: ${min}/${max}` })

  const { current, priority, candidates, refused } = classify(input, allocator.metricNames)
  const needed = min - current.length
  const wanted = max - current.length
  if (wanted < 0) return domains().trim(current, max)
  if (needed <= 0) return input.current

  const available = priority.length + candidates.length
  const chosen = available < needed ? [] : allocator.order({ priority, candidates, metrics: input.metrics })
  if (chosen.length < needed) throw new ClusterError('NOT_ENOUGH_PEERS', { needed, wanted, available, refused })
  const holders = input.holders ?? current
  if (!input.isReordered && holders.length + current.length + priority.length + lastResort.length === 0)
    return chosen.slice(0, wanted)
  const tierOf = (peer: PeerId) => (lastResort.includes(peer) ? 2 : priority.includes(peer) ? 0 : 1)
  const known = domains()
  const added: PeerId[] = []
  for (const [tier, count] of [wanted, wanted, needed].entries()) {
    const peers = chosen.filter((peer) => tierOf(peer) === tier)
    added.push(...known.pick(peers, Math.max(0, count - added.length), [...holders, ...added]))
  }
  return [...current, ...added]
}

interface Classes {
  current: PeerId[]
  priority: PeerId[]
  candidates: PeerId[]
  refused: { peer: PeerId; why: string }[]
}

/**
 * Sorts the peers into classes for allocation. The peers that already have the pin keep their order. A peer is rejected
 * if it has left the cluster or lacks a metric.
 */
function classify(input: AllocationInput, names: readonly string[]): Classes {
  const classes: Classes = { current: [], priority: [], candidates: [], refused: [] }
  const measured = names.map((name) => new Set(input.metrics.get(name)?.map(({ peer }) => peer)))
  const add = (peer: PeerId, to: PeerId[]) => {
    const why =
      input.excluded.get(peer) ??
      (measured.every((peers) => peers.has(peer))
        ? undefined
        : lacking(names.filter((_, i) => !measured[i]?.has(peer))))
    if (why === undefined) to.push(peer)
    else classes.refused.push({ peer, why })
  }
  for (const peer of new Set(input.current)) {
    if (input.inMaintenance?.includes(peer)) classes.current.push(peer)
    else if (input.members.includes(peer)) add(peer, classes.current)
  }
  for (const peer of input.members)
    if (!input.current.includes(peer)) add(peer, input.wanted.includes(peer) ? classes.priority : classes.candidates)
  return classes
}

const lacking = (names: readonly string[]): string =>
  `no valid metric ${names.join(', ')}${names.includes('freespace') ? ': its disk is full, or its IPFS is unreachable' : ''}`

import type { AllocationRequest, Allocator, Metric, PeerId, Random } from '@cluster/interface'

interface Partition {
  value: string
  weight: bigint
  /** The weight of this group of peers, plus the weights of all its subgroups. */
  aggregate: bigint
  peers: PeerId[]
  children: readonly Partition[]
}

type ByPeer = ReadonlyMap<PeerId, Metric>

/**
 * Spreads the replicas of a pin over groups of peers (docs/internals/go/cluster.md#balanced-allocator). The first metric
 * partitions the peers, and each further metric subdivides the partitions. Peers are then picked from the partitions
 * round-robin, heaviest partition first.
 */
export class BalancedAllocator implements Allocator {
  readonly metricNames: readonly string[]
  readonly #random: Random

  /** `random` breaks ties between peers with equal metrics, so that the same peer does not always come first. */
  constructor(allocateBy: readonly string[], random: Random) {
    this.metricNames = allocateBy
    this.#random = random
  }

  order({ priority, candidates, metrics }: AllocationRequest): readonly PeerId[] {
    const levels = this.metricNames.map((name) => byPeer(metrics.get(name) ?? []))
    const ordered = (peers: readonly PeerId[]) => {
      const mixed = shuffled(peers, this.#random)
      return levels.length === 0 ? mixed : roundRobin(partition(mixed, levels))
    }
    return priority.length === 0 ? ordered(candidates) : [...ordered(priority), ...ordered(candidates)]
  }
}

function byPeer(metrics: readonly Metric[]): ByPeer {
  const found = new Map<PeerId, Metric>()
  for (const metric of metrics) found.set(metric.peer, metric)
  return found
}

const partition = (peers: readonly PeerId[], [level, ...below]: readonly ByPeer[]): readonly Partition[] => {
  const partitions: Partition[] = []
  const groups = new Map<string, Partition>()
  for (const peer of peers) {
    const metric = level?.get(peer)
    if (metric === undefined) continue
    const { value, weight, partitionable } = metric
    // With a numeric metric, each peer is its own partition.
    const group = partitionable ? groups.get(value) : undefined
    if (group === undefined) {
      const created = { value, weight, aggregate: weight, peers: [peer], children: [] }
      partitions.push(created)
      if (partitionable) groups.set(value, created)
    } else {
      group.weight += weight
      group.peers.push(peer)
    }
  }
  for (const part of partitions) {
    if (below.length > 0) part.children = partition(part.peers, below)
    part.aggregate = part.children.reduce((sum, child) => sum + child.aggregate, part.weight)
  }
  return partitions.sort(heavierFirst)
}

const heavierFirst = (a: Partition, b: Partition): number =>
  descending(a.weight, b.weight) ||
  descending(a.aggregate, b.aggregate) ||
  (a.value < b.value ? -1 : +(a.value > b.value))

const descending = (a: bigint, b: bigint): number => (a > b ? -1 : a < b ? 1 : 0)

/** Picks peers from the partitions round-robin, until all are picked. */
function roundRobin(partitions: readonly Partition[]): PeerId[] {
  const queues = partitions.map((part) => (part.children.length > 0 ? roundRobin(part.children) : part.peers))
  const longest = queues.reduce((most, queue) => Math.max(most, queue.length), 0)
  const taken: PeerId[] = []
  for (let round = 0; round < longest; round++) {
    for (const queue of queues) {
      const peer = queue[round]
      if (peer !== undefined) taken.push(peer)
    }
  }
  return taken
}

const shuffled = (peers: readonly PeerId[], random: Random): PeerId[] => {
  const result = [...peers]
  for (let i = result.length - 1; i > 0; i--) {
    const j = Math.floor(random.next() * (i + 1))
    const [a, b] = [result[i], result[j]]
    if (a === undefined || b === undefined) continue
    result[i] = b
    result[j] = a
  }
  return result
}

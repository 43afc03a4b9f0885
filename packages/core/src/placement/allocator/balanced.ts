import type { AllocationRequest, Allocator, Metric, PeerId, Random } from '@cluster/interface'

interface Partition {
  value: string
  weight: bigint
  /** The weight of this group of peers, plus the weights of all its subgroups. */
  aggregate: bigint
  peers: readonly PeerId[]
  children: readonly Partition[]
}

type ByPeer = ReadonlyMap<PeerId, Metric>

/**
 * Spreads the replicas of a pin over groups of peers (docs/go/cluster.md#balanced-allocator). The first metric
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
    const levels = this.metricNames.map(
      (name): ByPeer => new Map((metrics.get(name) ?? []).map((metric) => [metric.peer, metric])),
    )
    const ordered = (peers: readonly PeerId[]) => {
      const mixed = shuffled(peers, this.#random)
      return levels.length === 0 ? mixed : roundRobin(partition(mixed, levels))
    }
    return [...ordered(priority), ...ordered(candidates)]
  }
}

const partition = (peers: readonly PeerId[], [level, ...below]: readonly ByPeer[]): readonly Partition[] => {
  if (level === undefined) return []
  const groups = new Map<string, { value: string; weight: bigint; peers: PeerId[] }>()
  for (const peer of peers) {
    const metric = level.get(peer)
    if (metric === undefined) continue
    // With a numeric metric, each peer is its own partition.
    const key = metric.partitionable ? `part ${metric.value}` : `peer ${peer}`
    const group = groups.get(key) ?? { value: metric.value, weight: 0n, peers: [] }
    group.weight += metric.weight
    group.peers.push(peer)
    groups.set(key, group)
  }
  const partitions = [...groups.values()].map(({ value, weight, peers }): Partition => {
    const children = partition(peers, below)
    return { value, weight, peers, children, aggregate: children.reduce((sum, child) => sum + child.aggregate, weight) }
  })
  return partitions.sort(heavierFirst)
}

const heavierFirst = (a: Partition, b: Partition): number =>
  descending(a.weight, b.weight) ||
  descending(a.aggregate, b.aggregate) ||
  (a.value < b.value ? -1 : +(a.value > b.value))

const descending = (a: bigint, b: bigint): number => (a > b ? -1 : a < b ? 1 : 0)

/** Picks peers from the partitions round-robin, until all are picked. */
function roundRobin(partitions: readonly Partition[]): PeerId[] {
  const queues = partitions.map((part) => (part.children.length > 0 ? roundRobin(part.children) : [...part.peers]))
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

import { type Allocator, type Monitor, type PeerId, type PeerSet, type Pin, pinMarks } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import type { AdminStates } from '../membership/peers/index.ts'

export const isPlacedByUser = (pin: Pin): boolean => pinMarks(pin).isPlacedByUser

/** More than a cluster has peers, so that one more region outweighs any number of racks. */
const LEVEL_WEIGHT = 1_024

/**
 * The failure domains of the peers at one moment (docs/internals/allocation.md#failure-domains). Each leading tag of
 * `allocate_by` is a level, such as the region and then the rack.
 */
export class FailureDomains {
  /** The number of peers that may hold replicas, including those that are down or full. */
  readonly poolSize: number
  /** Identifies who is in which domain. Empty if there is only one. */
  readonly key: string
  /** For each level, the domain of each peer. Empty if there is only one domain. */
  readonly #levels: readonly ReadonlyMap<PeerId, string>[]
  /** For each level, the number of domains that may hold replicas. */
  readonly #available: readonly number[]

  /** `tags` has each peer's values from the outermost level. */
  constructor(tags: ReadonlyMap<PeerId, readonly string[]>, pool: readonly PeerId[]) {
    const depth = Math.max(0, ...[...tags.values()].map(({ length }) => length))
    const levelAt = (at: number) =>
      new Map([...tags].flatMap(([peer, values]) => (values.length > at ? [[peer, `${values.slice(0, at + 1)}`]] : [])))
    this.#levels = Array.from({ length: depth }, (_, at) => levelAt(at)).filter(
      (level) => new Set(level.values()).size > 1,
    )
    this.#available = this.#levels.map((level) => new Set(pool.flatMap((peer) => level.get(peer) ?? [])).size)
    this.poolSize = pool.length
    this.key = this.#levels.map((level, at) => `${[...level]} ${this.#available[at]}`).join()
  }

  /** A number that grows with the domains that the peers span. A peer whose tags are unknown is a domain of its own. */
  spreadOf(peers: readonly PeerId[]): number {
    return weigh(this.#levels.map((level) => new Set(peers.map((peer) => level.get(peer) ?? peer)).size))
  }

  /** Whether the same number of peers could span more domains. */
  areConcentrated(peers: readonly PeerId[]): boolean {
    if (this.#levels.length === 0) return false
    return this.spreadOf(peers) < weigh(this.#available.map((domains) => Math.min(domains, peers.length)))
  }

  /** Keeps `count` peers. It drops the last ones, unless dropping another keeps more domains. */
  trim(peers: readonly PeerId[], count: number): readonly PeerId[] {
    if (this.#levels.length === 0) return peers.slice(0, count)
    let kept = peers
    while (kept.length > count) {
      const options = kept.map((_, at) => kept.toSpliced(at, 1))
      kept = options.reduce((best, option) => (this.spreadOf(option) >= this.spreadOf(best) ? option : best))
    }
    return kept
  }

  /** Takes `count` candidates, each from the domain with the fewest replicas so far. Earlier ones win a tie. */
  pick(candidates: readonly PeerId[], count: number, holders: readonly PeerId[]): readonly PeerId[] {
    if (this.#levels.length === 0) return candidates.slice(0, count)
    const picked: PeerId[] = []
    const sharersOf = (peer: PeerId) =>
      weigh(this.#levels.map((level) => [...holders, ...picked].filter((p) => level.get(p) === level.get(peer)).length))
    for (let left = candidates; picked.length < count && left.length > 0;) {
      const next = left.reduce((best, peer) => (sharersOf(peer) < sharersOf(best) ? peer : best))
      picked.push(next)
      left = left.filter((peer) => peer !== next)
    }
    return picked
  }
}

const weigh = (counts: readonly number[]): number => counts.reduce((sum, count) => sum * LEVEL_WEIGHT + count, 0)

export const ONE_DOMAIN = new FailureDomains(new Map(), [])

export interface DomainsDeps {
  readonly settings: Pick<ClusterSettings, 'pinOnlyOnTrustedPeers' | 'pinOnlyOnUntrustedPeers'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted'>
  readonly adminStates: Pick<AdminStates, 'has'>
  readonly allocator: Pick<Allocator, 'metricNames'>
  /** Expired metrics count too: a peer that is down is still in its domain. */
  readonly monitor: Pick<Monitor, 'latestOf'> & { absent(): readonly PeerId[] }
}

/** The members that may hold replicas, including those that are down or full. */
export function poolOf({ settings, peerSet, adminStates }: DomainsDeps): readonly PeerId[] {
  const isAllowed = (peer: PeerId) =>
    !(peerSet.isTrusted(peer) ? settings.pinOnlyOnUntrustedPeers : settings.pinOnlyOnTrustedPeers)
  return peerSet.storagePeers().filter((peer) => !adminStates.has('drain', peer) && isAllowed(peer))
}

export function domainsOf(deps: DomainsDeps): FailureDomains {
  const { peerSet, allocator, monitor } = deps
  const members = peerSet.storagePeers()
  const tagsOf = (peer: PeerId) => {
    const values: string[] = []
    for (const name of allocator.metricNames) {
      const metric = monitor.latestOf(name, peer)
      if (!metric?.partitionable) break
      values.push(metric.value)
    }
    return values
  }
  return new FailureDomains(
    new Map([...members, ...monitor.absent()].map((peer) => [peer, tagsOf(peer)])),
    poolOf(deps),
  )
}

import type { ClusterOverview, PeerState, PinOptions } from '@cluster/interface'
import { min as lesser } from './space.ts'

export interface PeerSpace {
  readonly state: PeerState
  /** Whether the peer and its IPFS node respond. */
  readonly isReachable: boolean
  /** `state` does not tell this of a peer that is also draining or in maintenance. */
  readonly isFull: boolean
  /** Above the reserve, as last reported. Undefined if the peer has not reported it. */
  readonly freeBytes: bigint | undefined
}

type Room = Required<Pick<ClusterOverview, 'usableBytes' | 'largestPinBytes'>>
type Factors = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'>

/**
 * The bytes that fit with exactly `replicas` replicas. A peer holds at most one replica of a pin, so if the `i` largest
 * peers hold everything, the others must still hold the remaining replicas. `free` is sorted in descending order.
 */
function fitting(free: readonly bigint[], replicas: number): bigint {
  if (free.length < replicas) return 0n
  let rest = free.reduce((sum, bytes) => sum + bytes, 0n)
  return free
    .slice(0, replicas)
    .map((bytes, i) => {
      const limit = rest / BigInt(replicas - i)
      rest -= bytes
      return limit
    })
    .reduce(lesser)
}

/**
 * How many bytes of new content fit with the given replication factors, in all and in one pin
 * (docs/internals/capacity.md#usable-space). Undefined if that depends on a peer whose free space is unknown.
 */
export function roomOf(peers: readonly PeerSpace[], factors: Factors): Room | undefined {
  const { replicationFactorMin: min, replicationFactorMax: max } = factors
  const isEverywhere = min < 0
  // A pin for all peers has no allocations, so it also goes to those that are draining, or come back later.
  const takesPins = (state: PeerState) => state !== 'leaving' && (isEverywhere || state !== 'draining')
  const free = peers
    .filter(({ state, isReachable }) => (isReachable || isEverywhere) && takesPins(state))
    .map(({ isFull, freeBytes }) => (isFull ? 0n : freeBytes))
  if (!free.every((bytes) => bytes !== undefined)) return undefined
  free.sort((a, b) => Number(b - a))
  const least = free.at(-1) ?? 0n
  if (isEverywhere) return { usableBytes: least, largestPinBytes: least }
  // Pins get the maximum while enough peers have room. After that they go to all peers that still have room, until
  // those are fewer than the minimum.
  const [atMax, atMin] = [fitting(free, max), free[min - 1] ?? 0n]
  return { usableBytes: atMax > atMin ? atMax : atMin, largestPinBytes: atMin }
}

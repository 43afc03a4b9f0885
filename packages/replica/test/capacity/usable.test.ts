import { PEER_STATES, type PeerState } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type PeerSpace, roomOf } from '../../src/capacity/usable.ts'

const peer = (free: number, state: PeerState = 'active'): PeerSpace => ({
  state,
  isReachable: true,
  isFull: state === 'full',
  freeBytes: BigInt(free),
})
const DOWN: PeerSpace = { state: 'active', isReachable: false, isFull: false, freeBytes: undefined }
const usable = (peers: readonly PeerSpace[], min: number, max = min) =>
  roomOf(peers, { replicationFactorMin: min, replicationFactorMax: max })?.usableBytes

it.each<[string, PeerSpace[], number, number, bigint | undefined]>([
  ['every peer stores everything', [peer(94), peer(94), peer(94)], -1, -1, 94n],
  ['the smallest peer limits a pin for all peers', [peer(94), peer(5)], -1, -1, 5n],
  ['a full peer leaves no room for a pin for all peers', [peer(94), peer(5, 'full')], -1, -1, 0n],
  ['a drained peer still gets pins for all peers', [peer(94), peer(5, 'draining')], -1, -1, 5n],
  ['a leaving peer sets no limit', [peer(94), peer(5, 'leaving')], -1, -1, 94n],
  ['an unreachable peer must store everything later', [peer(94), { ...DOWN, freeBytes: 5n }], -1, -1, 5n],
  ['nothing fits without a reachable peer', [DOWN], 1, 1, 0n],
  ['equal peers share the replicas', [peer(10), peer(10), peer(10)], 2, 2, 15n],
  ['a large peer holds only one replica of each pin', [peer(1_000), peer(10), peer(10)], 2, 2, 20n],
  ['pins get the maximum while they can', [peer(10), peer(10), peer(10)], 1, 3, 10n],
  ['pins get fewer replicas once peers are full', [peer(50), peer(30), peer(10)], 2, 3, 30n],
  ['a peer in maintenance is eligible while it is up', [peer(10), peer(10, 'maintenance')], 1, 1, 20n],
  ['nothing fits on fewer peers than the minimum', [peer(10), peer(10, 'draining'), DOWN], 2, 2, 0n],
  ['an unknown free space is not guessed', [peer(10), { ...DOWN, isReachable: true }], 1, 1, undefined],
])('%s', (_, peers, min, max, expected) => expect(usable(peers, min, max)).toBe(expected))

it.each([
  [-1, -1, 10n],
  [1, 1, 50n],
  [2, 2, 30n],
  [2, 3, 30n],
  [4, 4, 0n],
])('with the factors %i to %i, a pin must fit whole on each peer of its minimum', (min, max, expected) => {
  const room = roomOf([peer(30), peer(10), peer(50)], { replicationFactorMin: min, replicationFactorMax: max })
  expect(room?.largestPinBytes).toBe(expected)
})

/** Allocates pins of one byte as the allocator does, to the peers with the most room, until one does not fit. */
function pinsUntilFull(free: readonly number[], min: number, max: number): number {
  for (let pins = 0, left = free; ; pins++) {
    left = left.filter((bytes) => bytes > 0).sort((a, b) => b - a)
    if (left.length < min) return pins
    left = left.map((bytes, i) => (i < max ? bytes - 1 : bytes))
  }
}

const anyPeers = fc.array(
  fc.record({
    state: fc.oneof({ weight: 4, arbitrary: fc.constant('active' as const) }, fc.constantFrom(...PEER_STATES)),
    isReachable: fc.nat(5).map((n) => n > 0),
    isFull: fc.nat(5).map((n) => n === 0),
    freeBytes: fc.bigInt(0n, 300n),
  }),
  { maxLength: 9 },
)

it('equals what the allocator places on the eligible peers', () =>
  fc.assert(
    fc.property(anyPeers, fc.integer({ min: 1, max: 4 }), fc.nat(4), (peers, min, extra) => {
      const eligible = peers.filter(
        ({ state, isReachable, isFull }) => isReachable && !isFull && !['draining', 'leaving'].includes(state),
      )
      const free = eligible.map(({ freeBytes }) => Number(freeBytes))
      const missed = pinsUntilFull(free, min, min + extra) - Number(usable(peers, min, min + extra))
      expect(missed).toBeGreaterThanOrEqual(0)
      // The division leaves a few bytes, which pins with fewer replicas than the maximum can still use.
      expect(missed).toBeLessThan(extra === 0 ? 1 : min + extra)
    }),
    { numRuns: 1_000 },
  ))

it('treats factor -1 as one replica on each peer', () =>
  fc.assert(
    fc.property(fc.array(fc.nat(), { minLength: 1 }), (free) => {
      const peers = free.map((bytes) => peer(bytes))
      expect(usable(peers, -1)).toBe(usable(peers, peers.length))
    }),
  ))

import { BITSWAP_PROTOCOL } from '@cluster/bitswap'
import { systemRandom } from '@cluster/runtime'
import { fakePeer, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Neighbours } from '../src/neighbours.ts'

const RAFT = '12D3KooWBCHkwpB15w45bVrcG5PEwSYbTjS6HiMtMdXvTCbdRxuu'
const CRDT = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const nothing = async () => {}

test('a peer never asks a raft peer to add it', async () => {
  const logger = new MemoryLogger()
  const peerAdd = vi.fn(async (_through: string) => {})
  const probe = async (peer: string, protocol: string) => {
    if (peer === RAFT && protocol === BITSWAP_PROTOCOL) throw new Error('unsupported')
    return '/ip4/127.0.0.1/tcp/1'
  }
  const { loop } = new Neighbours({
    self: 'self',
    network: {
      knownPeers: [],
      book: { addressesOf: () => [], learn: nothing, forget: nothing, setMembers: nothing },
      connections: { keep: vi.fn(), isConnected: () => true, onConnect: vi.fn(), lastFailure: vi.fn(), probe },
    },
    remote: { id: async (peer) => fakePeer(peer, 'other'), peerAdd },
    handshake: vi.fn(),
    clock: new VirtualClock(),
    random: systemRandom,
    logger,
    configured: [],
    bootstrap: [RAFT, CRDT].map((peer) => `/ip4/127.0.0.1/tcp/1/p2p/${peer}`),
    present: () => [],
    isTrusted: () => true,
  })
  onTestFinished(() => loop.stop())
  loop.trigger()
  await settle()
  expect(JSON.stringify(logger.lines)).toContain(`joined ${CRDT}`)
  expect(peerAdd.mock.calls.map(([through]) => through)).toEqual([CRDT])
})

const HOUR = 3_600_000

/** A peer that trusts all others but the followers. Each step of its clock lets it run once. */
function neighboursOf(knownPeers: readonly string[]) {
  const clock = new VirtualClock()
  const seen = { present: ['b'], retired: [] as string[], kept: knownPeers, peerstore: knownPeers, skippedMs: 0 }
  const probe = vi.fn((_peer: string) => Promise.reject(new Error('unreachable')))
  const logger = new MemoryLogger()
  const neighbours = new Neighbours({
    self: 'self',
    network: {
      knownPeers,
      book: {
        addressesOf: () => [],
        learn: nothing,
        forget: nothing,
        setMembers: async (peerstore) => void Object.assign(seen, { peerstore }),
      },
      connections: {
        keep: (kept) => void Object.assign(seen, { kept }),
        isConnected: (peer) => seen.present.includes(peer),
        onConnect: vi.fn(),
        lastFailure: vi.fn(),
        probe,
      },
    },
    remote: { id: async (peer) => fakePeer(peer, 'other'), peerAdd: nothing },
    handshake: vi.fn(),
    clock: { now: () => 0, monotonic: () => clock.monotonic() + seen.skippedMs, schedule: clock.schedule.bind(clock) },
    random: systemRandom,
    logger,
    configured: [],
    bootstrap: [],
    present: () => seen.present,
    isTrusted: (peer) => peer !== 'follower',
    isRetired: (peer) => seen.retired.includes(peer),
  })
  onTestFinished(() => neighbours.loop.stop())
  neighbours.loop.trigger()
  const skip = async (ms: number) => {
    await settle()
    seen.skippedMs += ms
    await clock.advance(10_000)
  }
  return { neighbours, seen, probe, logger, skip }
}

test('trusted peers that are absent for weeks are dialed slowly, and count as absent until they return', async () => {
  const { neighbours, seen, probe, logger, skip } = neighboursOf(['b', 'c', 'd', 'follower'])
  await skip(0)
  expect([seen.kept, probe.mock.calls]).toEqual([['b', 'c', 'd', 'follower'], []])
  for (const _ of ['first', 'second']) await skip(500 * HOUR)
  expect([seen.peerstore, seen.kept, neighbours.offline]).toEqual([['b', 'c', 'd'], ['b'], ['c', 'd']])
  expect(probe.mock.calls.map(([peer]) => peer)).toEqual(['c', 'd', 'c', 'd'])
  expect(logger.lines.filter(({ text }) => text.includes('peers rm c'))).toHaveLength(1)
  seen.present = ['b', 'c']
  await skip(0)
  expect([seen.kept, neighbours.offline]).toEqual([['b', 'c'], ['d']])
})

test('a retired peer is forgotten, unless it is online', async () => {
  const { neighbours, seen, skip } = neighboursOf(['b', 'c', 'd', 'e'])
  expect(neighbours.isInMinority).toBe(true)
  seen.retired = ['b', 'c', 'd']
  expect([neighbours.isInMinority, neighbours.offline]).toEqual([false, ['e']])
  await skip(0)
  expect([seen.peerstore, seen.kept]).toEqual([
    ['b', 'e'],
    ['b', 'e'],
  ])
})

test('a peer with a new identity at each start displaces the longest absent one from a full list', async () => {
  const { seen, skip } = neighboursOf(['b'])
  for (let start = 0; start < 200; start++) {
    seen.present = ['b', `p${start}`]
    await skip(0)
  }
  expect(seen.peerstore).toEqual(['b', ...Array.from({ length: 127 }, (_, n) => `p${73 + n}`)])
})

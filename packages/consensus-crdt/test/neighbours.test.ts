import { BITSWAP_PROTOCOL } from '@cluster/bitswap'
import { eventually, fakePeer, MemoryLogger, systemClock, systemRandom } from '@cluster/testkit'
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
    clock: systemClock,
    random: systemRandom,
    logger,
    configured: [],
    bootstrap: [RAFT, CRDT].map((peer) => `/ip4/127.0.0.1/tcp/1/p2p/${peer}`),
    present: () => [],
    isTrusted: () => true,
  })
  onTestFinished(() => loop.stop())
  loop.trigger()
  await eventually(() => JSON.stringify(logger.lines).includes(`joined ${CRDT}`))
  expect(peerAdd.mock.calls.map(([through]) => through)).toEqual([CRDT])
})

import { createHost, type Host } from '@cluster/host'
import { type PeerNetwork, pinOf } from '@cluster/interface'
import { systemClock, systemRandom } from '@cluster/runtime'
import { eventually, fakePeer, MemoryLogger } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type CrdtSettings, crdtConsensus } from '../src/index.ts'

const [A, B] = ['bafkqabtimvwgy3yk', 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq']
const nothing = async () => {}

async function newHost(): Promise<Host> {
  const host = await createHost({ privateKey: await generateKeyPair('Ed25519') }, { listen: ['/ip4/127.0.0.1/tcp/0'] })
  await host.start()
  onTestFinished(() => host.stop())
  return host
}

/** A provider on a real host. It cannot ask for heads, so it depends on broadcasts, as with Go peers. */
async function start(
  libp2p: Host,
  settings: Partial<CrdtSettings>,
  present: readonly string[] = [],
  knownPeers: readonly string[] = [],
) {
  const self = `${libp2p.peerId}`
  const logger = new MemoryLogger()
  const network: PeerNetwork = {
    knownPeers,
    book: { addressesOf: () => [], learn: nothing, forget: nothing, setMembers: nothing },
    connections: {
      keep: vi.fn(),
      isConnected: () => false,
      onConnect: () => () => {},
      lastFailure: vi.fn(),
      probe: vi.fn(),
    },
  }
  const remote = { id: async (peer: string) => fakePeer(peer, 'other'), peerAdd: nothing }
  const handshake = () => Promise.reject(new Error('unreachable'))
  const provider = crdtConsensus({ libp2p, settings })({
    self,
    network,
    remote,
    handshake,
    logger,
    clock: systemClock,
    random: systemRandom,
  })
  await provider.start()
  const journal = { opened: vi.fn(), record: vi.fn(), skipped: vi.fn(), flush: nothing }
  const session = await provider.open({ journal, stopWork: nothing, presentPeers: () => present })
  await session.start()
  onTestFinished(async () => {
    await session.stop()
    await session.close()
    await provider.stop()
  })
  const has = async (cid: string) => (await session.pinset.get(cid)) !== undefined
  return { self, session, logger, journal, has }
}

test('a follower gets the writes of a trusted peer, which ignores those of the follower', async () => {
  const [hostA, hostB] = [await newHost(), await newHost()]
  const a = await start(hostA, { trustedPeers: [] })
  const b = await start(hostB, { trustedPeers: [a.self] })
  await a.session.logPin(pinOf(A), { operation: 'op-1' })
  const version = a.session.sync.version()
  expect(a.session.status()).toMatchObject({ ready: true, sync: { state: 'synced', height: 1 } })
  expect(b.session.status()).toMatchObject({ ready: false, sync: { state: 'waiting' } })
  expect(() => b.session.readiness.assertCaughtUp()).toThrow('waiting for the heads of a trusted peer')
  expect(await b.session.sync.includes(version)).toBe(false)

  await hostB.dial(hostA.getMultiaddrs())
  await b.session.sync.whenSynced()
  expect([await b.has(A), await b.session.sync.includes(version)]).toEqual([true, true])
  expect(b.journal.record.mock.calls[0]?.[0]).toMatchObject({ cid: A, operation: 'op-1' })

  await b.session.logPin(pinOf(B))
  await a.session.logUnpin(pinOf(A))
  await eventually(async () => !(await b.has(A)))
  expect([await a.has(B), await a.session.sync.includes(b.session.sync.version())]).toEqual([false, false])
  expect(await a.session.sync.includes('nonsense')).toBe(false)
})

test('a peer that stops lets another fetch its last writes first', async () => {
  const [hostA, hostB] = [await newHost(), await newHost()]
  const a = await start(hostA, { maxBatchSize: 10, maxBatchAgeMs: 60_000 })
  const b = await start(hostB, {})
  await hostB.dial(hostA.getMultiaddrs())
  await a.session.logPin(pinOf(A))
  a.session.sync.publish()
  await eventually(() => b.has(A))
  await a.session.logPin(pinOf(B))
  await a.session.stop()
  await eventually(() => b.has(B))
  expect(a.logger.lines.filter(({ level }) => level === 'warn')).toEqual([])
})

test('the version of a peer with an open batch can be reached, and omits the batch', async () => {
  const { session } = await start(await newHost(), { maxBatchSize: 10, maxBatchAgeMs: 60_000 })
  await session.logPin(pinOf(B))
  expect([await session.sync.includes(session.sync.version()), session.sync.unpublished()]).toEqual([true, [B]])
  session.sync.publish()
  await eventually(() => session.sync.unpublished().length === 0)
  expect(session.info().height).toBe(1)
})

test.each([
  [[], ['b', 'c'], true],
  [['b'], ['b', 'c'], false],
  [[], ['b', 'stranger'], false],
  [['stranger'], ['b', 'c'], true],
])('with %j online of the known peers %j, a peer is in the minority: %s', async (present, known, isInMinority) => {
  const { session } = await start(await newHost(), { trustedPeers: ['b', 'c'] }, present, known)
  expect(session.sync.isInMinority).toBe(isInMinority)
  expect(session.sync.offlinePeers?.()).toEqual(known.filter((peer) => peer !== 'stranger' && !present.includes(peer)))
})

test('a raft peer with the same secret is reported, and gets no pins', async () => {
  const [host, raftHost] = [await newHost(), await newHost()]
  await raftHost.handle('/raft/1.0.0/rpc', () => {})
  const { self, session, logger } = await start(host, {}, [`${raftHost.peerId}`])
  expect(session.peers.storagePeers()).toHaveLength(2)
  await raftHost.dial(host.getMultiaddrs())
  await eventually(() => session.peers.storagePeers().length === 1)
  expect(session.peers.storagePeers()).toEqual([self])
  expect(JSON.stringify(logger.lines)).toContain('uses raft, while this peer uses crdt')
  await expect(session.peers.remove(self)).rejects.toMatchObject({ code: 'NO_MEMBERSHIP' })
})

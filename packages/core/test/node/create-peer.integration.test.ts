import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { pinOf } from '@cluster/interface'
import { PEERS } from '@cluster/pinset/harness'
import { MemoryNetwork } from '@cluster/raft'
import { cidOf, eventually, FakeIpfs } from '@cluster/testkit'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createPeer } from '../../src/node/create-peer.ts'
import { Tasks } from '../../src/node/tasks.ts'
import { LibraryPeer } from '../support/library-peer.ts'

const listen = async () => {
  const libp2p = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })
  onTestFinished(() => libp2p.stop())
  return libp2p
}

it('a peer with only the `ipfs` option pins content', async () => {
  const ipfs = new FakeIpfs()
  const peer = await createPeer({ ipfs })
  onTestFinished(() => peer.stop())
  await peer.cluster.pin(pinOf(cidOf('a')))
  await eventually(async () => expect(await ipfs.pinLsCid(pinOf(cidOf('a')))).not.toBe(0))
})

it("a peer is not ready before its tasks start, since an unpin must follow the claim of Go's pins", async () => {
  const held = Promise.withResolvers<void>()
  const start = vi.spyOn(Tasks.prototype, 'start').mockImplementation(async function (this: Tasks) {
    start.mockRestore()
    await held.promise
    return this.start()
  })
  const peer = await createPeer({ ipfs: new FakeIpfs(), waitUntilReady: false })
  onTestFinished(() => peer.stop())
  await eventually(() => peer.internals.status.ofPeer().ready)
  const wasReady = peer.cluster.peerStatus().ready
  held.resolve()
  await peer.ready
  expect([wasReady, peer.cluster.peerStatus().ready]).toEqual([false, true])
})

it('a peer with a folder keeps its pins across a restart', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'peer-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const before = await createPeer({ ipfs: new FakeIpfs(), folder })
  await before.cluster.pin(pinOf(cidOf('a')))
  await before.stop()
  const after = await createPeer({ ipfs: new FakeIpfs(), folder })
  onTestFinished(() => after.stop())
  expect(await after.cluster.pinGet(cidOf('a'))).toMatchObject({ cid: cidOf('a') })
})

it('a failed start throws the original error, and stops what it has started', async () => {
  class Broken extends FakeIpfs {
    override start = () => Promise.reject(new Error('the port is taken'))
    override stop = () => Promise.reject(new Error('it does not run'))
  }
  await expect(createPeer({ ipfs: new Broken() })).rejects.toThrow('the port is taken')
})

it('two peers bootstrap a cluster over libp2p, and a third joins it', async () => {
  const nodes = await Promise.all([listen(), listen(), listen()])
  const [anna, ben, cleo] = nodes
  const ids = nodes.map(({ peerId }) => peerId.toString())
  for (const [from, to] of [
    [anna, ben],
    [anna, cleo],
    [ben, cleo],
  ] as const)
    await from.dial(to.getMultiaddrs())
  const initPeerset = ids.slice(0, 2)
  const peers = await Promise.all(
    [anna, ben].map((libp2p) => createPeer({ ipfs: new FakeIpfs(), libp2p, initPeerset })),
  )
  const [first] = peers
  const third = createPeer({ ipfs: new FakeIpfs(), libp2p: cleo, initPeerset: [] })
  onTestFinished(async () => void (await Promise.all([...peers, await third].map((peer) => peer.stop()))))

  await first?.cluster.pin(pinOf(cidOf('a')))
  await eventually(async () => void (await first?.cluster.peerAdd(ids[2] ?? '')))
  const { cluster } = await third
  expect(await cluster.pinGet(cidOf('a'))).toMatchObject({ cid: cidOf('a') })
})

it.each([
  ['the default settings', {}],
  ['no allocation metrics', { allocateBy: [] }],
])('a peer with %s allocates a pin with a replication factor', async (_, settings) => {
  const peer = await createPeer({ ipfs: new FakeIpfs(), settings })
  onTestFinished(peer.stop)
  const pin = await peer.cluster.pin(pinOf(cidOf('a'), { replicationFactorMin: 1, replicationFactorMax: 1 }))
  expect(pin.allocations).toEqual(peer.session.peers.storagePeers())
})

it('peers without pubsub allocate replicas to each other', async () => {
  const [a] = await LibraryPeer.three()
  const pin = await a.running.cluster.pin(pinOf(cidOf('a'), { replicationFactorMin: 3, replicationFactorMax: 3 }))
  expect(pin.allocations).toHaveLength(3)
})

it('a folder cannot be used by two peers at once', async () => {
  const peer = await LibraryPeer.create()
  await peer.start()
  await expect(createPeer({ ipfs: new FakeIpfs(), folder: peer.folder })).rejects.toMatchObject({ code: 'LOCKED' })
  await peer.pin('still works')
})

it('a malformed initial peer is rejected instead of being left out of the cluster', async () => {
  await expect(createPeer({ ipfs: new FakeIpfs(), initPeerset: ['12D3typo'] })).rejects.toThrow('12D3typo')
})

it('a peer that is alone may have a name of its own', async () => {
  const ipfs = new FakeIpfs()
  const peer = await createPeer({ ipfs, self: 'a', initPeerset: ['a'] })
  onTestFinished(() => peer.stop())
  await peer.cluster.pin(pinOf(cidOf('a')))
  await eventually(async () => expect(await ipfs.pinLsCid(pinOf(cidOf('a')))).not.toBe(0))
})

it.each([
  ['peer IDs', PEERS],
  ['names of their own', ['a', 'b', 'c']],
])('peers that only share a raft transport bootstrap a cluster, with %s', async (_, ids) => {
  const network = new MemoryNetwork()
  const peers = await Promise.all(
    ids.map((self) =>
      createPeer({ ipfs: new FakeIpfs(), self, raftTransport: network.transport(self), initPeerset: ids }),
    ),
  )
  onTestFinished(async () => void (await Promise.all(peers.map((peer) => peer.stop()))))
  for (const { membership } of peers) expect(membership.voters()).toHaveLength(3)
})

it('a peer without a network refuses to join, and its folder stays usable', async () => {
  const { folder, address } = await LibraryPeer.create()
  await expect(createPeer({ ipfs: new FakeIpfs(), folder, bootstrap: [address] })).rejects.toThrow('libp2p')
  await (await createPeer({ ipfs: new FakeIpfs(), folder })).stop()
})

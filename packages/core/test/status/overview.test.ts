import { ClusterError, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, eventually, settle } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

it('reports the state of each peer, including an unreachable one', async () => {
  world = await World.start(3)
  const { cluster } = world.first
  await cluster.pin(pinOf(cidOf('a')))
  await settle()
  world.peer(1).ipfs.stuck.add(cidOf('b'))
  await cluster.pin(pinOf(cidOf('b')))
  await settle()
  world.crash(2)
  const { pins, peers } = await cluster.overview()
  expect(pins).toBe(2)
  expect(peers.map(({ peer, peername, error }) => [peer, peername, error === ''])).toEqual([
    [PEERS[0], 'peer0', true],
    [PEERS[1], 'peer1', true],
    [PEERS[2], 'peer2', false],
  ])
  expect(peers.map(({ status }) => status?.ready)).toEqual([true, true, undefined])
  expect(peers.map(({ work }) => work && work.queued + work.pinning + work.failed)).toEqual([0, 1, undefined])
  expect(peers[1]?.work?.oldest).toBeDefined()
  expect(peers[0]?.usedBytes).toBeTypeOf('bigint')
})

it.each([
  ['lacks the overview has no error', "rpc: can't find method Overview", ''],
  ['fails to give its overview has that error', 'unexpected', 'unexpected'],
])('a peer that %s', async (_, why, error) => {
  world = await World.start(2)
  Object.assign(world.peer(1).local, { overview: () => Promise.reject(new ClusterError('RPC_FAILED', { why })) })
  expect((await world.first.cluster.overview()).peers[1]?.error).toBe(error)
})

it.each([
  [-1, 1n],
  [1, 3n],
])('reports what still fits above the reserves at the default replication factor %i', async (factor, disks) => {
  world = await World.start(3, { replicationFactorMin: factor, replicationFactorMax: factor })
  const {
    usableBytes,
    peers: [{ usedBytes = 0n, freeBytes = 0n } = {}],
  } = await world.first.cluster.overview()
  const reserve = (usedBytes + freeBytes) / 20n
  expect(usableBytes).toBe(disks * (freeBytes - reserve))
})

it('counts a failed pin as an error during its retries, until one succeeds', async () => {
  world = await World.start(1)
  const { cluster, ipfs } = world.first
  const cid = cidOf('a')
  const seen = async () => ({
    status: (await cluster.status(cid)).peerMap.get(PEERS[0])?.status,
    failed: (await cluster.overview()).peers[0]?.work?.failed,
  })
  ipfs.failingPins.set(cid, new Error('refused'))
  await cluster.pin(pinOf(cid))
  await world.clock.advance(2_000)
  expect(await seen()).toEqual({ status: TrackerStatus.pinError, failed: 1 })

  ipfs.failingPins.clear()
  ipfs.stuck.add(cid)
  await world.clock.advance(15_000)
  expect(await seen()).toEqual({ status: TrackerStatus.pinning, failed: 1 })

  ipfs.release(cid)
  await world.clock.advance(2_000)
  expect(await seen()).toEqual({ status: TrackerStatus.pinned, failed: 0 })
})

it.each([
  ['inside its reserve', 9_600n, 400n],
  ['beyond its limit', 12_000n, 0n],
])('shows the current space of a peer that is %s', async (_, usedBytes, freeBytes) => {
  world = await World.start(2)
  const space = async () => (await world.first.cluster.overview()).peers[1]
  await world.clock.advance(16_000)
  expect(await space()).toMatchObject({ usedBytes: 1_000n, freeBytes: 9_000n })
  world.peer(1).ipfs.repo = { repoSize: usedBytes, storageMax: 10_000n }
  await world.clock.advance(16_000)
  expect(await space()).toMatchObject({ usedBytes, freeBytes, state: 'full' })
})

it('says that nothing fits while no pin can be allocated, and names the cause', async () => {
  world = await World.start(2, { replicationFactorMin: 2, replicationFactorMax: 2 })
  world.leader = PEERS[0]
  Object.assign(world.first.deps.allocator, { metricNames: ['tag:group'] })
  expect(await world.run(world.first.cluster.overview())).toMatchObject({
    usableBytes: 0n,
    conditions: [
      { name: 'ClusterCannotAllocate', summary: expect.stringContaining('peer1: no valid metric tag:group') },
    ],
  })
})

it('does not vouch for the replicas with a count from before a peer went down', async () => {
  world = await World.start(3)
  const replicas = async () => (await world.run(world.first.cluster.overview())).replicas
  await world.first.cluster.pin(pinOf(cidOf('a'), { replicationFactorMin: 3, replicationFactorMax: 3 }))
  await world.clock.advance(61_000)
  expect(await replicas()).toMatchObject({ underReplicated: 0 })
  world.crash(2)
  expect(await replicas()).toBeUndefined()
  await world.clock.advance(2_000)
  expect(await replicas()).toMatchObject({ underReplicated: 1 })
})

it('reports the free space of the disk, not the storage limit, before the peer is ready', async () => {
  world = await World.start(1)
  const quorum = Promise.withResolvers<void>()
  const provider = world.provider.bind(world)
  world.provider = (id, options) => provider(id, { ...options, ready: quorum.promise })
  const joined = world.join({
    async prepare({ ipfs }) {
      Object.assign(ipfs, { freeBytes: async () => 500n })
      return {}
    },
  })
  await eventually(() => expect(world.members).toHaveLength(2))
  const { peers } = await world.run(world.peer(1).cluster.overview())
  expect(peers[1]).toMatchObject({ freeBytes: 500n })
  quorum.resolve()
  await joined
})

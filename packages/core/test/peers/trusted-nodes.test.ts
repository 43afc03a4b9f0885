import type { Metric, PeerId } from '@cluster/interface'
import { Workers } from '@cluster/runtime'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { TrustedNodes } from '../../src/membership/peers/trusted-nodes.ts'

async function start({ findsPeersByMetrics = false } = {}) {
  const clock = new VirtualClock()
  const pings = new Map<PeerId, Metric>()
  const on = { metric: (_: Metric) => {}, connect: (_: PeerId) => {}, stranger: () => {} }
  const subscribe =
    <K extends keyof typeof on>(event: K) =>
    (listener: (typeof on)[K]) => {
      on[event] = listener
      return () => {}
    }
  const world = {
    clock,
    members: ['self', 'a'],
    /** The node that each connected peer names when it is called. */
    replies: new Map<PeerId, PeerId | undefined>(),
    offline: [] as PeerId[],
    calls: [] as PeerId[],
    trusted: [] as readonly PeerId[],
    ping(peer: PeerId, node?: PeerId) {
      const value = JSON.stringify({ ipfs_id: node })
      const ping = {
        name: 'ping',
        peer,
        value,
        expire: 0n,
        valid: true,
        weight: 0n,
        partitionable: false,
        receivedAt: 0n,
      }
      pings.set(peer, ping)
      on.metric(ping)
      return settle()
    },
    connect(peer: PeerId, node?: PeerId) {
      world.replies.set(peer, node)
      on.connect(peer)
      return settle()
    },
    strangerConnects() {
      access.hasStrangers = true
      on.stranger()
      return settle()
    },
  }
  const trust = (nodes: readonly PeerId[]): void => {
    world.trusted = nodes
  }
  const access = { trust, hasStrangers: false, onStranger: subscribe('stranger') }
  const nodes = new TrustedNodes({
    workers: new Workers({ clock, logger: new MemoryLogger() }),
    self: 'self',
    ipfs: { accessControl: () => access },
    peerSet: { storagePeers: () => world.members },
    policy: { findsPeersByMetrics, sync: { offlinePeers: () => world.offline } },
    monitor: { onMetric: subscribe('metric'), latestOf: (_, peer) => pings.get(peer) },
    peerNames: { nodeOf: (peer) => (peer === 'dead' ? 'saved node' : undefined) },
    remote: {
      async id(peer) {
        world.calls.push(peer)
        return { ipfs: { id: world.replies.get(peer), addresses: [], error: '' } }
      },
    },
    connections: { connected: () => [...world.replies.keys()], onConnect: subscribe('connect') },
    isConnected: (peer) => world.replies.has(peer),
    clock,
    logger: new MemoryLogger(),
  })
  await nodes.start()
  onTestFinished(() => nodes.stop())
  return world
}

it('trusts the node in a ping for as long as its peer is a member', async () => {
  const world = await start()
  await world.ping('a', 'node a')
  await world.ping('a')
  await world.ping('b', 'node b')
  expect(world.trusted).toEqual(['node a'])
  world.members = ['self', 'b']
  await world.clock.advance(1_000)
  expect(world.trusted).toEqual(['node b'])
})

it('keeps trusting the node of a crdt peer that is only offline', async () => {
  const world = await start({ findsPeersByMetrics: true })
  await world.ping('a', 'kubo')
  Object.assign(world, { members: ['self'], offline: ['a'] })
  await world.clock.advance(1_000)
  expect(world.trusted).toEqual(['kubo'])
})

it('trusts the saved node of a member that has been down since before the start', async () => {
  const world = await start()
  world.members.push('dead')
  await world.clock.advance(1_000)
  expect(world.trusted).toEqual(['saved node'])
})

it('learns of a replaced repository without waiting for a ping', async () => {
  const world = await start()
  await world.ping('a', 'old')
  await world.connect('a', 'new')
  expect(world.calls).toEqual([])
  await world.strangerConnects()
  expect(world.trusted).toEqual(['new'])
  await world.clock.advance(60_000)
  expect(world.calls).toEqual(['a'])
})

it.each([
  { findsPeersByMetrics: true, trusted: ['node'] },
  { findsPeersByMetrics: false, trusted: [] },
])('trusts a connected non-member only where a ping would make it a member: %j', async ({ trusted, ...policy }) => {
  const world = await start(policy)
  await world.strangerConnects()
  await world.connect('follower', 'node')
  expect(world.trusted).toEqual(trusted)
})

it('backs off from a member that names no node, however many strangers connect', async () => {
  const world = await start()
  await world.connect('a')
  for (let second = 0; second < 30; second++) {
    await world.strangerConnects()
    await world.clock.advance(1_000)
  }
  expect(world.calls).toHaveLength(6)
})

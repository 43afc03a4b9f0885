import { ClusterError, pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })

describe('peers', () => {
  it('reports its own identity, with an IPFS failure as a nested error', async () => {
    world = await World.start(2)
    const { cluster, ipfs } = world.first
    expect(await cluster.id()).toMatchObject({
      id: PEERS[0],
      clusterPeers: [...PEERS.slice(0, 2)].sort(),
      clusterPeersAddresses: [`/ip4/10.0.0.9/tcp/9096/p2p/${PEERS[1]}`],
      version: '1.1.6',
      rpcProtocolVersion: '/ipfscluster/1.0/rpc',
      peername: 'peer0',
      error: '',
      ipfs: { id: `ipfs of ${PEERS[0]}`, error: '' },
    })
    ipfs.away = true
    await world.clock.advance(1_000)
    expect((await cluster.id()).ipfs.error).toContain('connection refused')
    ipfs.away = false
    expect((await cluster.id()).ipfs.error).toBe('')
  })

  it('shares one IPFS ID request among all callers within a second', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const asked = vi.spyOn(ipfs, 'id')
    const infos = await Promise.all([cluster.id(), cluster.id(), cluster.id()])
    expect(infos.map((info) => info.ipfs.id)).toEqual(Array(3).fill(`ipfs of ${PEERS[0]}`))
    await world.clock.advance(999)
    await cluster.id()
    expect(asked).toHaveBeenCalledTimes(1)
    await world.clock.advance(1)
    await cluster.id()
    expect(asked).toHaveBeenCalledTimes(2)
  })

  it('lets a non-member add only itself, and members add other peers', async () => {
    world = await World.start(3)
    const [self, member, stranger, invented] = PEERS
    await world.run(world.first.cluster.peerRemove(stranger))
    await expect(world.first.local.peerAdd(invented, { from: stranger })).rejects.toMatchObject({
      code: 'RPC_NOT_AUTHORIZED',
    })
    expect(world.members).toEqual([self, member])
    await world.first.local.peerAdd(stranger, { from: stranger })
    await world.first.local.peerAdd(invented, { from: member })
    expect(world.members).toEqual([self, member, stranger, invented])
  })

  it('lists every member, with only the ID and the error for one that is down', async () => {
    world = await World.start(3)
    world.crash(2)
    const peers = await Array.fromAsync(world.first.cluster.peers())
    expect(peers.map(({ id, error }) => [id, error === '']).sort()).toEqual(
      [
        [PEERS[0], true],
        [PEERS[1], true],
        [PEERS[2], false],
      ].sort(),
    )
  })

  it('suggests announce_multiaddress for an unreachable peer with a valid ping, and says how old that is', async () => {
    world = await World.start(2)
    world.crash(1)
    const errorOf = async () =>
      (await Array.fromAsync(world.first.cluster.peers())).find(({ id }) => id === PEERS[1])?.error
    expect(await errorOf()).toContain('cluster.announce_multiaddress')
    await world.clock.advance(25_000)
    expect(await errorOf()).toContain('Its last ping was 25s ago, and it may have stopped since')
    await world.clock.advance(35_000)
    expect(await errorOf()).not.toContain('cluster.announce_multiaddress')
  })

  it('does not wait longer than 15 s for a peer that hangs', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.hung = true
    const listing = Array.fromAsync(world.first.cluster.peers())
    await settle()
    await world.clock.advance(10_000)
    const peers = await listing
    expect(peers.find(({ id }) => id === PEERS[1])?.ipfs.error).toBe('timed out after 10s')
  })

  it('adds a peer, and reports in the result if it is not reachable yet', async () => {
    world = await World.start(1)
    const info = await world.first.cluster.peerAdd(PEERS[1])
    expect(info).toMatchObject({ id: PEERS[1], error: expect.stringContaining('cannot reach') })
    expect(world.members).toContain(PEERS[1])
  })

  it('refuses to remove the last peer', async () => {
    world = await World.start(1)
    await expect(world.first.cluster.peerRemove(PEERS[0])).rejects.toThrow(
      'cannot remove ourselves from a 1-peer cluster',
    )
  })
})

describe('repinning', () => {
  const pinned = async (settings = {}) => {
    world = await World.start(4, settings)
    for (let i = 0; i < 40; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    await settle()
    return [...world.first.state.pins.values()].filter(({ allocations }) => allocations.includes(PEERS[3])).length
  }

  it('replaces a peer that is down beyond the grace period, with one write to add the new peer and one to drop the old', async () => {
    const affected = await pinned()
    world.log.length = 0
    world.crash(3)
    await world.clock.advance(100_000)
    expect(world.log).toEqual([])
    await world.clock.advance(120_000)
    for (const { allocations } of world.first.state.pins.values()) {
      expect(allocations).not.toContain(PEERS[3])
      expect(allocations).toHaveLength(2)
    }
    expect(world.log.filter((line) => line.startsWith('pin'))).toHaveLength(2 * affected)
  })

  it('logs pins that cannot be reallocated once per pass, not once per pin', async () => {
    world = await World.start(3)
    for (let i = 0; i < 100; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(3)))
    world.crash(2)
    await world.clock.advance(200_000)
    const errors = [world.first, world.peer(1)].flatMap(({ logger }) =>
      logger.lines.filter(({ level }) => level === 'error').map(({ fields }) => fields.pins),
    )
    expect(errors.length).toBeGreaterThan(0)
    expect(errors.length).toBeLessThan(20)
    expect(Number(errors[0])).toBeGreaterThan(1)
  })

  it('does nothing for a peer that comes back in time', async () => {
    await pinned()
    world.log.length = 0
    world.crash(3)
    await world.clock.advance(100_000)
    world.revive(3)
    await world.clock.advance(600_000)
    expect(world.log).toEqual([])
  })

  it('does nothing for a reachable peer whose metrics do not arrive', async () => {
    await pinned()
    world.log.length = 0
    world.peer(3).monitor.publish = async () => {}
    await world.clock.advance(600_000)
    expect(world.first.monitor.latest('ping')).toHaveLength(3)
    expect(world.log).toEqual([])
  })

  it('does nothing when it is disabled', async () => {
    await pinned({ disableRepinning: true })
    world.log.length = 0
    world.crash(3)
    await world.clock.advance(600_000)
    expect(world.log).toEqual([])
  })

  it.each([{ disableRepinning: true }, { followerMode: true }])(
    'is done by the other peers when one peer has %o',
    async (settings) => {
      world = await World.start(4, (i) => (i === 0 ? settings : {}))
      for (let i = 0; i < 40; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
      world.crash(3)
      await world.clock.advance(300_000)
      for (const { allocations } of world.first.state.pins.values()) expect(allocations).not.toContain(PEERS[3])
    },
  )

  it('resumes after a period without a leader', async () => {
    await pinned()
    world.crash(3)
    world.hasLeader = false
    await world.clock.advance(300_000)
    world.hasLeader = true
    await world.clock.advance(120_000)
    for (const { allocations } of world.first.state.pins.values()) expect(allocations).not.toContain(PEERS[3])
  })

  it('creates as many replicas as possible when there are too few peers', async () => {
    world = await World.start(4)
    const { cluster, state } = world.first
    await cluster.pin(pinOf(a, { ...factors(3), userAllocations: [PEERS[0], PEERS[2], PEERS[3]] }))
    world.crash(2)
    world.crash(3)
    await world.clock.advance(60_000)
    await world.run(Array.fromAsync(cluster.recoverAll({})))
    await world.clock.advance(300_000)
    expect(state.pins.get(a)?.allocations.slice(0, 2)).toEqual([PEERS[0], PEERS[1]])
    // The two crashed peers stay in the allocations, because the pin still needs their replicas when they return.
    expect(state.pins.get(a)?.allocations).toHaveLength(4)
    world.log.length = 0
    await world.clock.advance(300_000)
    expect(world.log.filter((line) => line.startsWith('pin'))).toEqual([])
  })

  it('counts the replica on a peer whose disk is full', async () => {
    world = await World.start(4)
    const { cluster, state } = world.first
    await cluster.pin(pinOf(a, { ...factors(3), userAllocations: [PEERS[0], PEERS[2], PEERS[3]] }))
    world.peer(2).ipfs.repo = { repoSize: 10n, storageMax: 10n }
    world.crash(3)
    await world.clock.advance(300_000)
    expect(state.pins.get(a)?.allocations.toSorted()).toEqual([PEERS[0], PEERS[1], PEERS[2]])
  })

  it('also moves pins created by an update', async () => {
    world = await World.start(3)
    const { cluster, state } = world.first
    await cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    const b = cidOf('b')
    await cluster.pin(pinOf(b, { pinUpdate: a }))
    await cluster.unpin(a)
    world.crash(2)
    await world.clock.advance(300_000)
    expect(state.pins.get(b)?.allocations).not.toContain(PEERS[2])
  })

  it('leaves a pin unchanged while it still meets its minimum', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, { replicationFactorMin: 1, replicationFactorMax: 3 }))
    world.log.length = 0
    world.crash(2)
    await world.clock.advance(600_000)
    expect(world.log).toEqual([])
  })
})

describe('alerts', () => {
  it('are raised once per failure, newest first, even with disable_repinning', async () => {
    world = await World.start(3, { disableRepinning: true })
    const pings = () =>
      world.first.cluster
        .alerts()
        .filter(({ name }) => name === 'ping')
        .map(({ peer }) => peer)
    world.crash(1)
    await world.clock.advance(300_000)
    expect(pings()).toEqual([PEERS[1]])
    world.crash(2)
    await world.clock.advance(60_000)
    expect(pings()).toEqual([PEERS[2], PEERS[1]])
    world.revive(1)
    await world.clock.advance(30_000)
    world.crash(1)
    await world.clock.advance(60_000)
    expect(pings()).toEqual([PEERS[1], PEERS[2], PEERS[1]])
  })
})

describe('metrics of a peer', () => {
  it('are published while IPFS hangs, with its last known identity', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.hung = true
    await world.clock.advance(300_000)
    const [, ping] = world.first.monitor.latest('ping')
    expect(JSON.parse(ping?.value ?? '{}')).toMatchObject({ peer_name: 'peer1', ipfs_id: `ipfs of ${PEERS[1]}` })
  })
})

describe('the total repository size', () => {
  it('is the sum over all reachable peers', async () => {
    world = await World.start(3)
    expect(await world.first.cluster.repoStat()).toEqual({ repoSize: 3_000n, storageMax: 30_000n })
    world.crash(1)
    world.peer(2).ipfs.away = true
    expect(await world.first.cluster.repoStat()).toEqual({ repoSize: 1_000n, storageMax: 10_000n })
  })

  it('is unlimited if one peer has no limit', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repo = { repoSize: 1_000n, storageMax: 2n ** 64n - 1n }
    expect(await world.first.cluster.repoStat()).toEqual({ repoSize: 2_000n, storageMax: 2n ** 64n - 1n })
  })
})

describe('the connection graph', () => {
  it('has all links, empty ones for a dead peer, and no IPFS entry where IPFS fails', async () => {
    world = await World.start(3)
    world.first.ipfs.swarm = [`ipfs of ${PEERS[1]}`]
    world.peer(1).ipfs.away = true
    world.crash(2)
    const graph = await world.first.cluster.connectGraph()
    expect(graph.clusterId).toBe(PEERS[0])
    expect(graph.clusterLinks.get(PEERS[0])).toEqual([PEERS[1]])
    expect(graph.clusterLinks.get(PEERS[1])).toEqual([PEERS[0]])
    expect(graph.clusterLinks.get(PEERS[2])).toEqual([])
    expect(graph.idToPeername).toEqual(
      new Map([
        [PEERS[0], 'peer0'],
        [PEERS[1], 'peer1'],
      ]),
    )
    expect(graph.clusterToIpfs).toEqual(new Map([[PEERS[0], `ipfs of ${PEERS[0]}`]]))
    expect(graph.ipfsLinks).toEqual(new Map([[`ipfs of ${PEERS[0]}`, [`ipfs of ${PEERS[1]}`]]]))
    expect(graph.clusterTrustLinks.get(PEERS[2])).toBe(true)
  })

  it('has the links of the other peers while one peer hangs', async () => {
    world = await World.start(3)
    world.frozen.add(PEERS[2])
    // This peer acts like a Go peer.
    const second = world.peer(1)
    second.local = {
      ...second.local,
      links: () => Promise.reject(new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Cluster.Links' })),
    }
    const asking = world.first.cluster.connectGraph()
    await settle()
    await world.clock.advance(60_000)
    const { clusterLinks, ipfsLinks } = await asking
    expect(clusterLinks).toEqual(
      new Map([
        [PEERS[0], [PEERS[1]]],
        [PEERS[1], [PEERS[0]]],
        [PEERS[2], []],
      ]),
    )
    expect(ipfsLinks.size).toBe(2)
  })
})

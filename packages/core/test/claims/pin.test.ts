import { PinType, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
const b = cidOf('b')
let world: World

afterEach(() => world.stop())

const factors = (min: number, max = min) => ({ replicationFactorMin: min, replicationFactorMax: max })

describe('pin', () => {
  it('pins on every peer by default, and notifies every peer', async () => {
    world = await World.start(3)
    const pin = await world.first.cluster.pin(pinOf(a, { name: 'A' }))
    expect(pin).toMatchObject({ cid: a, name: 'A', allocations: [], ...factors(-1) })
    await settle()
    for (const { ipfs } of world.peers.values()) expect(ipfs.pinned.has(a)).toBe(true)
  })

  it('keeps the timestamp on request, but only for the same pin', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    const secondsOfPin = async (options: Parameters<typeof pinOf>[1], keepsTimestamp: boolean) => {
      await world.clock.advance(5_000)
      const { timestamp = 0n } = await cluster.pin(pinOf(a, options), { keepsTimestamp })
      return timestamp / 1_000_000_000n
    }
    const first = await secondsOfPin({ mode: 'direct' }, true)
    expect(await secondsOfPin({}, true)).toBe(first + 5n)
    expect(await secondsOfPin({ name: 'renamed' }, true)).toBe(first + 5n)
    expect(await secondsOfPin({}, false)).toBe(first + 15n)
  })

  it('allocates between min and max peers', async () => {
    world = await World.start(4)
    const { allocations } = await world.first.cluster.pin(pinOf(a, factors(2, 3)))
    expect(allocations).toHaveLength(3)
    await settle()
    expect([...world.peers.values()].filter(({ ipfs }) => ipfs.pinned.has(a)).map(({ id }) => id)).toEqual(
      [...allocations].sort((x, y) => PEERS.indexOf(x as never) - PEERS.indexOf(y as never)),
    )
  })

  it('spreads consecutive large pins, even if free space is published before they are fetched', async () => {
    world = await World.start(3)
    for (const [i, storageMax] of [12_000n, 11_000n, 11_000n].entries()) world.peer(i).ipfs.repo.storageMax = storageMax
    world.first.cluster.publishMetrics()
    const given = new Map<string, number>()
    for (let i = 0; i < 12; i++) {
      const { cid } = pinOf(cidOf(`large ${i}`))
      for (const { ipfs } of world.peers.values()) ipfs.stuck.add(cid)
      const { allocations } = await world.first.cluster.pin(pinOf(cid, factors(1)))
      for (const peer of allocations) given.set(peer, (given.get(peer) ?? 0) + 1)
      await world.clock.advance(60_000)
    }
    expect([...given.values()]).toEqual([4, 4, 4])
  })

  it('keeps the allocations of a repinned CID, adjusting them to its replication factors', async () => {
    world = await World.start(4)
    const { cluster } = world.first
    const two = await cluster.pin(pinOf(a, factors(2)))
    expect((await cluster.pin(pinOf(a, factors(2)))).allocations).toEqual(two.allocations)
    const three = await cluster.pin(pinOf(a, factors(3)))
    expect(three.allocations.slice(0, 2)).toEqual(two.allocations)
    expect(three.allocations).toHaveLength(3)
    expect((await cluster.pin(pinOf(a, factors(1)))).allocations).toHaveLength(1)
    expect((await cluster.pin(pinOf(a))).allocations).toEqual([])
  })

  it('prefers user-specified peers', async () => {
    world = await World.start(3)
    const { allocations } = await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    expect(allocations).toEqual([PEERS[2]])
  })

  it.each([
    [{ ...factors(2, 1) }, 'cluster.replication_factor_min is larger than max: they are 2 and 1'],
    [
      { ...factors(2, 0) },
      'is larger than max: they are 2 and -1, one of which is the cluster default: set both factors',
    ],
    [{ ...factors(-1, 2) }, 'cluster.replication_factor_min and max must be -1 when one of them is'],
    [{ ...factors(-2, -1) }, 'cluster.replication_factor_min is wrong'],
    [{ expireAt: 1n }, 'pin.ExpireAt set before current time'],
  ])('rejects %o', async (options, text) => {
    world = await World.start(1)
    await expect(world.first.cluster.pin(pinOf(a, options))).rejects.toThrow(text)
    expect(world.log).toEqual([])
  })

  it('rejects the key of an IPNS name, which has no content', async () => {
    world = await World.start(1)
    const key = 'bafzaajaiaejcbzdibmxyzdjbbehgvizh6g5tikvy47mshdy6gwbruvgwvd24seje'
    await expect(world.first.cluster.pin(pinOf(key))).rejects.toThrow('is the key of an IPNS name, not content')
    expect(world.log).toEqual([])
  })

  it('replaces a peer that was removed between allocation and commit, as during a long upload', async () => {
    world = await World.start(4)
    const { cluster, state } = world.first
    await world.run(cluster.peerRemove(PEERS[3]))
    await cluster.pin({ ...pinOf(a, factors(2)), allocations: [PEERS[0], PEERS[3]] })
    const allocations = state.pins.get(a)?.allocations ?? []
    expect(allocations).toHaveLength(2)
    expect(allocations[0]).toBe(PEERS[0])
    expect(allocations).not.toContain(PEERS[3])
  })

  it('keeps an upload when a peer that was removed meanwhile cannot be replaced', async () => {
    world = await World.start(2)
    const { cluster, state } = world.first
    await world.run(cluster.peerRemove(PEERS[1]))
    await cluster.pin({ ...pinOf(a, factors(2)), allocations: [PEERS[0], PEERS[1]] })
    expect(state.pins.get(a)?.allocations).toEqual([PEERS[0], PEERS[1]])
  })

  it('rejects changing a recursive pin to direct, but allows the reverse', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    await cluster.pin(pinOf(a))
    await expect(cluster.pin(pinOf(a, { mode: 'direct' }))).rejects.toThrow(
      'cannot repin a CID which is already pinned in recursive mode (new pin is pinned as direct). Unpin it first.',
    )
    await cluster.pin(pinOf(b, { mode: 'direct' }))
    expect((await cluster.pin(pinOf(b))).maxDepth).toBe(-1)
  })

  it('rejects changing the type of a pin, and pins that are invalid for their type', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    await cluster.pin(pinOf(a))
    await expect(cluster.pin({ ...pinOf(a), type: PinType.meta, reference: b })).rejects.toThrow(
      'cannot repin CID with different tracking method, clear state with pin rm to proceed. New: meta-pin. Was: pin',
    )
    await expect(cluster.pin({ ...pinOf(b), type: PinType.meta })).rejects.toThrow(
      'metaPins should reference a ClusterDAG',
    )
  })

  it('lists each peer with a reason when there are not enough peers', async () => {
    world = await World.start(2)
    const pinning = world.first.cluster.pin(pinOf(a, factors(3)))
    const refused = expect(pinning).rejects.toMatchObject({
      code: 'NOT_ENOUGH_PEERS',
      data: { needed: 3, wanted: 3, available: 2 },
    })
    await world.clock.advance(10_000)
    await refused
  })

  it('reports an unreachable peer as unreachable, not as full', async () => {
    world = await World.start(2)
    world.crash(1)
    await world.clock.advance(60_000)
    await expect(world.first.cluster.pin(pinOf(a, factors(2)))).rejects.toThrow(
      `Refused: ${PEERS[1]} (cannot reach ${PEERS[1]}`,
    )
  })

  it('does not wait again on every pin for a reachable peer that has no metrics', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repo = { repoSize: 10n, storageMax: 10n }
    await world.clock.advance(60_000)
    const pin = () =>
      world.first.cluster.pin(pinOf(a, factors(2))).then(
        () => 'pinned',
        (err: unknown) => err,
      )
    const first = pin()
    await settle()
    await world.clock.advance(5_000)
    expect(await first).toMatchObject({ code: 'NOT_ENOUGH_PEERS' })
    expect(await Promise.race([pin(), settle().then(() => 'still waiting')])).toMatchObject({
      code: 'NOT_ENOUGH_PEERS',
    })
  })

  it('requests metrics before rejecting a pin, since none are published right after a restart', async () => {
    world = await World.start(3)
    world.crash(1)
    await world.clock.advance(60_000)
    world.revive(1)
    // No metrics have been published since the restart, and the next regular push is seconds away.
    const pinning = world.first.cluster.pin(pinOf(a, factors(3)))
    await settle()
    await settle()
    expect((await pinning).allocations).toHaveLength(3)
  })

  it('requests the metrics of a named peer before choosing another', async () => {
    world = await World.start(2)
    world.crash(1)
    await world.clock.advance(60_000)
    world.revive(1)
    const userAllocations = PEERS.slice(1, 2)
    const pin = await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations }))
    expect(pin.allocations).toEqual(userAllocations)
  })

  it('waits for a named peer once per outage of its IPFS node, and still asks it for a pin that needs it', async () => {
    world = await World.start(2)
    const named = { ...factors(1), userAllocations: PEERS.slice(1, 2) }
    const pin = async (name: string, options: object) => {
      const from = world.clock.monotonic()
      const { allocations } = await world.run(world.first.cluster.pin(pinOf(cidOf(name), options)))
      return { peers: allocations.length, ms: world.clock.monotonic() - from }
    }
    for (const outage of [1, 2]) {
      world.peer(1).ipfs.away = true
      await world.clock.advance(61_000)
      expect(await pin(`first ${outage}`, named)).toEqual({ peers: 1, ms: 5_000 })
      expect(await pin(`second ${outage}`, named)).toEqual({ peers: 1, ms: 0 })
      world.peer(1).ipfs.away = false
      expect(await pin(`both ${outage}`, factors(2))).toMatchObject({ peers: 2 })
    }
  })

  it('skips a peer whose disk is full', async () => {
    world = await World.start(2)
    world.peer(1).ipfs.repo = { repoSize: 10n, storageMax: 10n }
    await world.clock.advance(60_000)
    expect((await world.first.cluster.pin(pinOf(a, factors(1, 2)))).allocations).toEqual([PEERS[0]])
  })

  it('spreads a burst of pins over the peers', async () => {
    world = await World.start(3)
    const counts = new Map<string, number>()
    for (let i = 0; i < 300; i++) {
      const [to = ''] = (await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(1)))).allocations
      counts.set(to, (counts.get(to) ?? 0) + 1)
    }
    for (const count of counts.values()) expect(count).toBeGreaterThan(80)
  })

  it('rejects writes in follower mode', async () => {
    world = await World.start(1, { followerMode: true })
    const { cluster } = world.first
    const text = 'this peer is configured to be in follower mode. Write operations are disabled'
    await expect(cluster.pin(pinOf(a))).rejects.toThrow(text)
    await expect(cluster.unpin(a)).rejects.toThrow(text)
  })

  it('rejects changes to other peers in follower mode, but admits peers that ask to join', async () => {
    world = await World.start(3, (i) => ({ followerMode: i === 0 }))
    const { cluster, local } = world.first
    const refusal = { code: 'FOLLOWER_MODE' }
    await world.run(expect(cluster.peerRemove(PEERS[2])).rejects.toMatchObject(refusal))
    await expect(Array.fromAsync(cluster.peerRemoval(PEERS[2]))).rejects.toMatchObject(refusal)
    await expect(cluster.peerAdd(PEERS[3])).rejects.toMatchObject(refusal)
    await expect(cluster.repoGc()).rejects.toMatchObject(refusal)
    expect(world.members).toEqual(PEERS.slice(0, 3))
    expect(await cluster.repoGc({ local: true })).toHaveLength(1)
    await local.peerAdd(PEERS[3], { from: PEERS[3] })
    expect(world.members).toContain(PEERS[3])
  })
})

describe('a dry run', () => {
  it('returns the resulting pin without side effects', async () => {
    world = await World.start(3)
    const { cluster, state } = world.first
    const planned = await cluster.pinDryRun(pinOf(a, { ...factors(2), name: 'A' }))
    expect(planned).toMatchObject({ name: 'A', ...factors(2) })
    expect(planned.allocations).toHaveLength(2)
    expect(state.count).toBe(0)
    expect(world.log).toEqual([])
    await expect(cluster.pinDryRun(pinOf(a, factors(2, 1)))).rejects.toThrow('is larger than max')
  })
})

describe('by path', () => {
  it('pins and unpins the CID that the path resolves to', async () => {
    world = await World.start(1)
    const { cluster, ipfs, state } = world.first
    ipfs.paths.set('/ipns/example.org/x', a)
    expect(await cluster.pinPath('/ipns/example.org/x', pinOf(''))).toMatchObject({ cid: a })
    expect(await cluster.unpinPath('/ipns/example.org/x')).toMatchObject({ cid: a })
    expect(state.count).toBe(0)
  })
})

describe('unpin', () => {
  it('returns the former pin', async () => {
    world = await World.start(2)
    const { cluster } = world.first
    await cluster.pin(pinOf(a, { name: 'A' }))
    expect(await cluster.unpin(a)).toMatchObject({ cid: a, name: 'A' })
    await settle()
    for (const { ipfs } of world.peers.values()) expect(ipfs.pinned.has(a)).toBe(false)
    await expect(cluster.unpin(a)).rejects.toThrow('pin is not part of the pinset')
  })

  it('sees acknowledged pins on a lagging peer, as does pin update', async () => {
    world = await World.start(2)
    const { cluster, id, state } = world.first
    world.lagging.set(id, [])
    await cluster.pin(pinOf(a, { name: 'A' }))
    expect(state.count).toBe(0)
    expect(await cluster.pin(pinOf(b, { pinUpdate: a }))).toMatchObject({ cid: b, name: 'A' })
    expect(await cluster.unpin(b)).toMatchObject({ cid: b, name: 'A' })
    expect([...world.peer(1).state.pins.keys()]).toEqual([a])
  })

  it('rejects unpinning a part of sharded content', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    await cluster.pin({ ...pinOf(a), type: PinType.shard, maxDepth: 1 })
    await expect(cluster.unpin(a)).rejects.toThrow('cannot unpin a shard directly. Unpin content root CID instead')
  })
})

describe('background tasks', () => {
  it('unpin an expired pin exactly once', async () => {
    world = await World.start(3)
    const { cluster, state } = world.first
    const inAMinute = BigInt(world.clock.now() + 60_000) * 1_000_000n
    await cluster.pin(pinOf(a, { expireAt: inAMinute }))
    await cluster.pin(pinOf(b))
    await world.clock.advance(310_000)
    expect([...state.pins.keys()]).toEqual([b])
    expect(world.log.filter((line) => line.startsWith('unpin'))).toEqual([`unpin ${a}`])
  })

  it('unpin an expired pin even while the closest peer is down', async () => {
    world = await World.start(3)
    const { state } = world.first
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: soon }))
    world.crash(1)
    await world.clock.advance(610_000)
    expect(state.count).toBe(0)
  })

  it('keep a pin whose expiry was extended, even on a peer that has not applied that yet', async () => {
    world = await World.start(2)
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    const cids = Array.from({ length: 10 }, (_, i) => cidOf(`pin ${i}`))
    for (const cid of cids) await world.first.cluster.pin(pinOf(cid, { expireAt: soon }))
    world.lagging.set(world.first.id, [])
    for (const cid of cids) await world.peer(1).cluster.pin(pinOf(cid))
    await world.clock.advance(310_000)
    expect(world.peer(1).state.count).toBe(cids.length)
  })

  it('keep a pin whose expiry is extended during a leader election', async () => {
    world = await World.start(1)
    const { cluster, state } = world.first
    await cluster.pin(pinOf(a, { expireAt: BigInt(world.clock.now() + 60_000) * 1_000_000n }))
    world.beforeRetry = () => cluster.pin(pinOf(a))
    await world.clock.advance(310_000)
    expect([...state.pins.keys()]).toEqual([a])
  })

  it.each([1, 2, 3])('unpin nothing early because of one fast clock, with %i other peers', async (others) => {
    const ahead = 365 * 86_400_000
    world = await World.start(others + 1, {}, [ahead])
    const tomorrow = BigInt(world.clock.now() + 86_400_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: tomorrow }))
    await world.clock.advance(310_000)
    expect(world.first.state.count).toBe(20)
    const text = 'keeping pins that have expired by the local clock but not by the clocks of a majority'
    expect(world.first.logger.lines).toContainEqual(expect.objectContaining({ text, fields: { pins: 20 } }))
  })

  it('unpin nothing early because a clock is a few seconds ahead', async () => {
    world = await World.start(3, {}, [20_000])
    const soon = BigInt(world.clock.now() + 310_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: soon }))
    await world.clock.advance(305_000)
    expect(world.first.state.count).toBe(20)
  })

  it('unpin an expired pin on behalf of a peer whose clock is behind', async () => {
    world = await World.start(3, {}, [-86_400_000])
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: soon }))
    await world.clock.advance(610_000)
    expect(world.first.state.count).toBe(0)
  })

  it('unpin an expired pin on behalf of a peer in follower mode', async () => {
    world = await World.start(3, (i) => ({ followerMode: i === 0 }))
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.peer(1).cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: soon }))
    await world.clock.advance(610_000)
    expect(world.first.state.count).toBe(0)
  })

  it('log only once that expired pins are waiting for a leader', async () => {
    world = await World.start(1)
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    for (let i = 0; i < 20; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), { expireAt: soon }))
    world.hasLeader = false
    await world.clock.advance(310_000)
    const problems = world.first.logger.lines.filter(({ level }) => level === 'error' || level === 'warn')
    expect(problems).toMatchObject([{ level: 'warn', text: expect.stringContaining('a periodic task has to wait') }])
    world.hasLeader = true
    await world.clock.advance(300_000)
    expect(world.first.state.count).toBe(0)
  })

  it('restore pins that IPFS has lost', async () => {
    world = await World.start(1)
    await world.first.cluster.pin(pinOf(a))
    await settle()
    world.first.ipfs.pinned.clear()
    expect(await world.first.cluster.status(a)).toMatchObject({
      peerMap: new Map([[PEERS[0], expect.objectContaining({ status: TrackerStatus.unexpectedlyUnpinned })]]),
    })
    await world.clock.advance(720_000)
    expect(world.first.ipfs.pinned.has(a)).toBe(true)
  })
})

it('lists the pinset in key order, starting after a given CID', async () => {
  world = await World.start(1)
  const { cluster } = world.first
  for (let i = 0; i < 5; i++) await cluster.pin(pinOf(cidOf(`pin ${i}`)))
  const all = (await Array.fromAsync(cluster.pins(PinType.all))).flat()
  expect(all).toHaveLength(5)
  const rest = await Array.fromAsync(cluster.pins(PinType.all, { after: all[1]?.cid ?? '' }))
  expect(rest.flat()).toEqual(all.slice(2))
})

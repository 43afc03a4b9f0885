import { ClusterError, type PeerRemoval, pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })

describe('removing a peer', () => {
  it('reallocates its pins', async () => {
    world = await World.start(4)
    for (let i = 0; i < 100; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    await settle()
    await world.run(world.first.cluster.peerRemove(PEERS[3]))
    for (const { allocations } of world.first.state.pins.values()) {
      expect(allocations).not.toContain(PEERS[3])
      expect(allocations).toHaveLength(2)
    }
    expect(world.members).not.toContain(PEERS[3])
  })

  it('does not wait for pins that no other peer can accept', async () => {
    world = await World.start(3)
    for (let i = 0; i < 200; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(3)))
    world.peer(1).ipfs.repo = { repoSize: 10n, storageMax: 10n }
    await world.clock.advance(60_000)
    let removed = false
    const removing = world.first.cluster.peerRemove(PEERS[2]).then(() => {
      removed = true
    })
    await settle()
    await world.clock.advance(10_000)
    expect(removed).toBe(true)
    await removing
  })

  it('fails promptly when the leader is lost, without a timeout per pin', async () => {
    world = await World.start(3)
    for (let i = 0; i < 200; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    const { clock } = world
    const { consensus } = world.first.deps
    vi.spyOn(consensus, 'readBarrier').mockImplementation(async () => {
      await new Promise<void>((resolve) => clock.schedule(15_000, resolve))
      throw new ClusterError('NO_LEADER', { waitedMs: 15_000, missing: [] })
    })
    const failure = world.first.cluster.peerRemove(PEERS[2]).then(
      () => 'removed',
      (err: unknown) => err,
    )
    await settle()
    await clock.advance(15_000)
    expect(await Promise.race([failure, settle().then(() => 'still waiting')])).toMatchObject({ code: 'NO_LEADER' })
    expect(world.members).toContain(PEERS[2])
  })

  it('does not revert an unpin or a change that this peer has not applied yet', async () => {
    world = await World.start(3)
    const [changed, unpinned] = [cidOf('changed'), cidOf('unpinned')]
    for (const cid of [changed, unpinned])
      await world.first.cluster.pin(pinOf(cid, { ...factors(1), userAllocations: [PEERS[2]] }))
    world.lagging.set(world.first.id, [])
    await world.peer(1).cluster.pin(pinOf(changed, { ...factors(1), name: 'new' }))
    await world.peer(1).cluster.unpin(unpinned)
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    expect([...world.peer(1).state.pins.values()]).toMatchObject([{ cid: changed, name: 'new' }])
  })

  it('does not restore a pin that is unpinned during a leader election', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    world.beforeRetry = () => world.peer(1).cluster.unpin(a)
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    expect(world.first.state.count).toBe(0)
  })

  it('succeeds once the peerset has changed, even if the peerstore cannot be written', async () => {
    world = await World.start(2)
    world.hasFullDisk = true
    await world.run(world.first.cluster.peerRemove(PEERS[1]))
    expect(world.members).not.toContain(PEERS[1])
  })

  it('reallocates its pins even with disable_repinning, which only applies to failures', async () => {
    world = await World.start(3, { disableRepinning: true })
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    expect(world.first.state.pins.get(a)?.allocations).not.toContain(PEERS[2])
  })

  it('keeps the old replica until the new one exists', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[0]] }))
    await settle()
    world.peer(1).ipfs.stuck.add(a)
    await world.first.cluster.pin({ ...pinOf(a, factors(1)), allocations: [PEERS[1]] })
    await settle()
    expect(world.first.ipfs.pinned.has(a)).toBe(true)
    world.peer(1).ipfs.release(a)
    await world.clock.advance(60_000)
    expect(world.peer(1).ipfs.pinned.has(a)).toBe(true)
    expect(world.first.ipfs.pinned.has(a)).toBe(false)
  })
})

describe('removing a peer without losing a replica', () => {
  const removal = (peer: string, options = {}) => Array.fromAsync(world.first.cluster.peerRemoval(peer, options))
  const steps = async (peer: string, options = {}) => (await world.run(removal(peer, options))).flat()

  it('preserves the number of replicas, not just the minimum', async () => {
    world = await World.start(3)
    const options = { replicationFactorMin: 1, replicationFactorMax: 2, userAllocations: [PEERS[0], PEERS[2]] }
    await world.first.cluster.pin(pinOf(a, options))
    await settle()
    expect((await steps(PEERS[2])).at(-1)).toEqual({ isRemoved: true, moved: 1, pending: 0, short: 0, why: '' })
    expect(world.first.state.pins.get(a)?.allocations).toEqual([PEERS[0], PEERS[1]])
    expect(world.members).not.toContain(PEERS[2])
  })

  it('waits until other peers hold the content that only this peer has', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    await settle()
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    const seen: PeerRemoval[] = []
    const removing = (async () => {
      for await (const progress of world.first.cluster.peerRemoval(PEERS[2])) seen.push(...progress)
    })()
    await settle()
    await world.clock.advance(30_000)
    expect(seen.at(-1)).toMatchObject({ isRemoved: false, moved: 1, pending: 1 })
    expect(world.members).toContain(PEERS[2])
    for (const index of [0, 1]) world.peer(index).ipfs.release(a)
    await world.clock.advance(5_000)
    await removing
    expect(seen.at(-1)).toMatchObject({ isRemoved: true, pending: 0 })
    expect(world.members).not.toContain(PEERS[2])
  })

  it('stops querying replicated pins while it waits for the rest', async () => {
    world = await World.start(3)
    const held = cidOf('held')
    for (const cid of [a, held])
      await world.first.cluster.pin(pinOf(cid, { ...factors(1), userAllocations: [PEERS[2]] }))
    await settle()
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    const removing = removal(PEERS[2])
    await settle()
    // Wait long enough for the pin `held` to move, and for the leaving peer to drop its replica of that pin.
    await world.clock.advance(60_000)
    const asked = [0, 1].map((index) => vi.spyOn(world.peer(index).tracker, 'status'))
    await world.clock.advance(10_000)
    const cids = new Set(asked.flatMap(({ mock }) => mock.calls.map(([cid]) => cid)))
    expect([...cids]).not.toContain(held)
    for (const index of [0, 1]) world.peer(index).ipfs.release(a)
    expect((await world.run(removing)).flat().at(-1)).toMatchObject({ isRemoved: true, moved: 2, pending: 0 })
  })

  it('does not wait for content that no peer has', async () => {
    world = await World.start(3)
    for (const { ipfs } of world.peers.values()) ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    await settle()
    expect((await steps(PEERS[2])).at(-1)).toMatchObject({ isRemoved: true, moved: 1 })
  })

  it('is rejected without side effects if too few peers would remain, unless forced', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, factors(3)))
    await settle()
    await expect(removal(PEERS[2])).rejects.toMatchObject({ code: 'PEER_NEEDED', data: { pins: 1, cid: a } })
    expect(world.first.state.pins.get(a)?.allocations).toHaveLength(3)
    expect(world.members).toContain(PEERS[2])
    const last = (await steps(PEERS[2], { isForced: true })).at(-1)
    expect(last).toMatchObject({
      isRemoved: true,
      moved: 0,
      short: 1,
      why: expect.stringContaining('not enough peers'),
    })
  })

  it('removes a peer that is down immediately, and replicates its pins from the remaining peers', async () => {
    world = await World.start(4)
    await world.first.cluster.pin(pinOf(a, { ...factors(2), userAllocations: [PEERS[0], PEERS[3]] }))
    await settle()
    world.crash(3)
    expect((await steps(PEERS[3])).at(-1)).toMatchObject({ isRemoved: true, moved: 1 })
    const allocations = world.first.state.pins.get(a)?.allocations ?? []
    expect(allocations).toHaveLength(2)
    expect(allocations).not.toContain(PEERS[3])
  })

  it('removes a peer that is down even if too few remain for its pins, since it serves no replica', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, factors(3)))
    await settle()
    world.crash(2)
    expect((await steps(PEERS[2])).at(-1)).toMatchObject({ isRemoved: true, short: 1 })
    expect(world.members).not.toContain(PEERS[2])
  })

  it('succeeds for a non-member, and reports that it was none', async () => {
    world = await World.start(2)
    expect(await steps(PEERS[3])).toMatchObject([{ isRemoved: true, wasMember: false }])
    expect(world.members).toEqual([PEERS[0], PEERS[1]])
  })
})

describe('recover', () => {
  it('reallocates the replicas of a removed peer, and keeps the pin options', async () => {
    world = await World.start(4, { disableRepinning: true })
    const options = { ...factors(2), name: 'name', metadata: { a: 'b' }, userAllocations: [PEERS[0], PEERS[3]] }
    for (const cid of [a, cidOf('b')]) await world.first.cluster.pin(pinOf(cid, options))
    world.members.splice(3, 1)
    await world.first.cluster.recover(a)
    const repaired = world.first.state.pins.get(a)
    expect(repaired).toMatchObject({ name: 'name', metadata: { a: 'b' }, replicationFactorMin: 2 })
    expect(repaired?.allocations).not.toContain(PEERS[3])
    expect(world.first.state.pins.get(cidOf('b'))?.allocations).toContain(PEERS[3])
    await world.run(Array.fromAsync(world.first.cluster.recoverAll()))
    expect(world.first.state.pins.get(cidOf('b'))?.allocations).not.toContain(PEERS[3])
  })
  it('also reallocates the replicas of a failed member, regardless of the local settings', async () => {
    world = await World.start(4, { disableRepinning: true })
    const options = { ...factors(2), name: 'name', userAllocations: [PEERS[0], PEERS[3]] }
    await world.first.cluster.pin(pinOf(a, options))
    world.crash(3)
    await world.clock.advance(60_000)
    expect(world.first.state.pins.get(a)?.allocations).toContain(PEERS[3])
    await world.first.cluster.recover(a)
    expect(world.first.state.pins.get(a)).toMatchObject({ name: 'name', replicationFactorMin: 2 })
    await world.clock.advance(5_000)
    expect(world.first.state.pins.get(a)?.allocations).toHaveLength(2)
    expect(world.first.state.pins.get(a)?.allocations).not.toContain(PEERS[3])
  })
})

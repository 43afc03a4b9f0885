import { ClusterError, type PeerRemoval, pinOf } from '@cluster/interface'
import { settle } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { cidOf } from '../support/cids.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })

describe('removing a peer', () => {
  it('gives its pins to others', async () => {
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

  it('does not take long for pins that no other peer can take', async () => {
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

  it('fails when the leader is lost, and not only after a wait for each pin', async () => {
    world = await World.start(3)
    for (let i = 0; i < 200; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`), factors(2)))
    const { clock } = world
    const { consensus } = world.first.deps
    consensus.readBarrier = async () => {
      await new Promise<void>((resolve) => clock.schedule(15_000, resolve))
      throw new ClusterError('NO_LEADER', { waitedMs: 15_000, missing: [] })
    }
    const failure = world.first.cluster.peerRemove(PEERS[2]).then(
      () => 'removed',
      (err: unknown) => err,
    )
    await settle()
    await clock.advance(15_000)
    expect(await Promise.race([failure, settle().then(() => 'still waiting')])).toMatchObject({ code: 'NO_LEADER' })
    expect(world.members).toContain(PEERS[2])
  })

  it('does not bring back what was unpinned, or undo a change, that this peer has not heard of yet', async () => {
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

  it('does not bring back what is unpinned while a new leader is waited for', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    world.beforeRetry = () => world.peer(1).cluster.unpin(a)
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    expect(world.first.state.count).toBe(0)
  })

  it('is done when the peerset is without it, whatever becomes of the peerstore file', async () => {
    world = await World.start(2)
    world.hasFullDisk = true
    await world.run(world.first.cluster.peerRemove(PEERS[1]))
    expect(world.members).not.toContain(PEERS[1])
  })

  it('gives its pins to others also with disable_repinning, which is about failures', async () => {
    world = await World.start(3, { disableRepinning: true })
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    expect(world.first.state.pins.get(a)?.allocations).not.toContain(PEERS[2])
  })

  it('keeps the copy of a pin on the peer it is taken from until the new one is there', async () => {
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

describe('removing a peer without losing a copy', () => {
  const removal = (peer: string, options = {}) => Array.fromAsync(world.first.cluster.peerRemoval(peer, options))
  const steps = async (peer: string, options = {}) => (await world.run(removal(peer, options))).flat()

  it('keeps as many copies as there were, not the fewest that are allowed', async () => {
    world = await World.start(3)
    const options = { replicationFactorMin: 1, replicationFactorMax: 2, userAllocations: [PEERS[0], PEERS[2]] }
    await world.first.cluster.pin(pinOf(a, options))
    await settle()
    expect((await steps(PEERS[2])).at(-1)).toEqual({ isRemoved: true, moved: 1, pending: 0, short: 0, why: '' })
    expect(world.first.state.pins.get(a)?.allocations).toEqual([PEERS[0], PEERS[1]])
    expect(world.members).not.toContain(PEERS[2])
  })

  it('waits until the others hold what only that peer has', async () => {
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

  it('asks no more for pins that others hold while it waits for the rest', async () => {
    world = await World.start(3)
    const held = cidOf('held')
    for (const cid of [a, held])
      await world.first.cluster.pin(pinOf(cid, { ...factors(1), userAllocations: [PEERS[2]] }))
    await settle()
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    const removing = removal(PEERS[2])
    await settle()
    // Then the peer that leaves has dropped its copy.
    await world.clock.advance(60_000)
    const asked = [0, 1].map((index) => vi.spyOn(world.peer(index).tracker, 'status'))
    await world.clock.advance(10_000)
    const cids = new Set(asked.flatMap(({ mock }) => mock.calls.map(([cid]) => cid)))
    expect([...cids]).not.toContain(held)
    for (const index of [0, 1]) world.peer(index).ipfs.release(a)
    expect((await world.run(removing)).flat().at(-1)).toMatchObject({ isRemoved: true, moved: 2, pending: 0 })
  })

  it('does not wait for content that nobody has', async () => {
    world = await World.start(3)
    for (const { ipfs } of world.peers.values()) ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, { ...factors(1), userAllocations: [PEERS[2]] }))
    await settle()
    expect((await steps(PEERS[2])).at(-1)).toMatchObject({ isRemoved: true, moved: 1 })
  })

  it('refuses while too few peers are left, and changes nothing, unless it is forced', async () => {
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

  it('removes a peer that is down at once, and has its pins copied from those that are left', async () => {
    world = await World.start(4)
    await world.first.cluster.pin(pinOf(a, { ...factors(2), userAllocations: [PEERS[0], PEERS[3]] }))
    await settle()
    world.crash(3)
    expect((await steps(PEERS[3])).at(-1)).toMatchObject({ isRemoved: true, moved: 1 })
    const allocations = world.first.state.pins.get(a)?.allocations ?? []
    expect(allocations).toHaveLength(2)
    expect(allocations).not.toContain(PEERS[3])
  })

  it('also removes one that is down when too few are left for its pins: it has no copy to keep', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, factors(3)))
    await settle()
    world.crash(2)
    expect((await steps(PEERS[2])).at(-1)).toMatchObject({ isRemoved: true, short: 1 })
    expect(world.members).not.toContain(PEERS[2])
  })

  it('succeeds when there is no such member, and says so', async () => {
    world = await World.start(2)
    expect(await steps(PEERS[3])).toMatchObject([{ isRemoved: true, wasMember: false }])
    expect(world.members).toEqual([PEERS[0], PEERS[1]])
  })
})

describe('recover', () => {
  it('finds other peers for copies that left with a peer, and keeps the options of the pin', async () => {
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
  it('also finds others for the copies of a member that has failed, however its own settings are', async () => {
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

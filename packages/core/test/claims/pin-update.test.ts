import { IpfsPinStatus, PinType, pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
const b = cidOf('b')
let world: World

afterEach(() => world.stop())

const factors = (min: number, max = min) => ({ replicationFactorMin: min, replicationFactorMax: max })

describe('pin update', () => {
  it('copies all options of the old pin except name and expiry, and keeps the old pin', async () => {
    world = await World.start(3)
    const { cluster, state } = world.first
    const old = await cluster.pin(pinOf(a, { ...factors(2), name: 'A', metadata: { k: 'v' } }))
    const updated = await cluster.pin(pinOf(b, { pinUpdate: a, name: 'B', metadata: { other: 'x' } }))
    expect(updated).toMatchObject({
      cid: b,
      name: 'B',
      pinUpdate: a,
      allocations: old.allocations,
      metadata: { k: 'v' },
    })
    expect(state.pins.has(a)).toBe(true)
  })

  it('replaces a peer of the old pin that is down', async () => {
    world = await World.start(3)
    const { cluster } = world.first
    await cluster.pin(pinOf(a, { ...factors(2), userAllocations: [PEERS[0], PEERS[2]] }))
    await world.clock.advance(5_000)
    world.crash(2)
    expect((await cluster.pin(pinOf(b, { pinUpdate: a }))).allocations).toEqual([PEERS[0], PEERS[1]])
  })

  it('does not reduce the depth, expiry or replication of an existing pin of the new CID', async () => {
    world = await World.start(4)
    const { cluster, state } = world.first
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    await cluster.pin(pinOf(a, { ...factors(1), mode: 'direct', expireAt: soon, name: 'A' }))
    const before = await cluster.pin(pinOf(b, factors(2, 3)))
    await cluster.pin(pinOf(b, { pinUpdate: a }))
    expect(state.pins.get(b)).toMatchObject({ name: 'A', maxDepth: -1, mode: 'recursive', ...factors(2, 3) })
    expect(state.pins.get(b)).toMatchObject({ allocations: before.allocations, expireAt: undefined })
    await settle()
    for (const peer of before.allocations)
      expect(world.peers.get(peer)?.ipfs.pinned.get(b)).toBe(IpfsPinStatus.recursive)
  })

  it('raises an existing pin of the new CID to the higher values of the old pin', async () => {
    world = await World.start(4)
    const { cluster } = world.first
    const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
    const old = await cluster.pin(pinOf(a, factors(3)))
    const { allocations } = await cluster.pin(pinOf(b, { ...factors(1), mode: 'direct', expireAt: soon }))
    const updated = await cluster.pin(pinOf(b, { pinUpdate: a }))
    expect(updated).toMatchObject({ maxDepth: -1, expireAt: undefined, ...factors(3) })
    expect(updated.allocations).toHaveLength(3)
    expect(updated.allocations[0]).toBe(allocations[0])
    expect(old.allocations).toEqual(expect.arrayContaining(updated.allocations.slice(1)))
    expect((await cluster.pin(pinOf(a, { pinUpdate: b }))).allocations).toEqual(old.allocations)
  })

  it('rejects an update that would already be expired, or whose CID is pinned with another type', async () => {
    world = await World.start(1)
    const { cluster, state } = world.first
    await cluster.pin(pinOf(a, { expireAt: BigInt(world.clock.now() + 1_000) * 1_000_000n }))
    await world.clock.advance(2_000)
    await expect(cluster.pin(pinOf(b, { pinUpdate: a }))).rejects.toThrow('pin.ExpireAt set before current time')
    await cluster.pin(pinOf(a))
    await cluster.pin({ ...pinOf(b), type: PinType.meta, reference: a })
    await expect(cluster.pin(pinOf(b, { pinUpdate: a }))).rejects.toThrow('with different tracking method')
    expect(state.pins.get(b)?.type).toBe(PinType.meta)
  })

  it('requires a data pin as its source', async () => {
    world = await World.start(1)
    const { cluster } = world.first
    await expect(cluster.pin(pinOf(b, { pinUpdate: a }))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
    await cluster.pin({ ...pinOf(a), type: PinType.meta, reference: b })
    await expect(cluster.pin(pinOf(b, { pinUpdate: a }))).rejects.toThrow('this pin type cannot be updated')
  })
})

import { pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { World } from '../support/world.ts'

const [a, data] = [cidOf('a'), Buffer.from('a')]

describe('without `readBack`', () => {
  it('a node that stores no blocks keeps its pins through a check', async () => {
    const world = await World.start(2)
    onTestFinished(() => world.stop())
    const { ipfs, cluster } = world.first
    Object.assign(ipfs, { readBack: undefined })
    await world.run(cluster.pin(pinOf(a)))
    await world.clock.advance(5_000)
    await world.run(cluster.peerCheck(world.peer(1).id))
    await world.clock.advance(120_000)
    const { peerMap } = await world.run(cluster.status(a))
    expect(peerMap.get(world.first.id)).toMatchObject({ status: TrackerStatus.pinned })
    const { stop } = await world.run(cluster.peerCheck(world.peer(1).id))
    expect(stop.pins.count).toBe(1)
  })

  it.each([true, false])('another peer may stop only if the blocks can be read (%s)', async (isSafe) => {
    const world = await World.start(2)
    onTestFinished(() => world.stop())
    const { ipfs, cluster } = world.first
    Object.assign(ipfs, { readBack: undefined })
    ipfs.blocks.set(a, data)
    await world.run(cluster.pin(pinOf(a)))
    await world.clock.advance(5_000)
    if (!isSafe) ipfs.lost.add(a)
    const { stop } = await world.run(cluster.peerCheck(world.peer(1).id))
    expect(stop.pins.count).toBe(isSafe ? 0 : 1)
  })
})

describe('a node that lists pending pins', () => {
  it('confirms a handover only once the pin is stored, although its blocks can be read', async () => {
    const world = await World.start(2)
    onTestFinished(() => world.stop())
    const nodes = [world.first.ipfs, world.peer(1).ipfs]
    const holders = () => nodes.filter(({ pinned }) => pinned.has(a)).length
    const expectStored = vi.fn().mockRejectedValue(new Error('pending'))
    for (const ipfs of nodes) Object.assign(ipfs, { expectStored })
    for (const factor of [2, 1]) {
      await world.run(world.first.cluster.pin(pinOf(a, { replicationFactorMin: factor, replicationFactorMax: factor })))
      await world.clock.advance(30_000)
    }
    expect(holders()).toBe(2)
    expectStored.mockResolvedValue(undefined)
    await world.clock.advance(300_000)
    expect(holders()).toBe(1)
  })
})

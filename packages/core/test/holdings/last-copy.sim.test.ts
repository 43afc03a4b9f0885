import { cidOf } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { a, drain, first, MINUTE, pin, removalToOneCopy, second, slowReads, start, world } from './support.ts'

describe('a replica that takes long to read', () => {
  it.each([
    ['on all peers', () => pin(a)],
    ['on some peers', () => pin(a, 1, first, second)],
  ])('is read once for a pin %s, and the drain says so', async (_, pinned) => {
    await start(2)
    await pinned()
    const begun = slowReads(world.first, 20 * MINUTE)
    const progress = (await world.run(drain(second), 22 * MINUTE)).flat()
    expect(begun).toEqual([a])
    expect(progress).toContainEqual(expect.objectContaining({ pending: 1, reading: 1 }))
  })

  it('shares the disk with only a few other reads, and none is repeated', async () => {
    await start(2)
    const cids = Array.from({ length: 20 }, (_, i) => cidOf(`pin ${i}`))
    for (const cid of cids) await pin(cid)
    const begun = slowReads(world.first, 9 * MINUTE)
    const removing = removalToOneCopy(second)
    await world.clock.advance(MINUTE)
    expect(begun).toHaveLength(8)
    await world.run(removing, 30 * MINUTE)
    expect(begun.toSorted()).toEqual(cids.toSorted())
  })
})

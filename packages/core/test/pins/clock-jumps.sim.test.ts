import { pinOf } from '@cluster/interface'
import { expect, it, onTestFinished } from 'vitest'
import { cidOf } from '../support/cids.ts'
import { World } from '../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]

it.each([1, 3])('no pin expires early when the clocks of %i peers jump forward temporarily', async (count) => {
  const world = await World.start(count)
  onTestFinished(() => world.stop())
  const { cluster, state, logger } = world.first
  const at = (ms: number) => ({ expireAt: BigInt(world.clock.now() + ms) * 1_000_000n })
  await cluster.pin(pinOf(a, at(30 * 86_400_000)))
  await cluster.pin(pinOf(b, at(600_000)))
  world.setAheadMs = 365 * 86_400_000
  await world.clock.advance(1_200_000)
  expect([...state.pins.keys()]).toEqual([a])
  expect(logger.lines).toContainEqual(expect.objectContaining({ fields: { aheadMs: world.setAheadMs } }))
  world.setAheadMs = 0
  await world.clock.advance(7_200_000)
  expect([...state.pins.keys()]).toEqual([a])
  world.setAheadMs = 365 * 86_400_000
  await world.clock.advance(4_200_000)
  expect(state.count).toBe(0)
})

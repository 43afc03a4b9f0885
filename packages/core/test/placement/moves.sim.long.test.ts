import { expect, it } from 'vitest'
import { allocatedTo, drain, first, second, start, store, world } from './moving.ts'

it('the window of a target does not slow down many small pins', async () => {
  await start(2)
  await store(2_200, 1_000, [second])
  drain(second)
  await world.clock.advance(6_000)
  expect(allocatedTo(first)).toHaveLength(2_200)
})

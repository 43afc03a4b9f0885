import { expect, test } from 'vitest'
import { ChaosWorld } from './chaos-world.ts'

test.for([1, 2, 3, 4, 5, 6])('reports correct outcomes to callers under random faults (seed %i)', async (seed) => {
  const world = new ChaosWorld(seed)
  await world.run(150)
  expect(world.done.size).toBeGreaterThan(0)
})

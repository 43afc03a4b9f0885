import { expect, test } from 'vitest'
import { ChaosWorld } from './chaos-world.ts'

test('reports correct outcomes to callers over many seeds', async () => {
  let acknowledged = 0
  for (let seed = 1_000; seed < 1_500; seed++) {
    const world = new ChaosWorld(seed)
    await world.run(200).catch((err: unknown) => {
      throw new Error(`seed ${seed}`, { cause: err })
    })
    acknowledged += world.done.size
  }
  expect(acknowledged).toBeGreaterThan(5_000)
})

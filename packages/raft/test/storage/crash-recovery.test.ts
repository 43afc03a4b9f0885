import { expect, test } from 'vitest'
import { runStorageWorld } from './storage-world.ts'

test.for([
  ['power cuts', 'power cut', 0.02],
  ['a full disk', 'ENOSPC', 0.02],
  ['a failing disk', 'EIO', 0.02],
  ['repeated power failures', 'power cut', 0.1],
] as const)('loses no acknowledged write with %s', async ([, fault, probability]) => {
  let crashes = 0
  for (let seed = 1; seed <= 10; seed++) {
    const world = await runStorageWorld(seed, {
      steps: 60,
      fault: (random) => (random.chance(probability) ? fault : undefined),
    })
    crashes += world.crashes
  }
  expect(crashes).toBeGreaterThan(10)
})

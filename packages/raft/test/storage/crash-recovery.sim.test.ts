import { expect, test } from 'vitest'
import { runStorageWorld } from './storage-world.ts'

test('loses no acknowledged write over thousands of power failures and disk errors', async () => {
  let crashes = 0
  for (let seed = 1_000; seed < 1_600; seed++) {
    const world = await runStorageWorld(seed, {
      steps: 100,
      fault: (random) => (random.chance(0.03) ? random.pick(['power cut', 'ENOSPC', 'EIO'] as const) : undefined),
    })
    crashes += world.crashes
  }
  expect(crashes).toBeGreaterThan(5_000)
})

test.for(['datasync', 'syncFolder'] as const)('detects a disk that only pretends to %s', async (lie) => {
  const failures = []
  for (let seed = 1; seed <= 40; seed++) {
    const world = runStorageWorld(seed, {
      steps: 80,
      lie,
      fault: (random) => (random.chance(0.03) ? 'power cut' : undefined),
    })
    failures.push(
      await world.then(
        () => false,
        () => true,
      ),
    )
  }
  expect(failures.filter(Boolean).length).toBeGreaterThan(10)
})

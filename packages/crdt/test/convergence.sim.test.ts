import { expect, test } from 'vitest'
import { simulate } from './simulation.ts'

test('replicas converge after partitions, crashes and lost messages, and keep every acknowledged write', async () => {
  let acknowledged = 0
  for (let seed = 1; seed <= 60; seed++)
    acknowledged += await simulate(seed, 120).catch((cause: unknown) => {
      throw new Error(`seed ${seed}`, { cause })
    })
  expect(acknowledged).toBeGreaterThan(1_500)
})

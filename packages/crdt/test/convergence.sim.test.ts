import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { simulate } from './simulation.ts'

/** The value of `TEST_SEED`. */
const { seed: first = 1 } = fc.readConfigureGlobal()

test('replicas converge after partitions, crashes and lost messages, and keep every acknowledged write', async () => {
  let acknowledged = 0
  for (let seed = first; seed < first + 60; seed++)
    acknowledged += await simulate(seed, 120).catch((cause: unknown) => {
      throw new Error(`seed ${seed}`, { cause })
    })
  expect(acknowledged).toBeGreaterThan(1_500)
})

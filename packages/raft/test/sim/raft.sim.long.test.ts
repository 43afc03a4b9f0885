import { expect, inject, test } from 'vitest'
import { range, report, runSeeds } from './run-seeds.ts'

const steps = 5000
/** Small batches, since Vitest times out a worker that is unresponsive for a minute. */
const batchSeeds = 50
const batches = range(0, 30).map((n) => inject('seed') + n * batchSeeds)

test.each(batches)(`Raft stays safe and makes progress after healing, with ${batchSeeds} seeds from %i`, (from) => {
  const { failures, totals } = runSeeds(range(from, batchSeeds), steps)
  expect(report(failures, steps)).toEqual([])
  expect(totals.acknowledged).toBeGreaterThan(0)
})

import { expect, test } from 'vitest'
import { coreWith, plantedBugs } from './planted-bugs.ts'
import { range } from './run-seeds.ts'
import { World } from './world.ts'

/**
 * The number of seeds that the regular simulation test runs. Each planted bug must be exposed by one of those seeds.
 */
const seedsMax = 500

test.each(plantedBugs)('detects the planted bug: $name', async (bug) => {
  const broken = await coreWith(bug)
  const isNoticed = (seed: number) => {
    try {
      new World({ seed, steps: 5000, ...broken }).run()
      return false
    } catch (error) {
      // A `Violation` or `RaftInvariantError` means that the planted bug was detected. Any other error is a bug in the
      // test.
      if (error instanceof Error && ['Violation', 'RaftInvariantError'].includes(error.name)) return true
      throw error
    }
  }
  // Try the seed recorded with the bug first. Searching all seeds is slow, and is only needed after the
  // simulation changes.
  expect(bug.seed).toBeLessThanOrEqual(seedsMax)
  expect(isNoticed(bug.seed) || range(1, seedsMax).some(isNoticed)).toBe(true)
})

import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { coreWith, plantedBugs } from './planted-bugs.ts'
import { addTallies, range, report, runSeeds } from './run-seeds.ts'
import type { Counted } from './tally.ts'
import { World } from './world.ts'

const steps = 5000
/** Each planted bug must be exposed by one of the seeds up to this one. */
const seedsMax = 500

/** Minimum event counts, since a simulation in which nothing happens proves nothing. */
const floors: readonly (readonly [Counted, number])[] = [
  ['acknowledged', 100_000],
  ['reads', 37_000],
  ['configurations', 7_500],
  ['snapshots', 1_750],
  ['replacements', 7],
  ['spreadings', 2],
  ['resignations', 15],
  ['crashes', 4_250],
  ['lostDisks', 150],
  ['oldDisks', 50],
  ['hungDisks', 275],
  ['tornSnapshots', 12],
  ['removals', 1_400],
  ['takenBack', 310],
  ['returns', 350],
  ['moves', 40],
  ['foreignMessages', 2_250],
  ['staleMessages', 475],
]

test('without a planted bug, the same seeds find no violation, and cause every kind of event', async () => {
  let tally = runSeeds([], steps)
  for (let from = 1; from <= seedsMax; from += 100) {
    tally = addTallies(tally, runSeeds(range(from, 100), steps))
    // Yield, since Vitest times out a worker that is unresponsive for a minute.
    await setImmediate()
  }
  const { failures, totals } = tally
  expect(report(failures, steps)).toEqual([])
  for (const [counted, least] of floors) expect(totals[counted], counted).toBeGreaterThan(least)
}, 600_000)

test.each(plantedBugs)('detects the planted bug: $name', async (bug) => {
  const broken = await coreWith(bug)
  const isNoticed = (seed: number) => {
    try {
      new World({ seed, steps, ...broken }).run()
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

import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { addTallies, range, report, runSeeds } from './run-seeds.ts'
import type { Counted } from './tally.ts'

const steps = 5000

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

test('Raft stays safe in 500 simulations, and makes progress after healing', async () => {
  let tally = runSeeds([], steps)
  for (let from = 1; from <= 500; from += 100) {
    tally = addTallies(tally, runSeeds(range(from, 100), steps))
    // Yield, since Vitest times out a worker that is unresponsive for a minute.
    await setImmediate()
  }
  const { failures, totals } = tally
  expect(report(failures, steps)).toEqual([])
  for (const [counted, least] of floors) expect(totals[counted], counted).toBeGreaterThan(least)
}, 600_000)

import { readFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { addTallies, range, replayCommand, runSeeds } from './run-seeds.ts'
import type { Counted } from './tally.ts'
import { World } from './world.ts'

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

function report(failures: ReturnType<typeof runSeeds>['failures'], ofSteps: number): string[] {
  return failures.map(({ seed, text }) => `seed ${seed}: ${text}\n  replay: ${replayCommand(seed, ofSteps)}`)
}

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

test('regression seeds still pass', () => {
  const lines = readFileSync(new URL('./seeds.txt', import.meta.url), 'utf8').split('\n')
  const found = lines.flatMap((line) => {
    const [, seed, ofSteps] = /^(\d+) (\d+)/.exec(line) ?? []
    return seed === undefined ? [] : [{ seed: Number(seed), ofSteps: Number(ofSteps) }]
  })
  expect(found.length).toBeGreaterThan(0)
  for (const { seed, ofSteps } of found) expect(report(runSeeds([seed], ofSteps).failures, ofSteps)).toEqual([])
})

test('the simulation is deterministic for a given seed', () => {
  for (const seed of [3, 14, 15, 44]) {
    const lines: string[][] = [[], []]
    const [first, second] = lines.map((into) => new World({ seed, steps, onLine: (line) => into.push(line) }).run())
    expect(second).toEqual(first)
    expect(lines[1]).toEqual(lines[0])
  }
})

import { expect, test } from 'vitest'
import { RollbackWorld } from './rollback-world.ts'
import { range } from './run-seeds.ts'

const SEEDS = range(1, 1_000)
/** Wider than the default, with which one of so many worlds could draw the same term twice. */
const TERM_SPREAD = 2 ** 24

function simulate(termSpread: number) {
  const tally = { failures: [] as string[], stopped: 0, wentOn: 0 }
  for (const seed of SEEDS) {
    try {
      const { stopped, hasGoneOn } = new RollbackWorld(seed, termSpread).run()
      tally.stopped += stopped
      tally.wentOn += Number(hasGoneOn)
    } catch (error) {
      tally.failures.push(`seed ${seed}: ${error}`)
    }
  }
  return tally
}

test('after all disks were rolled back to different times, no two histories go on in one group', () => {
  const { failures, stopped, wentOn } = simulate(TERM_SPREAD)
  expect(failures).toEqual([])
  expect(stopped).toBeGreaterThan(100)
  expect(wentOn).toBeGreaterThan(500)
})

test('they do if elections after a start skip no terms', () => {
  const mixed = simulate(1).failures.filter((text) => text.includes('a group has one history'))
  expect(mixed.length).toBeGreaterThan(20)
})

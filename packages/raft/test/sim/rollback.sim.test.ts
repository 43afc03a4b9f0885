import { expect, test } from 'vitest'
import { RollbackWorld } from './rollback-world.ts'
import { range } from './run-seeds.ts'

const SEEDS = range(1, 1_000)
/**
 * The first election after a restart skips a random number of terms, up to this exclusive bound. The default bound is
 * too low here: across so many simulations, two elections could pick the same term by chance.
 */
const TERM_SPREAD = 2 ** 24

function simulate(termSpread: number) {
  const tally = { failures: [] as string[], stopped: 0, wentOn: 0 }
  for (const seed of SEEDS) {
    try {
      const { stopped, hasProgressed } = new RollbackWorld(seed, termSpread).run()
      tally.stopped += stopped
      tally.wentOn += Number(hasProgressed)
    } catch (error) {
      tally.failures.push(`seed ${seed}: ${error}`)
    }
  }
  return tally
}

test('diverged logs never continue in one group after all disks are rolled back to different times', () => {
  const { failures, stopped, wentOn } = simulate(TERM_SPREAD)
  expect(failures).toEqual([])
  expect(stopped).toBeGreaterThan(100)
  expect(wentOn).toBeGreaterThan(500)
})

test('diverged logs go undetected without term skipping', () => {
  const mixed = simulate(1).failures.filter((text) => text.includes('logs in a group never diverge'))
  expect(mixed.length).toBeGreaterThan(20)
})

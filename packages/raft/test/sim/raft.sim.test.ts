import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { range, report, runSeeds } from './run-seeds.ts'
import { World } from './world.ts'

const steps = 5000

test('Raft stays safe in 50 simulations, and makes progress after healing', () => {
  const { failures, totals } = runSeeds(range(1, 50), steps)
  expect(report(failures, steps)).toEqual([])
  expect(totals.acknowledged).toBeGreaterThan(5_000)
})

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

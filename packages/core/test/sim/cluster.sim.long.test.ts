import { describe, it } from 'vitest'
import { COUNTERS } from './counters.ts'
import { MUTANTS } from './mutants.ts'
import { REGRESSION_SEEDS, simulate } from './simulate.ts'

const SEEDS = 10

// The first test takes two minutes of CPU, and shares the machine with the others. The timeout only catches hangs.
describe.concurrent('a simulated cluster', { timeout: 1_500_000 }, () => {
  it('upholds every invariant under every kind of command and fault', async ({ expect, signal }) => {
    const ofMutants = Object.values(MUTANTS).flatMap(({ seed }) => (seed > SEEDS ? [seed] : []))
    const output = await simulate([...new Set([...REGRESSION_SEEDS, ...ofMutants]), '--seeds', SEEDS], signal)
    const lines = output.trimEnd().split('\n')
    const counts = new URLSearchParams(lines.pop()?.replaceAll(' ', '&'))
    expect(lines).toEqual([])
    expect(COUNTERS.filter((counter) => !(Number(counts.get(counter)) > 0))).toEqual([])
  })

  it('is deterministic for a seed, regardless of earlier runs', async ({ expect, signal }) => {
    const output = await simulate(['--trace', 3, 7, 8, 3, 7, 8], signal)
    const [first, other, uploads, ...again] = output.replace(/^add=.*\n/m, '').split(/^(?= +0\.000 peer0 has)/m)
    expect(first).toContain('the cluster has converged')
    expect(again).toEqual([first, other, uploads])
    expect(other).not.toBe(first)
  })
})

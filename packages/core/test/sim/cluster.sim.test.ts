import { it } from 'vitest'
import { REGRESSION_SEEDS, simulate } from './simulate.ts'

// This takes over a minute of CPU, and shares the machine with other tests. The timeout only catches hangs.
const timeout = 1_500_000

it('a simulated cluster upholds every invariant for the regression seeds', { timeout }, async ({ expect, signal }) => {
  const output = await simulate(REGRESSION_SEEDS, signal)
  // Violations come before the line with the counters.
  expect(output.trimEnd().split('\n')).toEqual([expect.stringMatching(/^add=[1-9]/)])
})

import { describe, inject, it } from 'vitest'
import { simulate } from './simulate.ts'

const FROM = inject('seed')
/** Any twenty consecutive seeds include each kind of run. */
const SEEDS = 20
const HALF = SEEDS / 2

// The tests share the machine with others. The timeout only catches hangs.
describe.concurrent('a simulated cluster', { timeout: 1_500_000 }, () => {
  it.for([FROM, FROM + HALF])(
    `upholds every invariant with ${HALF} seeds from %i`,
    async (from, { expect, signal }) => {
      const output = await simulate(['--from', from, '--seeds', HALF], signal)
      // Violations come before the line with the counters.
      expect(output.trimEnd().split('\n')).toEqual([expect.stringMatching(/^add=[1-9]/)])
    },
  )

  it('is deterministic for a seed, regardless of earlier runs', async ({ expect, signal }) => {
    const output = await simulate(['--trace', 3, 7, 8, 3, 7, 8], signal)
    const [first, other, uploads, ...again] = output.replace(/^add=.*\n/m, '').split(/^(?= +0\.000 peer0 has)/m)
    expect(first).toContain('the cluster has converged')
    expect(again).toEqual([first, other, uploads])
    expect(other).not.toBe(first)
  })
})

import { describe, it } from 'vitest'
import { COUNTERS } from './counters.ts'
import { MUTANTS } from './mutants.ts'
import { hasAccounts, hasClients, hasUploads } from './seeds.ts'
import { REGRESSION_SEEDS, simulate } from './simulate.ts'

/** The number of seeds to try if the seed recorded for an injected bug (a mutant) no longer triggers that bug. */
const SEARCHED_SEEDS = 300
const FIRST_SEEDS = 10

// The tests run one at a time, to leave a core to the real peers of other files. The timeout only catches hangs.
describe('the simulation of a cluster', { timeout: 1_500_000 }, () => {
  it('finds no violation without a mutant, and exercises every command, fault and check', async ({
    expect,
    signal,
  }) => {
    const recorded = new Set([...REGRESSION_SEEDS, ...Object.values(MUTANTS).map(({ seed }) => seed)])
    const others = [...recorded].filter((seed) => seed < 1 || seed > FIRST_SEEDS)
    const lines = (await simulate([...others, '--seeds', FIRST_SEEDS], signal)).trimEnd().split('\n')
    const counts = new URLSearchParams(lines.pop()?.replaceAll(' ', '&'))
    expect(lines).toEqual([])
    expect(COUNTERS.filter((counter) => !(Number(counts.get(counter)) > 0))).toEqual([])
  })

  it.for(Object.entries(MUTANTS).map(([name, mutant]) => ({ name, ...mutant })))(
    'catches the mutant: $bug',
    async ({ name, seed, violates }, { expect, signal }) => {
      const kinds = { '--accounts': hasAccounts, '--uploads': hasUploads, '--clients': hasClients }
      const only = Object.entries(kinds).flatMap(([flag, isOfKind]) => (isOfKind(seed) ? flag : []))
      const output = await simulate(['--mutant', name, seed, '--seeds', SEARCHED_SEEDS, ...only], signal)
      expect(output).toMatch(new RegExp(`violates (${violates.join('|')}) at`))
    },
  )
})

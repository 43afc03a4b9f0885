import { describe, it } from 'vitest'
import { MUTANTS } from './mutants.ts'
import { hasAccounts, hasUploads } from './seeds.ts'
import { simulate } from './simulate.ts'

/** The number of seeds to try if the seed recorded for an injected bug (a mutant) no longer triggers that bug. */
const SEARCHED_SEEDS = 300

describe.concurrent('the simulation of a cluster', { timeout: 600_000 }, () => {
  it.for(Object.entries(MUTANTS).map(([name, mutant]) => ({ name, ...mutant })))(
    'catches the mutant: $bug',
    async ({ name, seed, violates }, { expect, signal }) => {
      const only = hasAccounts(seed) ? ['--accounts'] : hasUploads(seed) ? ['--uploads'] : []
      const output = await simulate(['--mutant', name, seed, '--seeds', SEARCHED_SEEDS, ...only], signal)
      expect(output).toMatch(new RegExp(`violates (${violates.join('|')}) at`))
    },
  )
})

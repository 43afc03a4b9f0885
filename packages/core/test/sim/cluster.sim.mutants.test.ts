import { describe, it } from 'vitest'
import { MUTANTS } from './mutants.ts'
import { hasAccounts, hasClients, hasUploads } from './seeds.ts'
import { simulate } from './simulate.ts'

/** The number of seeds to try if the seed recorded for an injected bug (a mutant) no longer triggers that bug. */
const SEARCHED_SEEDS = 300

describe.concurrent('the simulation of a cluster', { timeout: 600_000 }, () => {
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

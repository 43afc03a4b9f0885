import { expect, it } from 'vitest'
import { MUTANTS, patchedSources } from './mutants.ts'

it.for(Object.entries(MUTANTS))('the mutant %s applies to the current source', ([name, mutant]) => {
  expect(patchedSources(name, mutant).size).toBeGreaterThan(0)
})

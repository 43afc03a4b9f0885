import { patchedSources } from '@cluster/core/harness/mutants'
import { expect, it } from 'vitest'
import { MONTH_MUTANTS } from '../month/mutants.ts'

it.for(Object.entries(MONTH_MUTANTS))("the month's mutant %s applies to the current source", ([name, mutant]) => {
  expect(patchedSources(name, mutant).size).toBeGreaterThan(0)
})

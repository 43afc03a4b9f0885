import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { MUTANTS } from '@cluster/core/harness/mutants'
import { describe, expect, it } from 'vitest'
import { REPOSITORY_FILES } from '../repository.ts'

/** Checks the last column of docs/internals/README.md. `tidy.test.ts` checks the modules beside it. */

const read = (file: string): string => readFileSync(join(import.meta.dirname, '../..', file), 'utf8')

const QUOTED = /^`([^`]+)` "(.+)"$/
const SIMULATED = /^invariant `(\w+)`, mutants? `(.+)`$/
/** The title of a test or a suite, or the name of a planted bug. */
const TITLE = /(?:(?:\b(?:it|test|describe)|\))\(\s*|\bname: )(['"`])(.+?)\1,/g

function unknownTitles(name: string, quotes: readonly string[]): string[] {
  const [file, ...others] = REPOSITORY_FILES.filter((path) => `/${path}`.endsWith(`/${name}`))
  if (file === undefined || others.length > 0) return [`${name} must name exactly one file`]
  const titles = [...read(file).matchAll(TITLE)].map(([, , title = '']) => title)
  return quotes
    .filter((quote) => !titles.some((title) => title.includes(quote)))
    .map((quote) => `${name} has no test "${quote}"`)
}

const unknownMutants = (invariant: string, names: readonly string[]): string[] =>
  names
    .filter((name) => !MUTANTS[name]?.violates.some((violated) => violated === invariant))
    .map((name) => `no mutant ${name} violates ${invariant}`)

function faultsOf(citation: string): string[] {
  const [, file, quotes = ''] = QUOTED.exec(citation) ?? []
  if (file !== undefined) return unknownTitles(file, quotes.split('", "'))
  const [, invariant, mutants = ''] = SIMULATED.exec(citation) ?? []
  if (invariant !== undefined) return unknownMutants(invariant, mutants.split('`, `'))
  return [`${citation} names neither a test nor a mutant`]
}

describe('the page of invariants', () => {
  it('cites a test or a mutant that exists for each of them', () => {
    const rows = [...read('docs/internals/README.md').matchAll(/^\| (?!Invariant |---).+ \| .+ \| (.+) \|$/gm)]
    expect(rows).not.toEqual([])
    expect(rows.flatMap(([, tests = '']) => tests.split('; ')).flatMap(faultsOf)).toEqual([])
  })

  it.each([
    ['`tidy.test.ts` "form no cycle", "form a ring"', 'tidy.test.ts has no test "form a ring"'],
    ['`restore.test.ts` "restore"', 'restore.test.ts must name exactly one file'],
    ['invariant `drain`, mutants `repeated-drain`, `slow-drain`', 'no mutant slow-drain violates drain'],
    ['invariant `gc`, mutant `repeated-drain`', 'no mutant repeated-drain violates gc'],
    ['`tidy.test.ts`', '`tidy.test.ts` names neither a test nor a mutant'],
  ])('would be reported for %s', (citation, fault) => {
    expect(faultsOf(citation)).toEqual([fault])
  })
})

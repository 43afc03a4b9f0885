import { monthMutantsSuite } from './month-mutants.suite.ts'

await monthMutantsSuite([
  { mutant: 'malformed-root', why: /day \d: malformed root: disk.img/ },
  { mutant: 'serves-any-account', why: /day \d: privacy leak: another account has read/ },
  { mutant: 'collects-leaves', why: /is not whole on|lost blocks/ },
])

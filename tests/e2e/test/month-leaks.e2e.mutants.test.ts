import { monthMutantsSuite } from './month-mutants.suite.ts'

// This mutant needs the whole month. In a file of its own, it runs beside the others.
await monthMutantsSuite([{ mutant: 'leaks', why: /the end: memory leak.*disk leak/s }])

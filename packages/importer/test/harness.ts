/** What the tests of other packages take from this one. It is neither built nor published. */
export { parseChunker } from '../src/chunkers.ts'
export { file, pieces, upload } from './uploads.ts'
export { importZeros } from './zeros.ts'

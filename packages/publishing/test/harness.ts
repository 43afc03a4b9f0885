/** What the tests of other packages take from this one. It is neither built nor published. */
export { BlockIndex } from '../src/blocks/block-index.ts'
export { isBackupChunk } from '../src/check/backups.ts'

/** What the tests of other packages take from this one. It is neither built nor published. */
export { recordOf } from '../src/records.ts'
export { account, begin, bucket, createBucket, erase, putObject, putPart } from './entries.ts'

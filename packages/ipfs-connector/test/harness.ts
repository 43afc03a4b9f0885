/** What the tests of other packages take from this one. It is neither built nor published. */
export { type Extent, listRecords } from '../src/embedded/store/pack-format.ts'

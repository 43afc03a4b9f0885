/** What the tests of other packages take from this one. It is neither built nor published. */
export { type CrdtAdapters, CrdtProvider, type CrdtSession } from '../src/provider.ts'

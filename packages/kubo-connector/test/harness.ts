/** What the tests of other packages take from this one. It is neither built nor published. */
export { carOf } from '../src/hold.ts'

/** What the tests of other packages take from this one. It is neither built nor published. */
export { conditionsOf } from '../src/conditions.ts'

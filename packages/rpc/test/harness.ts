/** What the tests of other packages take from this one. It is neither built nor published. */
export { failureOf, remoteError } from '../src/remote-error.ts'

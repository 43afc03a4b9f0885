/** What the tests of other packages take from this one. It is neither built nor published. */
export { default as golden } from './golden/crdt.json' with { type: 'json' }

/** The bytes: how a peer stores, protects, reads and checks blocks. */

export { ReplicaChecker } from './check/checker.ts'
export { type ScrubStore, scrubFile } from './check/record.ts'
export { BlockReader } from './read/reader.ts'
export { BlockStore } from './store/store.ts'

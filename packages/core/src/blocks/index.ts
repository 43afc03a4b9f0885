/** The bytes: how a peer stores, protects, reads and checks blocks. */

export { BlockReader } from './read/reader.ts'

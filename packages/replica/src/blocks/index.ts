/** The bytes: how a peer sends, stores, protects, reads and checks blocks. */

export { ReplicaChecker } from './check/checker.ts'
export { BlockReader, type Pulling } from './read/reader.ts'
export type { Receipt, Vacancies } from './send/destination-set.ts'
export { BlockSender } from './send/sender.ts'
export type { Transfer } from './send/transfer.ts'
export { BlockStore } from './store/store.ts'
export { VerifiedBlocks, type VerifiedStore } from './verified.ts'
export { verifiedFile } from './verified-file.ts'

import type { Clock } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { hasKnownHash, isDataOf } from './hashes.ts'

export interface CidBlock {
  readonly cid: CID
  readonly data: Uint8Array
}

/** `corrupt`: the node itself detected a hash mismatch. `unreadable`: the disk returned an I/O error. */
export type ReadFailure = 'missing' | 'corrupt' | 'unreadable'

/** The blocks that are still missing or corrupt after an attempt to replace them with intact copies. */
export interface ReplaceFailure {
  readonly cids: readonly CID[]
  readonly why: string
}

/** Block-level access to an IPFS node's storage. */
export interface BlockDisk {
  clock: Clock
  /** Reads a block from disk. The returned bytes may be corrupt, unless `hashesReads` is set. */
  read(cid: CID, signal: AbortSignal): Promise<Uint8Array | ReadFailure>
  readonly hashesReads?: boolean
  /** For a node that treats corrupt blocks as missing: whether it has found this one corrupt. */
  wasCorrupt?(cid: CID): boolean
  /** Whether a block is stored, has no links to follow and is not known to be corrupt. It is not read. */
  hasLeaf?(cid: CID, isLeaf: boolean): Promise<boolean>
  /** Replaces corrupt or missing blocks with intact ones. Each block is written atomically. */
  replace(blocks: readonly CidBlock[], signal: AbortSignal): Promise<ReplaceFailure | undefined>
  /** Makes the node fetch a missing block from the network and store it. */
  fetch(cid: CID, signal: AbortSignal): Promise<unknown>
  /**
   * Returns instructions that tell the operator how to delete a corrupt block. This method is omitted if the IPFS node
   * treats corrupt blocks as missing.
   */
  howToRemove?(cid: CID): string
}

export interface BlockFault {
  readonly cid: CID
  readonly isMissing: boolean
  readonly why: string
}

const FAILURE_MESSAGES: Readonly<Record<ReadFailure, string>> = {
  missing: 'is missing',
  corrupt: 'does not match its hash',
  unreadable: 'cannot be read (input/output error)',
}

/** Returns a block's bytes, or its fault. A block whose hash cannot be verified counts as intact. */
export async function inspect(
  disk: Pick<BlockDisk, 'read' | 'hashesReads' | 'wasCorrupt'>,
  cid: CID,
  signal: AbortSignal,
): Promise<Uint8Array | BlockFault> {
  const found = await disk.read(cid, signal)
  if (typeof found !== 'string' && (disk.hashesReads || isIntact(cid, found))) return found
  const failure = typeof found === 'string' ? found : 'corrupt'
  const what = failure === 'missing' && disk.wasCorrupt?.(cid) ? 'is corrupt' : FAILURE_MESSAGES[failure]
  return { cid, isMissing: failure === 'missing', why: `block ${cid} ${what}` }
}

/** Whether the data matches the CID's hash. Also returns true if the hash function is unknown and cannot be checked. */
export const isIntact = (cid: CID, data: Uint8Array): boolean => !hasKnownHash(cid) || isDataOf(cid, data)

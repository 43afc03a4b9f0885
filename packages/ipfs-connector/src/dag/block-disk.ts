import type { Clock } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { hasKnownHash, isDataOf } from './hashes.ts'

export interface CidBlock {
  readonly cid: CID
  readonly data: Uint8Array
}

/** `corrupt`: the node itself has found that the bytes do not match the hash. `unreadable`: the disk has failed. */
export type ReadFailure = 'missing' | 'corrupt' | 'unreadable'

/** Blocks that are still bad although intact copies were written. */
export interface Refusal {
  readonly cids: readonly CID[]
  readonly why: string
}

/** The blocks of an IPFS node. */
export interface BlockDisk {
  clock: Clock
  /** Reads a block from the disk. The bytes may be damaged. */
  read(cid: CID, signal: AbortSignal): Promise<Uint8Array | ReadFailure>
  /** Stores intact blocks in place of damaged or missing ones, each atomically. */
  replace(blocks: readonly CidBlock[], signal: AbortSignal): Promise<Refusal | undefined>
  /** Lets the node fetch a missing block from the network and store it. */
  fetch(cid: CID, signal: AbortSignal): Promise<unknown>
  /** Tells an operator how to remove a damaged block. Not implemented by nodes that treat such a block as missing. */
  howToRemove?(cid: CID): string
}

export interface BlockFault {
  readonly cid: CID
  readonly isMissing: boolean
  readonly why: string
}

const TEXTS: Readonly<Record<ReadFailure, string>> = {
  missing: 'is missing',
  corrupt: 'has other bytes than were stored',
  unreadable: 'cannot be read (input/output error)',
}

/** Returns the bytes of a block, or what is wrong with it. A block whose hash cannot be checked counts as intact. */
export async function inspect(
  disk: Pick<BlockDisk, 'read'>,
  cid: CID,
  signal: AbortSignal,
): Promise<Uint8Array | BlockFault> {
  const found = await disk.read(cid, signal)
  if (typeof found !== 'string' && isIntact(cid, found)) return found
  const failure = typeof found === 'string' ? found : 'corrupt'
  return { cid, isMissing: failure === 'missing', why: `block ${cid} ${TEXTS[failure]}` }
}

/** Also true if the hash cannot be checked. */
export const isIntact = (cid: CID, data: Uint8Array): boolean => !hasKnownHash(cid) || isDataOf(cid, data)

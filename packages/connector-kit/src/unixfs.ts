import type { PBNode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { salvage } from './malformed-unixfs.ts'

export interface UnixFsMessage {
  readonly unixFs: UnixFS
  /** What was decoded, which is always well-formed. */
  readonly message: Uint8Array
  /** Set if a release up to 1.3.0 has written the message malformed. A lost time is then missing. */
  readonly isSalvaged: boolean
  /** The positions of the links whose block sizes are lost, and so are 0. Only the linked blocks have them. */
  readonly lostSizes: readonly number[]
}

/** Decodes the UnixFS message of a node. Returns undefined for other data, which DAG-PB allows. */
export function unixFsOf({ Data, Links }: PBNode): UnixFsMessage | undefined {
  if (Data === undefined) return undefined
  const salvaged = salvage(Data, Links)
  try {
    const message = salvaged?.message ?? Data
    const unixFs = UnixFS.unmarshal(message)
    return { unixFs, message, isSalvaged: salvaged !== undefined, lostSizes: salvaged?.lostSizes ?? [] }
  } catch {
    return undefined
  }
}

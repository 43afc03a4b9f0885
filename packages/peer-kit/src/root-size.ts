import { decodePbNode } from '@cluster/connector-kit'
import type { CidText } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import * as raw from 'multiformats/codecs/raw'

export const isDagPb = (cid: CidText): boolean => parseCid(cid).code === dagPb.code

export const isRaw = (cid: CidText): boolean => parseCid(cid).code === raw.code

/** Returns undefined if the block is not valid dag-pb. IPFS reports an invalid block itself when it pins the CID. */
export function decodeDagPb(block: Uint8Array): dagPb.PBNode | undefined {
  try {
    return decodePbNode(block)
  } catch {
    return undefined
  }
}

/** Whether the root block alone determines the size of a pin with this depth. */
export function isSizedByRoot(cid: CidText, depth: number): boolean {
  const { code } = parseCid(cid)
  return depth === 0 || code === raw.code || (code === dagPb.code && depth < 0)
}

/**
 * The size of a pin according to its root block: the block plus the sizes that its links declare, as in `ipfs files
 * stat`. A block that is linked several times is counted each time. Undefined if the root does not determine the size.
 */
export function sizeFromRoot(cid: CidText, depth: number, block: Uint8Array): number | undefined {
  if (!isSizedByRoot(cid, depth)) return undefined
  if (depth === 0 || !isDagPb(cid)) return block.length
  const size = decodeDagPb(block)?.Links.reduce((sum, { Tsize }) => sum + (Tsize ?? Number.NaN), block.length)
  return Number.isSafeInteger(size) ? size : undefined
}

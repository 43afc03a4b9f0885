import { ClusterError } from '@cluster/interface'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import * as dagPb from '@ipld/dag-pb'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as json from 'multiformats/codecs/json'
import * as raw from 'multiformats/codecs/raw'

/** Whether blocks of this codec have no links, so that they need not be read to find links. */
export const isLeaf = (cid: CID): boolean => cid.code === raw.code || cid.code === json.code

const LINKING = new Set<number>([dagPb.code, dagCbor.code, dagJson.code])
/** Whether `linksOf` can read blocks of this codec. */
export const hasKnownCodec = (cid: CID): boolean => isLeaf(cid) || LINKING.has(cid.code)

/** The links in a block. Throws IPFS_FAILED for damaged blocks and unknown codecs. */
export const linksOf = (cid: CID, data: Uint8Array): CID[] => {
  if (isLeaf(cid)) return []
  try {
    if (cid.code === dagPb.code) return dagPb.decode(data).Links.map((link) => link.Hash)
    if (cid.code === dagCbor.code) return linksIn(dagCbor.decode(data))
    if (cid.code === dagJson.code) return linksIn(dagJson.decode(data))
  } catch (cause) {
    throw new ClusterError('IPFS_FAILED', { why: `block ${cid} cannot be decoded` }, { cause })
  }
  throw new ClusterError('IPFS_FAILED', {
    why: `block ${cid} has the unknown codec 0x${cid.code.toString(16)}: only direct pins are possible`,
  })
}

/** To find the links in so many bytes of a directory takes 3 ms. */
const PART_BYTES = 32 * 1024

/**
 * A large DAG-PB block in parts that `linksOf` can read one by one. Such a block is a row of fields, and each has a tag
 * of one byte and a length. Other blocks, and what cannot be split, are one part.
 */
export function* partsWithLinks(cid: CID, data: Uint8Array): Generator<Uint8Array> {
  let start = 0
  if (cid.code === dagPb.code) {
    for (let end = fieldEnd(data, 0); end < data.length; end = fieldEnd(data, end)) {
      if (end - start < PART_BYTES) continue
      yield data.subarray(start, end)
      start = end
    }
  }
  yield data.subarray(start)
}

function fieldEnd(data: Uint8Array, at: number): number {
  try {
    const [length, lengthBytes] = varint.decode(data, at + 1)
    return at + 1 + lengthBytes + length
  } catch {
    return data.length
  }
}

const linksIn = (value: unknown): CID[] => {
  const found: CID[] = []
  const waiting: unknown[] = [value]
  while (waiting.length > 0) {
    const next = waiting.pop()
    const cid = CID.asCID(next)
    // `asCID` also accepts other objects with the same fields as a CID. Their `bytes` are no Uint8Array.
    if (cid?.bytes instanceof Uint8Array) found.push(cid)
    else if (typeof next === 'object' && next !== null && !(next instanceof Uint8Array)) {
      for (const below of Object.values(next)) waiting.push(below)
    }
  }
  return found.reverse()
}

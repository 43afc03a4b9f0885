import { ClusterError } from '@cluster/interface'
import { checkedCid, isIdentity } from '@cluster/runtime/forms'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as json from 'multiformats/codecs/json'
import * as raw from 'multiformats/codecs/raw'
import { CBOR, cborDocument, DAG_JSON, type Document, decodePbNode, jsonDocument } from './codecs.ts'
import { GIT_RAW, gitLinks } from './git-links.ts'

const DAG_JOSE = 0x85

const LEAVES: ReadonlySet<number> = new Set([raw.code, json.code, CBOR])
/** Whether this codec cannot contain links, so a DAG walk can skip reading the block. */
export const isLeaf = (cid: CID): boolean => LEAVES.has(cid.code)

const READERS = new Map<number, (data: Uint8Array) => CID[]>([
  [dagPb.code, (data) => decodePbNode(data).Links.map((link) => link.Hash)],
  [dagCbor.code, (data) => linksIn(cborDocument(data))],
  [DAG_JSON, (data) => linksIn(jsonDocument(data))],
  [DAG_JOSE, joseLinks],
  [GIT_RAW, gitLinks],
])
/** Whether `linksOf` can read blocks of this codec. */
export const hasKnownCodec = (cid: CID): boolean => isLeaf(cid) || READERS.has(cid.code)

/**
 * An inline block contains all the inline blocks below it, so walking a chain of them takes quadratic time and memory.
 */
export const INLINE_DEPTH_MAX = 32
/** The level of each inline link that `linksOf` has found inside another inline block. The outermost has level 1. */
const inlineDepths = new WeakMap<CID, number>()

function limitNesting(parent: CID, links: readonly CID[]): void {
  const depth = (inlineDepths.get(parent) ?? 1) + 1
  for (const link of links.filter(isIdentity)) {
    if (depth > INLINE_DEPTH_MAX) {
      const why = `inline blocks are nested more than ${INLINE_DEPTH_MAX} levels deep: only direct pins are possible`
      throw new ClusterError('IPFS_REJECTED', { why })
    }
    inlineDepths.set(link, depth)
  }
}

/**
 * Returns the links in a block. Throws IPFS_REJECTED for corrupt blocks and unknown codecs, and when a walk that passes
 * on the returned CIDs reaches inline blocks that are nested more than 32 levels deep.
 */
export const linksOf = (cid: CID, data: Uint8Array): CID[] => {
  if (isLeaf(cid)) return []
  const read = READERS.get(cid.code)
  if (read === undefined) {
    throw new ClusterError('IPFS_REJECTED', {
      why: `block ${cid} has the unknown codec 0x${cid.code.toString(16)}: only direct pins are possible`,
    })
  }
  let links: CID[]
  try {
    links = read(data)
  } catch (cause) {
    throw new ClusterError('IPFS_REJECTED', { why: `block ${cid} cannot be decoded` }, { cause })
  }
  if (isIdentity(cid)) limitNesting(cid, links)
  return links
}

/**
 * Large directory blocks are decoded in slices of this size. Decoding one slice occupies the event loop for about 3 ms.
 */
const SLICE_BYTES = 32 * 1024

/**
 * Splits a large DAG-PB block into slices that `linksOf` can decode separately. A DAG-PB block is a sequence of fields,
 * each with a one-byte tag and a length. Any block that cannot be split is yielded whole.
 */
export function* splitForDecoding(cid: CID, data: Uint8Array): Generator<Uint8Array> {
  let start = 0
  if (cid.code === dagPb.code) {
    for (let end = fieldEnd(data, 0); end < data.length; end = fieldEnd(data, end)) {
      if (end - start < SLICE_BYTES) continue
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

/**
 * Returns the links in a DAG-JOSE block. DAG-JOSE is encoded as DAG-CBOR, but the payload of a signature is a CID
 * without the CBOR tag that marks a link.
 */
function joseLinks(data: Uint8Array): CID[] {
  const document = cborDocument(data)
  const [{ value }, links] = [document, linksIn(document)]
  if (typeof value !== 'object' || value === null || 'link' in value || !('payload' in value)) return links
  if (!(value.payload instanceof Uint8Array)) throw new TypeError('the payload is not bytes')
  return [checkedCid(CID.decode(value.payload)), ...links]
}

const linksIn = ({ value, linkOf }: Document): CID[] => {
  const found: CID[] = []
  const stack: unknown[] = [value]
  while (stack.length > 0) {
    const next = stack.pop()
    if (typeof next !== 'object' || next === null || next instanceof Uint8Array) continue
    const link = linkOf(next)
    if (link !== undefined) found.push(link)
    else for (const child of Object.values(next)) stack.push(child)
  }
  return found.reverse()
}

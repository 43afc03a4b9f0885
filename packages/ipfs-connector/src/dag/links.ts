import { ClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as json from 'multiformats/codecs/json'
import * as raw from 'multiformats/codecs/raw'

const CBOR = 0x51
const DAG_JOSE = 0x85
const DAG_JSON = 0x0129

const LEAVES: ReadonlySet<number> = new Set([raw.code, json.code, CBOR])
/** Whether blocks of this codec have no links, so that they need not be read to find links. */
export const isLeaf = (cid: CID): boolean => LEAVES.has(cid.code)

const READERS = new Map<number, (data: Uint8Array) => CID[]>([
  [dagPb.code, (data) => dagPb.decode(data).Links.map((link) => link.Hash)],
  [dagCbor.code, (data) => linksIn(dagCbor.decode(data), cborLink)],
  [DAG_JSON, (data) => linksIn(json.decode(data), jsonLink)],
  [DAG_JOSE, joseLinks],
])
/** Whether `linksOf` can read blocks of this codec. */
export const hasKnownCodec = (cid: CID): boolean => isLeaf(cid) || READERS.has(cid.code)

/** The links in a block. Throws IPFS_FAILED for damaged blocks and unknown codecs. */
export const linksOf = (cid: CID, data: Uint8Array): CID[] => {
  if (isLeaf(cid)) return []
  const read = READERS.get(cid.code)
  if (read === undefined) {
    throw new ClusterError('IPFS_FAILED', {
      why: `block ${cid} has the unknown codec 0x${cid.code.toString(16)}: only direct pins are possible`,
    })
  }
  try {
    return read(data)
  } catch (cause) {
    throw new ClusterError('IPFS_FAILED', { why: `block ${cid} cannot be decoded` }, { cause })
  }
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

/** The decoder makes instances of CID. `CID.asCID` would also accept a map that only has the fields of one. */
const cborLink = (value: object): CID | undefined =>
  Object.getPrototypeOf(value) === Object.prototype ? undefined : (CID.asCID(value) ?? undefined)

/** As in Kubo, a map is a link only if "/" is its single key. `@ipld/dag-json` rejects other maps that begin with it. */
const jsonLink = (value: object): CID | undefined =>
  '/' in value && typeof value['/'] === 'string' && Object.keys(value).length === 1 ? parseCid(value['/']) : undefined

/** DAG-JOSE is DAG-CBOR in which the payload of a signature is a CID without a tag. */
function joseLinks(data: Uint8Array): CID[] {
  const value: unknown = dagCbor.decode(data)
  const links = linksIn(value, cborLink)
  if (typeof value !== 'object' || value === null || 'link' in value || !('payload' in value)) return links
  if (!(value.payload instanceof Uint8Array)) throw new TypeError('the payload is not bytes')
  return [CID.decode(value.payload), ...links]
}

const linksIn = (value: unknown, linkOf: (value: object) => CID | undefined): CID[] => {
  const found: CID[] = []
  const waiting: unknown[] = [value]
  while (waiting.length > 0) {
    const next = waiting.pop()
    if (typeof next !== 'object' || next === null || next instanceof Uint8Array) continue
    const link = linkOf(next)
    if (link !== undefined) found.push(link)
    else for (const below of Object.values(next)) waiting.push(below)
  }
  return found.reverse()
}

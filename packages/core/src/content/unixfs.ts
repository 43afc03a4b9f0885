// Reads UnixFS DAGs. `ipfs-unixfs-exporter` is not used for downloads, because it decodes names as UTF-8, which loses
// bytes, and because it does not handle the errors of its prefetches.
import type { ByteRange } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'

/** Number of blocks to read ahead, on each level of a DAG. */
const READ_AHEAD = 8

export interface DagBlock {
  readonly cid: CID
  readonly bytes: Uint8Array
}
export type GetBlock = (cid: CID) => Promise<Uint8Array>

export interface UnixFsNode extends DagBlock {
  readonly type: 'file' | 'directory' | 'symlink' | 'other'
  /** The content in this block itself, or the target of a symlink. */
  readonly data: Uint8Array
  /** The length of `data`, plus that of the content below the links. */
  readonly size: number
  readonly links: readonly dagPb.PBLink[]
  readonly unixFs?: UnixFS
}

const TYPES: Readonly<Record<string, UnixFsNode['type']>> = {
  raw: 'file',
  file: 'file',
  directory: 'directory',
  'hamt-sharded-directory': 'directory',
  symlink: 'symlink',
}
const EMPTY = new Uint8Array()

export function nodeOf({ cid, bytes }: DagBlock): UnixFsNode {
  if (cid.code === raw.code) return { cid, bytes, type: 'file', data: bytes, size: bytes.length, links: [] }
  const { Data, Links: links } = cid.code === dagPb.code ? dagPb.decode(bytes) : { Data: undefined, Links: [] }
  const unixFs = Data && unixFsOf(Data)
  if (unixFs === undefined) return { cid, bytes, type: 'other', data: EMPTY, size: 0, links }
  const data = unixFs.data ?? EMPTY
  const size = unixFs.blockSizes.reduce((sum, part) => sum + Number(part), data.length)
  return { cid, bytes, type: TYPES[unixFs.type] ?? 'other', data, size, links, unixFs }
}

/** Returns undefined for other data, which DAG-PB allows. */
function unixFsOf(data: Uint8Array): UnixFS | undefined {
  try {
    return UnixFS.unmarshal(data)
  } catch {
    return undefined
  }
}

/** Yields each item with its block, in order, while the next blocks are being read. */
export async function* withBlocks<T extends { readonly cid: CID }>(
  get: GetBlock,
  items: Iterable<T>,
): AsyncGenerator<T & DagBlock> {
  const pending: Promise<T & DagBlock>[] = []
  for (const item of items) {
    const block = get(item.cid).then((bytes) => ({ ...item, bytes }))
    // The error is thrown when the block's turn comes. Until then it must not count as an unhandled rejection.
    block.catch(() => {})
    pending.push(block)
    if (pending.length >= READ_AHEAD) yield* pending.splice(0, 1)
  }
  yield* pending
}

/** Yields the blocks that are needed to read a range of a file. The `data` of each is its share of the range. */
export async function* fileBlocks(
  get: GetBlock,
  file: UnixFsNode,
  { start, end }: ByteRange = { start: 0, end: file.size },
): AsyncGenerator<DagBlock & { readonly data: Uint8Array }> {
  const sizes = file.unixFs?.blockSizes ?? []
  if (sizes.length !== file.links.length)
    throw new Error(`${file.cid} has ${file.links.length} links, but ${sizes.length} block sizes`)
  yield { cid: file.cid, bytes: file.bytes, data: file.data.subarray(Math.max(start, 0), Math.max(end, 0)) }
  let next = file.data.length
  const parts = file.links.flatMap(({ Hash: cid }, i) => {
    const [offset, size] = [next, Number(sizes[i])]
    next += size
    return offset < end && next > start ? [{ cid, offset, size }] : []
  })
  for await (const { offset, size, ...block } of withBlocks(get, parts)) {
    const part = nodeOf(block)
    if (part.type !== 'file' || part.size !== size)
      throw new Error(`${part.cid} is not the file part of ${size} bytes that ${file.cid} declares`)
    yield* fileBlocks(get, part, { start: start - offset, end: end - offset })
  }
}

/** Returns the values of a length-delimited field of a valid DAG-PB message. */
function fieldsOf(message: Uint8Array, field: number): Uint8Array[] {
  const found: Uint8Array[] = []
  for (let at = 0; at < message.length; ) {
    const [tag, tagBytes] = varint.decode(message, at)
    const [value, valueBytes] = varint.decode(message, at + tagBytes)
    const start = at + tagBytes + valueBytes
    at = (tag & 7) === 2 ? start + value : start
    if (tag >> 3 === field) found.push(message.subarray(start, at))
  }
  return found
}
const [LINKS_FIELD, NAME_FIELD] = [2, 2]

interface DirectoryBlock extends DagBlock {
  readonly entries: readonly { readonly cid: CID; readonly name: Buffer }[]
}

/** Yields the blocks of a directory, each with the entries that it holds. Only a HAMT has more than one. */
export async function* directoryBlocks(get: GetBlock, directory: UnixFsNode): AsyncGenerator<DirectoryBlock> {
  const { cid, bytes, unixFs } = directory
  const names = fieldsOf(bytes, LINKS_FIELD).map((link) => fieldsOf(link, NAME_FIELD)[0])
  const isSharded = unixFs?.type === 'hamt-sharded-directory'
  // In a HAMT, a name starts with the number of its bucket. A link without anything after that is another shard.
  const prefix = isSharded ? ((unixFs.fanout ?? 256n) - 1n).toString(16).length : 0
  const links = directory.links.map(({ Hash }, i) => ({
    cid: Hash,
    name: Buffer.from(names[i] ?? EMPTY).subarray(prefix),
  }))
  const isShard = ({ name }: { name: Buffer }) => isSharded && name.length === 0
  yield { cid, bytes, entries: links.filter((link) => !isShard(link)) }
  for await (const block of withBlocks(get, links.filter(isShard))) {
    const shard = nodeOf(block)
    if (shard.unixFs?.type !== 'hamt-sharded-directory') throw new Error(`${shard.cid} is not a shard of ${cid}`)
    yield* directoryBlocks(get, shard)
  }
}

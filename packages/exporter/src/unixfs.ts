// Reads UnixFS DAGs. `ipfs-unixfs-exporter` is not used, because it decodes names as UTF-8, which loses
// bytes, and because it does not handle the errors of its prefetches.
import { decodePbNode, unixFsOf, walkInOrder } from '@cluster/connector-kit'
import type { ByteRange } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import type { UnixFS } from 'ipfs-unixfs'
import { varint } from 'multiformats'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { DagBlock, GetBlock } from './blocks.ts'

export interface UnixFsNode extends DagBlock {
  readonly type: 'file' | 'directory' | 'symlink' | 'other'
  /** The content in this block itself, or the target of a symlink. */
  readonly data: Uint8Array
  /** The length of `data`, plus that of the content below the links. */
  readonly size: number
  readonly links: readonly dagPb.PBLink[]
  readonly unixFs?: UnixFS
  /** The encoding of `unixFs`. Unlike that in `bytes`, it is never malformed. */
  readonly message?: Uint8Array
}

const TYPES: Readonly<Record<string, UnixFsNode['type']>> = {
  raw: 'file',
  file: 'file',
  directory: 'directory',
  'hamt-sharded-directory': 'directory',
  symlink: 'symlink',
}
const EMPTY = new Uint8Array()
/** Each lost size stands for 2 GiB or more, so only a crafted DAG has this many. */
const SIZE_READS_MAX = 4_096

/** Decodes a block. Its `size` lacks that of the links in `lostSizes`. */
export function decode({ cid, bytes }: DagBlock): { node: UnixFsNode; lostSizes: readonly number[] } {
  if (cid.code === raw.code)
    return { node: { cid, bytes, type: 'file', data: bytes, size: bytes.length, links: [] }, lostSizes: [] }
  const decoded = cid.code === dagPb.code ? decodePbNode(bytes) : { Links: [] }
  const links = decoded.Links
  const { unixFs, message = EMPTY, lostSizes = [] } = unixFsOf(decoded) ?? {}
  if (unixFs === undefined) return { node: { cid, bytes, type: 'other', data: EMPTY, size: 0, links }, lostSizes }
  const data = unixFs.data ?? EMPTY
  const size = Number(unixFs.fileSize())
  return { node: { cid, bytes, type: TYPES[unixFs.type] ?? 'other', data, size, links, unixFs, message }, lostSizes }
}

/** Decodes a block. Throws if it is not valid DAG-PB, or if it is one of the few that only `readNode` can decode. */
export function nodeOf(block: DagBlock): UnixFsNode {
  const { node, lostSizes } = decode(block)
  if (lostSizes.length > 0) throw new Error(`${block.cid} has malformed block sizes: decode it with readNode`)
  return node
}

/** Like `nodeOf`, but also for a file whose block sizes a release up to 1.3.0 has lost. Its children have them. */
export const readNode = async (get: GetBlock, block: DagBlock): Promise<UnixFsNode> =>
  withNode(get, block, (node) => node)

/** Calls `use` with the result of `readNode`, at once unless other blocks have to be read. */
export function withNode<T>(get: GetBlock, block: DagBlock, use: (node: UnixFsNode) => T): T | Promise<T> {
  const { node, lostSizes } = decode(block)
  return lostSizes.length === 0 ? use(node) : findSizes(get, node, lostSizes, { left: SIZE_READS_MAX }).then(use)
}

async function findSizes(
  get: GetBlock,
  node: UnixFsNode,
  lostSizes: readonly number[],
  reads: { left: number },
): Promise<UnixFsNode> {
  const { unixFs, links } = node
  if (unixFs === undefined) return node
  for (const i of lostSizes) {
    const cid = links[i]?.Hash
    if (cid === undefined) continue
    if (reads.left-- === 0) throw new Error(`more than ${SIZE_READS_MAX} block sizes below ${node.cid} are malformed`)
    const child = decode({ cid, bytes: await get(cid) })
    unixFs.blockSizes[i] = BigInt((await findSizes(get, child.node, child.lostSizes, reads)).size)
  }
  return { ...node, size: Number(unixFs.fileSize()) }
}

/** The cumulative size of a DAG, as its root block declares it. */
export const dagSizeOf = ({ links, bytes }: UnixFsNode): bigint =>
  links.reduce((sum, { Tsize = 0 }) => sum + BigInt(Tsize), BigInt(bytes.length))

/** Yields the blocks that are needed to read a range of a file. The `data` of each is its share of the range. */
export function fileBlocks(
  get: GetBlock,
  file: UnixFsNode,
  { start, end }: ByteRange = { start: 0, end: file.size },
): AsyncGenerator<DagBlock & { readonly data: Uint8Array }> {
  const root: FilePart = { cid: file.cid, parent: file.cid, offset: 0, size: file.size }
  const opened = ({ cid, offset }: FilePart, part: UnixFsNode) => {
    const data = part.data.subarray(Math.max(start - offset, 0), Math.max(end - offset, 0))
    return { value: { cid, bytes: part.bytes, data }, links: partsOf(part, offset, { start, end }) }
  }
  const open = (link: FilePart, bytes: Uint8Array) =>
    bytes === file.bytes && link.cid.equals(file.cid)
      ? opened(link, file)
      : withNode(get, { cid: link.cid, bytes }, (node) => opened(link, partOf(link, node)))
  return walkInOrder(get, { root, bytes: file.bytes, open })
}

/** Streams a file, or a range of it. The chunks are views of its blocks. */
export async function* fileContent(get: GetBlock, file: UnixFsNode, range?: ByteRange): AsyncGenerator<Uint8Array> {
  for await (const { data } of fileBlocks(get, file, range)) if (data.length > 0) yield data
}

export interface FilePart {
  readonly cid: CID
  readonly parent: CID
  /** Where the part starts in the whole file. */
  readonly offset: number
  readonly size: number
}

/** Returns the node of a part, if it is what its parent declares. */
export function partOf({ cid, parent, size }: FilePart, part: UnixFsNode): UnixFsNode {
  if (part.type !== 'file' || part.size !== size)
    throw new Error(`${cid} is not the file part of ${size} bytes that ${parent} declares`)
  return part
}

/** The parts right below a node that starts at `start` in its file, as far as they overlap the range. */
export function partsOf({ cid: parent, data, links, unixFs }: UnixFsNode, start: number, range: ByteRange): FilePart[] {
  const sizes = unixFs?.blockSizes ?? []
  if (sizes.length !== links.length)
    throw new Error(`${parent} has ${links.length} links, but ${sizes.length} block sizes`)
  let next = start + data.length
  return links.flatMap(({ Hash: cid }, i) => {
    const [offset, size] = [next, Number(sizes[i])]
    next += size
    return offset < range.end && next > range.start ? [{ cid, parent, offset, size }] : []
  })
}

/** Returns the values of a length-delimited field of a valid DAG-PB message. */
export function fieldsOf(message: Uint8Array, field: number): Uint8Array[] {
  const found: Uint8Array[] = []
  for (let at = 0; at < message.length;) {
    const [tag, tagBytes] = varint.decode(message, at)
    const [value, valueBytes] = varint.decode(message, at + tagBytes)
    const start = at + tagBytes + valueBytes
    at = (tag & 7) === 2 ? start + value : start
    if (tag >> 3 === field) found.push(message.subarray(start, at))
  }
  return found
}
export const [DATA_FIELD, LINKS_FIELD] = [1, 2]
export const [HASH_FIELD, NAME_FIELD] = [1, 2]

/** In a HAMT, a name starts with the number of its bucket. A link without anything after that is another shard. */
export const prefixLengthOf = ({ type, fanout = 256n }: UnixFS): number =>
  type === 'hamt-sharded-directory' ? (fanout - 1n).toString(16).length : 0

export interface DirectoryLink {
  readonly cid: CID
  readonly name: Buffer
  /** The size that the link declares for the DAG below it. */
  readonly size: number
  /** Set if the link leads to another block of the same directory: the block that has the link. Only in a HAMT. */
  readonly shardOf: CID | undefined
}

/** Returns the links in one block of a directory. */
export function directoryLinks({ cid, bytes, links, unixFs }: UnixFsNode): DirectoryLink[] {
  const names = fieldsOf(bytes, LINKS_FIELD).map((link) => fieldsOf(link, NAME_FIELD)[0])
  const prefix = unixFs ? prefixLengthOf(unixFs) : 0
  return links.map(({ Hash, Tsize: size = 0 }, i) => {
    const name = Buffer.from(names[i] ?? EMPTY).subarray(prefix)
    return { cid: Hash, name, size, shardOf: prefix > 0 && name.length === 0 ? cid : undefined }
  })
}

/** Decodes the block of a link that has `shardOf`. */
export function shardNodeOf(block: DagBlock, shardOf: CID): UnixFsNode {
  const shard = nodeOf(block)
  if (shard.unixFs?.type !== 'hamt-sharded-directory') throw new Error(`${shard.cid} is not a shard of ${shardOf}`)
  return shard
}

/** Yields the blocks of a directory. Only a HAMT has more than one. */
export const directoryBlocks = (get: GetBlock, directory: UnixFsNode): AsyncGenerator<DagBlock> =>
  walkInOrder<Pick<DirectoryLink, 'cid' | 'shardOf'>, DagBlock>(get, {
    root: { cid: directory.cid, shardOf: undefined },
    bytes: directory.bytes,
    open({ cid, shardOf }, bytes) {
      const node = shardOf === undefined ? directory : shardNodeOf({ cid, bytes }, shardOf)
      return { value: node, links: directoryLinks(node).filter((link) => link.shardOf !== undefined) }
    },
  })

/** Yields the entries of a directory in the order of their links, without reading their blocks. */
export async function* directoryEntries(get: GetBlock, directory: UnixFsNode): AsyncGenerator<DirectoryLink> {
  const stack = directoryLinks(directory).reverse()
  for (let link = stack.pop(); link !== undefined; link = stack.pop()) {
    const { cid, shardOf } = link
    if (shardOf === undefined) yield link
    else
      for (const below of directoryLinks(shardNodeOf({ cid, bytes: await get(cid) }, shardOf)).reverse())
        stack.push(below)
  }
}

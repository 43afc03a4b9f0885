// Reads UnixFS DAGs. `ipfs-unixfs-exporter` is not used for downloads, because it decodes names as UTF-8, which loses
// bytes, and because it does not handle the errors of its prefetches.
import { walkInOrder } from '@cluster/connector-kit'
import type { ByteRange } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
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
}

const TYPES: Readonly<Record<string, UnixFsNode['type']>> = {
  raw: 'file',
  file: 'file',
  directory: 'directory',
  'hamt-sharded-directory': 'directory',
  symlink: 'symlink',
}
const EMPTY = new Uint8Array()

/** Decodes a block. Throws if a DAG-PB block is malformed. */
export function nodeOf({ cid, bytes }: DagBlock): UnixFsNode {
  if (cid.code === raw.code) return { cid, bytes, type: 'file', data: bytes, size: bytes.length, links: [] }
  const { Data, Links: links } = cid.code === dagPb.code ? dagPb.decode(bytes) : { Data: undefined, Links: [] }
  const unixFs = Data && unixFsOf(Data)
  if (unixFs === undefined) return { cid, bytes, type: 'other', data: EMPTY, size: 0, links }
  const data = unixFs.data ?? EMPTY
  const size = unixFs.blockSizes.reduce((sum, part) => sum + Number(part), data.length)
  return { cid, bytes, type: TYPES[unixFs.type] ?? 'other', data, size, links, unixFs }
}

/** The cumulative size of a DAG, as its root block declares it. */
export const dagSizeOf = ({ links, bytes }: UnixFsNode): bigint =>
  links.reduce((sum, { Tsize = 0 }) => sum + BigInt(Tsize), BigInt(bytes.length))

/** Returns undefined for other data, which DAG-PB allows. */
export function unixFsOf(data: Uint8Array): UnixFS | undefined {
  try {
    return UnixFS.unmarshal(data)
  } catch {
    return undefined
  }
}

/** Yields the blocks that are needed to read a range of a file. The `data` of each is its share of the range. */
export function fileBlocks(
  get: GetBlock,
  file: UnixFsNode,
  { start, end }: ByteRange = { start: 0, end: file.size },
): AsyncGenerator<DagBlock & { readonly data: Uint8Array }> {
  const root: FilePart = { cid: file.cid, parent: file.cid, offset: 0, size: file.size }
  const open = (link: FilePart, bytes: Uint8Array) => {
    const { cid, offset } = link
    const part = bytes === file.bytes && cid.equals(file.cid) ? file : partOf(link, bytes)
    const data = part.data.subarray(Math.max(start - offset, 0), Math.max(end - offset, 0))
    return { value: { cid, bytes, data }, links: partsOf(part, offset, { start, end }) }
  }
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

/** Decodes the block of a part, and checks that it is what its parent declares. */
export function partOf({ cid, parent, size }: FilePart, bytes: Uint8Array): UnixFsNode {
  const part = nodeOf({ cid, bytes })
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
  for (let at = 0; at < message.length; ) {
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

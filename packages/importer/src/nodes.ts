import { encodeFileName } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { encode } from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { Hasher } from './hashers.ts'
import { encodeUnixFs, fileSizeOf, TAG, TYPES, type UnixFs } from './unixfs.ts'

export const DAG_PB = 0x70
/** Yield to the event loop after encoding this many links, which takes 4 ms. A directory can have 7,000 links. */
const LINKS_PER_YIELD = 1_000

/** The block belongs to the callee. The importer never touches it again, not even for its length. */
export type PutBlock = (cid: CID, block: Uint8Array) => Promise<void>
export type Allocate = (size: number) => Uint8Array

/** A built node, with the sizes that its parent needs to link to it. */
export interface Node {
  /** In binary. */
  cid: Uint8Array
  /** Cumulative size of the block and all its descendants (`Tsize`). */
  size: bigint
  /** Bytes of file content under this node. */
  fileSize: bigint
}

export interface NamedLink {
  name: string
  node: Node
}

/** Builds the blocks of a DAG, children first, and passes each to `put`. No block shares memory with a chunk. */
export class NodeMaker {
  readonly #hasher: Hasher
  readonly #cidVersion: 0 | 1
  readonly #put: PutBlock
  readonly #allocate: Allocate

  constructor(hasher: Hasher, cidVersion: 0 | 1, put: PutBlock, allocate: Allocate = Buffer.allocUnsafe) {
    this.#hasher = hasher
    this.#cidVersion = cidVersion
    this.#put = put
    this.#allocate = allocate
  }

  /** Builds a raw block from a chunk. A raw block always gets a CIDv1. */
  async raw(chunk: Uint8Array): Promise<Node> {
    const data = joined([chunk], this.#allocate)
    const cid = CID.createV1(raw.code, this.#hasher.digest(data))
    const size = BigInt(data.length)
    await this.#put(cid, data)
    return { cid: cid.bytes, size, fileSize: size }
  }

  /** Builds a UnixFS node from one chunk: either a single-block file, or a leaf of a larger file. */
  async leaf(type: 'raw' | 'file', chunk: Uint8Array): Promise<Node> {
    const block = leafBlock(TYPES[type], chunk, this.#allocate)
    const size = BigInt(block.length)
    return { cid: await this.#putDagPb(block), size, fileSize: BigInt(chunk.length) }
  }

  /** Builds a DAG-PB node with UnixFS `data` and the result of `metadataOf`. The `links` are encoded in the given order. */
  async unixFs(data: UnixFs, links: readonly NamedLink[] = [], metadata?: Uint8Array): Promise<Node> {
    // A DAG-PB block is the concatenation of its links followed by its data, so it can be encoded incrementally.
    const parts: Uint8Array[] = []
    for (let at = 0; at < links.length; at += LINKS_PER_YIELD) {
      parts.push(...links.slice(at, at + LINKS_PER_YIELD).map(linkBytes))
      if (links.length > LINKS_PER_YIELD) await yieldToEventLoop()
    }
    const message = metadata ? Buffer.concat([encodeUnixFs(data), metadata]) : encodeUnixFs(data)
    const block = joined([...parts, encode({ Data: message, Links: [] })], this.#allocate)
    const size = links.reduce((sum, { node }) => sum + node.size, BigInt(block.length))
    return { cid: await this.#putDagPb(block), size, fileSize: fileSizeOf(data) }
  }

  async #putDagPb(block: Uint8Array): Promise<Uint8Array> {
    const digest = this.#hasher.digest(block)
    const cid = CID.create(this.#cidVersion, DAG_PB, digest)
    await this.#put(cid, block)
    return cid.bytes
  }
}

/**
 * Encodes a link of a DAG-PB node, with the fields hash (1), name (2) and size (3). `@ipld/dag-pb` can only write names
 * that are UTF-8.
 */
export const linkBytes = ({ name, node }: NamedLink): Uint8Array => {
  const nameBytes = encodeFileName(name)
  const cidHead = [0x0a, ...varintOf(node.cid.length)]
  const nameHead = [0x12, ...varintOf(nameBytes.length)]
  const size = [0x18, ...varintOf(Number(node.size))]
  const fields = [cidHead, node.cid, nameHead, nameBytes, size]
  return joined([[0x12, ...varintOf(lengthOf(fields))], ...fields], Buffer.allocUnsafe)
}

/**
 * Encodes a leaf block in a single step: a DAG-PB node around a UnixFS message with the fields type (1), data (2) and
 * file size (3). Encoding the two layers separately would copy the data twice more, and an add would spend most of its
 * time garbage-collecting those copies.
 */
const leafBlock = (type: number, chunk: Uint8Array, allocate: Allocate): Uint8Array => {
  const { length } = chunk
  const before = [TAG.type, type, ...(length === 0 ? [] : [TAG.data, ...varintOf(length)])]
  const after = [TAG.fileSize, ...varintOf(length)]
  const head = [0x0a, ...varintOf(before.length + length + after.length), ...before]
  return joined([head, chunk, after], allocate)
}

/** Headers are plain arrays, which cost a fraction of small typed ones. */
type Parts = readonly ArrayLike<number>[]

const lengthOf = (parts: Parts): number => parts.reduce((sum, { length }) => sum + length, 0)

function joined(parts: Parts, allocate: Allocate): Uint8Array {
  const bytes = allocate(lengthOf(parts))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

const varintOf = (value: number): readonly number[] =>
  value < 0x80 ? [value] : [0x80 + (value % 0x80), ...varintOf(Math.floor(value / 0x80))]

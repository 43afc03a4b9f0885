import { randomUUID } from 'node:crypto'
import { type BlockKey, keyOf, linksOf, splitForDecoding } from '@cluster/connector-kit'
import type { Block, HoldNode } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import { blockLength, createWriter, headerLength } from '@ipld/car/buffer-writer'
import * as dagCbor from '@ipld/dag-cbor'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'

/** Maximum links per `Holder`, which makes its block about 400 KB. Kubo accepts blocks of up to 2 MiB. */
const LINKS_MAX = 10_000
/**
 * `RootFinder` remembers at most this many of the blocks that are known to have a parent. Their keys take about 4 MB.
 */
const SEEN_MAX = 30_000

/**
 * Finds the roots among the blocks being added, that is, the blocks that no other block links to. Pinning the roots
 * protects all the other blocks. If a linked block is missing, no roots are returned, because pinning them would make
 * Kubo search the network for that block.
 */
export class RootFinder {
  readonly #roots = new Map<BlockKey, CID>()
  /** Blocks that are linked to but have not arrived yet. */
  readonly #missing = new Set<BlockKey>()
  /**
   * Blocks that have arrived and have a parent, so that a duplicate of one is not mistaken for a root. Only the most
   * recent are kept, since duplicate chunks tend to be close together.
   */
  readonly #child = lru<true>(SEEN_MAX)
  #isReadable = true

  /** Records a block and its links. Yields to the event loop while decoding the links of a large directory. */
  async add(cid: CID, data: Uint8Array): Promise<void> {
    const key = keyOf(cid)
    if (this.#missing.delete(key)) this.#child.set(key, true)
    else if (!this.#child.has(key)) this.#roots.set(key, cid)
    for (const slice of splitForDecoding(cid, data)) {
      if (slice.length < data.length) await yieldToEventLoop()
      for (const link of this.#linksOf(cid, slice)) this.#linked(link)
    }
  }

  /** Returns the roots, or an empty list if any block is missing or undecodable. */
  all(): readonly CID[] {
    return this.#isReadable && this.#missing.size === 0 ? [...this.#roots.values()] : []
  }

  #linked(link: CID): void {
    const child = keyOf(link)
    if (this.#roots.delete(child)) this.#child.set(child, true)
    else if (!this.#child.has(child) && !isIdentity(link)) this.#missing.add(child)
  }

  #linksOf(cid: CID, data: Uint8Array): readonly CID[] {
    try {
      return linksOf(cid, data)
    } catch {
      this.#isReadable = false
      return []
    }
  }
}

/** A temporary DAG node. While it is pinned, the blocks that it links to are protected from garbage collection. */
export interface Holder extends HoldNode {
  readonly data: Uint8Array
}

/** Builds a temporary node that links to `links`. It includes a random ID, so that every such node has a unique CID. */
async function holderOf(links: readonly CID[]): Promise<Holder> {
  const data = dagCbor.encode({ 'ipfs-cluster-add': randomUUID(), links })
  const cid = CID.createV1(dagCbor.code, await sha256.digest(data))
  return { cid: cid.toString(), data, links: links.map(String) }
}

/** Builds temporary nodes that together link to all `roots`, with at most `LINKS_MAX` links each. */
export const holdersOf = (roots: readonly CID[]): Promise<Holder[]> => {
  const starts = Array.from({ length: Math.ceil(roots.length / LINKS_MAX) }, (_, i) => i * LINKS_MAX)
  return Promise.all(starts.map((start) => holderOf(roots.slice(start, start + LINKS_MAX))))
}

/** Encodes a CAR with these nodes as its roots. */
export function carOf(holders: readonly Block[]): Uint8Array {
  const blocks = holders.map(({ cid, data }) => ({ cid: parseCid(cid), bytes: data }))
  const roots = blocks.map(({ cid }) => cid)
  const length = blocks.reduce((sum, block) => sum + blockLength(block), headerLength({ roots }))
  const writer = createWriter(new ArrayBuffer(length), { roots })
  for (const block of blocks) writer.write(block)
  return writer.close()
}

/** Encodes what precedes the data of a block in a CAR: the length of its section, and its CID. */
export function sectionHeadOf({ bytes }: CID, dataLength: number): Uint8Array {
  const length = bytes.length + dataLength
  const head = Buffer.allocUnsafe(varint.encodingLength(length) + bytes.length)
  varint.encodeTo(length, head)
  head.set(bytes, head.length - bytes.length)
  return head
}

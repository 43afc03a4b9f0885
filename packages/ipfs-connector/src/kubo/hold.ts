import { randomUUID } from 'node:crypto'
import type { HoldNode } from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import { yieldToEventLoop } from '@cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { type BlockKey, keyOf } from '../dag/block-key.ts'
import { linksOf, partsWithLinks } from '../dag/links.ts'

/** A node with so many links has about 400 KB. Kubo accepts blocks of up to 2 MiB. */
const LINKS_MAX = 10_000
/** So many keys take about 4 MB. */
const REMEMBERED = 30_000
/** To find the oldest key of a Set, V8 walks over all that were deleted before it. So it is not done for each block. */
const FORGOTTEN_AT_ONCE = 1_000

/**
 * Finds the blocks of an add to which no other block links. To pin these protects all others, too. If a block below
 * them is missing, nothing is pinned, since Kubo would search for it in the network before it answers.
 */
export class Tops {
  readonly #tops = new Map<BlockKey, CID>()
  /** Blocks that others link to, but that have not come yet. */
  readonly #missing = new Set<BlockKey>()
  /**
   * Blocks that have come, and that others link to. Only the latest are kept, since equal parts of files are mostly
   * close together.
   */
  readonly #below = new Set<BlockKey>()
  #isReadable = true

  /** The links of a large directory are read in several turns of the event loop. */
  async add(cid: CID, data: Uint8Array): Promise<void> {
    const key = keyOf(cid)
    if (this.#missing.delete(key)) this.#remember(key)
    else if (!this.#below.has(key)) this.#tops.set(key, cid)
    for (const part of partsWithLinks(cid, data)) {
      if (part.length < data.length) await yieldToEventLoop()
      for (const link of this.#linksOf(cid, part)) this.#linked(link)
    }
  }

  /** Empty if a block is missing. */
  all(): readonly CID[] {
    return this.#isReadable && this.#missing.size === 0 ? [...this.#tops.values()] : []
  }

  #linked(link: CID): void {
    const below = keyOf(link)
    if (this.#tops.delete(below)) this.#remember(below)
    else if (!this.#below.has(below) && !isIdentity(link)) this.#missing.add(below)
  }

  #linksOf(cid: CID, data: Uint8Array): readonly CID[] {
    try {
      return linksOf(cid, data)
    } catch {
      this.#isReadable = false
      return []
    }
  }

  #remember(key: BlockKey): void {
    this.#below.add(key)
    if (this.#below.size <= REMEMBERED + FORGOTTEN_AT_ONCE) return
    for (const oldest of this.#below.values().take(FORGOTTEN_AT_ONCE)) this.#below.delete(oldest)
  }
}

/** A node that links to `links`, so that IPFS can pin them for a while. */
export interface Holder extends HoldNode {
  readonly data: Uint8Array
}

/** Has a random part, so that no two are the same. */
export async function holderOf(links: readonly CID[]): Promise<Holder> {
  const data = dagCbor.encode({ 'ipfs-cluster-add': randomUUID(), links })
  const cid = CID.createV1(dagCbor.code, await sha256.digest(data))
  return { cid: cid.toString(), data, links: links.map(String) }
}

/** Several, if there are too many links for one. */
export const holdersOf = (tops: readonly CID[]): Promise<Holder[]> => {
  const starts = Array.from({ length: Math.ceil(tops.length / LINKS_MAX) }, (_, i) => i * LINKS_MAX)
  return Promise.all(starts.map((start) => holderOf(tops.slice(start, start + LINKS_MAX))))
}

/** A CAR with these nodes as its roots. */
export function carOf(holders: readonly Holder[]): Uint8Array {
  const blocks = holders.map(({ cid, data }) => ({ cid: parseCid(cid), data }))
  const header = dagCbor.encode({ roots: blocks.map(({ cid }) => cid), version: 1 })
  const sections = blocks.flatMap(({ cid, data }) => [sectionStart(cid, data), data])
  return Buffer.concat([lengthOf(header.length), header, ...sections])
}

const lengthOf = (length: number): Uint8Array => varint.encodeTo(length, new Uint8Array(varint.encodingLength(length)))

/** What stands before the data of a block in a CAR. */
export function sectionStart(cid: CID, data: Uint8Array): Uint8Array {
  const length = cid.bytes.length + data.length
  const start = new Uint8Array(varint.encodingLength(length) + cid.bytes.length)
  varint.encodeTo(length, start)
  start.set(cid.bytes, start.length - cid.bytes.length)
  return start
}

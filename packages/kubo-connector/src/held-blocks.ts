import { keyOf, linksOf, splitForDecoding } from '@cluster/connector-kit'
import type { Block, CidText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { cidFromBytes, parseCid } from '@cluster/runtime/forms'
import * as dagCbor from '@ipld/dag-cbor'
import type { CID } from 'multiformats/cid'

/** The most blocks and links that are remembered, which take about 5 MB. A larger DAG is checked in Kubo. */
const ENTRIES_MAX = 50_000

/** The links of the blocks of one import. */
export class ImportedLinks {
  readonly byBlock = new Map<CidText, readonly CidText[]>()
  entries = 0

  async add(cid: CID, data: Uint8Array): Promise<void> {
    const links: CidText[] = []
    try {
      for (const slice of splitForDecoding(cid, data)) {
        if (this.entries + links.length >= ENTRIES_MAX) return
        if (slice.length < data.length) await yieldToEventLoop()
        for (const { bytes } of linksOf(cid, slice)) links.push(cidFromBytes(bytes))
      }
    } catch {
      // The block stays unknown, so Kubo decides whether it can decode it.
      return
    }
    this.entries += 1 + links.length
    this.byBlock.set(cidFromBytes(cid.bytes), links)
  }
}

/**
 * The blocks that Kubo is known to have on disk, because a pinned node has linked to them since their import with
 * `pinsLast`. A DAG of such blocks can be pinned without first making Kubo read all of it, and without another flush.
 */
export class HeldBlocks {
  readonly #linksOf = new Map<CidText, readonly CidText[]>()
  readonly #imports = new Map<CidText, ImportedLinks>()
  readonly #pinned = new Set<CidText>()
  #entries = 0

  /** Call when Kubo has imported the blocks and pinned the node, and its disk has been flushed. */
  add(node: Block, imported: ImportedLinks): void {
    const cid = parseCid(node.cid)
    const linked = new Set(cid.code === dagCbor.code ? linksOf(cid, node.data).map(keyOf) : [])
    this.release(cid.toString())
    for (const oldest of this.#imports.keys()) {
      if (this.#entries + this.#imports.size + imported.entries <= ENTRIES_MAX) break
      this.release(oldest)
    }
    this.#entries += imported.entries
    this.#pinned.add(cid.toString())
    this.#imports.set(cid.toString(), imported)
    for (const [block, links] of imported.byBlock)
      if (linked.has(keyOf(parseCid(block)))) this.#linksOf.set(block, links)
  }

  /** Call before any CID is unpinned. */
  release(cid: CidText): void {
    const imported = this.#imports.get(cid)
    for (const block of imported?.byBlock.keys() ?? []) this.#linksOf.delete(block)
    this.#entries -= imported?.entries ?? 0
    this.#imports.delete(cid)
    this.#pinned.delete(cid)
  }

  /** Whether an import has just pinned the node. True only once. */
  takePinned(node: CidText): boolean {
    return this.#pinned.delete(node)
  }

  /** Whether all blocks of a DAG are held. True only once, since a pin that has to be repeated may have met a lost block. */
  take(root: CidText): boolean {
    const blocks = new Set([root])
    for (const block of blocks) {
      const links = this.#linksOf.get(block)
      if (links === undefined) return false
      for (const link of links) blocks.add(link)
    }
    return this.#linksOf.delete(root)
  }
}

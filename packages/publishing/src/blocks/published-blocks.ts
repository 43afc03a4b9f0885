import { type CidText, type Denylist, isClusterError, isOneOf, type Pin } from '@cluster/interface'
import { linkChunks } from '@cluster/peer-kit'
import { Semaphore } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'

const PARENTS_BYTES = 12 << 20
/** The approximate memory of an entry besides its two CIDs. */
const ENTRY_BYTES = 120
const DEPTH_MAX = 256
/** Limits on a search below one root: the blocks with links that it reads, and their bytes. */
const SEARCH_BLOCKS_MAX = 8_192
const SEARCH_BYTES_MAX = 64 << 20
const CONCURRENT_SEARCHES = 4

export interface PublishedBlocksDeps {
  /** The pin that holds a root which is published by its CID. */
  readonly pinOf: (root: CidText) => Promise<Pin | undefined>
  /** A published root whose pin includes the block, according to the peers' indexes. */
  readonly rootOf: (cid: CID, signal: AbortSignal | undefined) => Promise<CidText | undefined>
}

interface Lookup {
  readonly signal: AbortSignal | undefined
  readonly denylist: Denylist
  readonly read: (cid: CidText, pin: Pin) => Uint8Array | Promise<Uint8Array>
}

/** Has the codec, since the same bytes may have other links under another. */
const textOf = (cid: CID): CidText => cid.toV1().toString()

/** A CAR ends at such a block too. */
const hidesLinks = (denylist: Denylist, cid: CidText): boolean =>
  denylist.blocks(`/ipfs/${cid}`) || denylist.blocksBelow(`/ipfs/${cid}`)

/**
 * Decides which blocks a verifying client may request one by one: those that the CAR of a published root would reach.
 * It remembers only links, which never change. Publications and takedowns are checked for each request.
 */
export class PublishedBlocks {
  readonly #deps: PublishedBlocksDeps
  readonly #parents = lru<CidText>(PARENTS_BYTES, {
    weightOf: (parent, child) => ENTRY_BYTES + parent.length + child.length,
  })
  readonly #searches = new Semaphore(CONCURRENT_SEARCHES)

  constructor(deps: PublishedBlocksDeps) {
    this.#deps = deps
  }

  /** Returns the pin through which the block is published, if there is one. Throws BUSY. */
  async pinOf(cid: CID, lookup: Lookup): Promise<Pin | undefined> {
    const text = textOf(cid)
    const known = await this.#climb(text, lookup.denylist)
    if (known !== undefined) return known
    // The client may have got the parent from its cache, or from another gateway.
    const root = await this.#deps.rootOf(cid, lookup.signal).catch((err: unknown) => {
      // The cause could tell that a peer has a block which is not published.
      if (!isClusterError(err, 'CONTENT_UNAVAILABLE')) throw err
    })
    if (root === undefined) return undefined
    await this.#searches.run(() => this.#search(textOf(parseCid(root)), text, lookup))
    return this.#climb(text, lookup.denylist)
  }

  /** Call this with a published block that is sent, since the client will request its links next. */
  async remember(cid: CID, data: Uint8Array, denylist: Denylist): Promise<void> {
    const parent = textOf(cid)
    // Its links must not replace those of another publication that shares blocks with it.
    if (hidesLinks(denylist, parent)) return
    for await (const links of linkChunks(cid, data)) for (const link of links) this.#parents.set(textOf(link), parent)
  }

  async #climb(block: CidText, denylist: Denylist): Promise<Pin | undefined> {
    let at: CidText | undefined = block
    for (let depth = 0; at !== undefined && depth <= DEPTH_MAX; depth++, at = this.#parents.get(at)) {
      if (depth > 0 && hidesLinks(denylist, at)) return undefined
      const pin = await this.#deps.pinOf(at)
      if (pin !== undefined) return pin
    }
    return undefined
  }

  /** Remembers the shortest way from a root to a block. An index cannot tell whether a takedown lies on the way. */
  async #search(root: CidText, block: CidText, { denylist, read, signal }: Lookup): Promise<void> {
    const pin = await this.#deps.pinOf(root)
    const parents = new Map<CidText, CidText | undefined>([[root, undefined]])
    let bytes = 0
    // The iterator also yields the entries that are added meanwhile.
    for (const parent of parents.keys()) {
      signal?.throwIfAborted()
      if (pin === undefined || bytes > SEARCH_BYTES_MAX) return
      const data = hidesLinks(denylist, parent) ? undefined : await unlessMissing(async () => read(parent, pin))
      if (data === undefined) continue
      bytes += data.length
      if (!(await addLinks(parents, parent, data, block))) continue
      for (let at = block, up = parents.get(at); up !== undefined; at = up, up = parents.get(at))
        this.#parents.set(at, up)
      return
    }
  }
}

/** Adds the links that may lead to `wanted`, and returns whether it is one of them. */
async function addLinks(
  parents: Map<CidText, CidText | undefined>,
  parent: CidText,
  data: Uint8Array,
  wanted: CidText,
) {
  for await (const links of linkChunks(parseCid(parent), data))
    for (const link of links) {
      const text = textOf(link)
      const mayLead = link.code !== raw.code && parents.size < SEARCH_BLOCKS_MAX
      if ((mayLead || text === wanted) && !parents.has(text)) parents.set(text, parent)
      if (text === wanted) return true
    }
  return false
}

/** A backup or a lost block must not hide the rest of a DAG. */
const unlessMissing = (read: () => Promise<Uint8Array>): Promise<Uint8Array | undefined> =>
  read().catch((err: unknown) => {
    if (!isOneOf(err, ['CONTENT_NOT_FOUND', 'CONTENT_UNAVAILABLE'])) throw err
    return undefined
  })

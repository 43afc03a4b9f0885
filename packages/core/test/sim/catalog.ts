import { keyOf, linksOf } from '@cluster/connector-kit'
import type { Block, CidText } from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/runtime/forms'

/** Whether a peer has made the block only to protect others. */
export const isLeaseNode = (data: Uint8Array): boolean =>
  Buffer.from(data.buffer, data.byteOffset, data.length).includes('ipfs-cluster')

/** All blocks of a run, whether or not a node has them. */
export class Catalog {
  /** By hash, since a lease links to every block as if it were raw. */
  readonly #byKey = new Map<string, Block>()
  /** These two are caches, because parsing would dominate the run time. */
  readonly #byCid = new Map<CidText, Block>()
  readonly #links = new Map<CidText, readonly CidText[]>()

  /** Returns the block with the CID under which nodes store it. */
  add({ cid, data }: Block): Block {
    const known = this.find(cid)
    if (known !== undefined) return known
    const block = { cid, data: Buffer.from(data) }
    this.#byKey.set(keyOf(parseCid(cid)), block)
    return block
  }

  find(cid: CidText): Block | undefined {
    const block = this.#byCid.get(cid) ?? this.#lookUp(cid)
    if (block !== undefined) this.#byCid.set(cid, block)
    return block
  }

  /** The root and its descendants down to `depth`, or all for -1. A block that no node ever got has no data. */
  blocksUnder(cid: CidText, depth = -1): readonly Block[] {
    const block = this.find(cid)
    if (block === undefined || depth === 0) return [block ?? { cid, data: new Uint8Array() }]
    const links = this.#links.get(cid) ?? linksOf(parseCid(cid), block.data).map(String)
    this.#links.set(cid, links)
    return [block, ...links.flatMap((link) => this.blocksUnder(link, depth - 1))]
  }

  /** The blocks that a node can reach from a root, which excludes those below one that it lacks. */
  storedUnder(cid: CidText, stored: ReadonlyMap<CidText, unknown>, depth: number): readonly Block[] {
    const [block] = this.blocksUnder(cid, 1)
    if (block === undefined || !stored.has(block.cid)) return []
    const links = depth === 0 ? [] : (this.#links.get(cid) ?? [])
    return [block, ...links.flatMap((link) => this.storedUnder(link, stored, depth - 1))]
  }

  #lookUp(text: CidText): Block | undefined {
    const cid = parseCid(text)
    return isIdentity(cid) ? { cid: text, data: cid.multihash.digest } : this.#byKey.get(keyOf(cid))
  }
}

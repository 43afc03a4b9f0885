import { generateKeyPairSync } from 'node:crypto'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { base32 } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'

type FakePinType = 'recursive' | 'direct'

/** The pins of a fake node. Direct pins are tracked separately, so that listing them needs no full scan, as in Kubo. */
class FakePins extends Map<string, FakePinType> {
  readonly #everDirect = new Set<string>()

  override set(cid: string, type: FakePinType): this {
    if (type === 'direct') this.#everDirect.add(cid)
    return super.set(cid, type)
  }

  /** The CIDs that may have a pin of this type. */
  candidates(type: string | null): Iterable<string> {
    return type === 'direct' ? this.#everDirect : this.keys()
  }
}

/** The blocks, pins and connections of a fake IPFS node. */
export class FakeRepo {
  readonly peerId = newPeerId()
  readonly pins = new FakePins()
  /** Pin names by CID. */
  readonly pinNames = new Map<string, string>()
  readonly peers = new Set<FakeRepo>()
  /** Maps /ipns names to their targets. */
  readonly names = new Map<string, string>()
  size = 0n
  storageMax = 10_000_000_000n
  /** If true, every requested block is available immediately. */
  everythingExists: boolean
  #blocks = new Map<string, { cid: CID; data: Uint8Array }>()

  constructor(everythingExists: boolean) {
    this.everythingExists = everythingExists
  }

  get blockCount(): number {
    return this.#blocks.size
  }

  /**
   * Stores a block, overwriting any corrupt copy of it. Kubo does the same when the block's key is not in its cache.
   */
  put(cid: CID, data: Uint8Array): void {
    const key = keyOf(cid)
    this.size += BigInt(data.length - (this.#blocks.get(key)?.data.length ?? 0))
    this.#blocks.set(key, { cid, data })
  }

  /** Deletes a block, and returns whether it existed. */
  remove(cid: CID): boolean {
    return this.#blocks.delete(keyOf(cid))
  }

  /** Flips one bit of a block, to simulate disk corruption. */
  damage(text: string): void {
    const cid = parse(text)
    const data = Uint8Array.from(this.local(cid) ?? [])
    data[data.length >> 1] = (data[data.length >> 1] ?? 0) ^ 1
    this.#blocks.set(keyOf(cid), { cid, data })
  }

  local(cid: CID): Uint8Array | undefined {
    return cid.multihash.code === 0 ? cid.multihash.digest : this.#blocks.get(keyOf(cid))?.data
  }

  /** Gets a block from this node or a connected one, and stores it. */
  fetch(cid: CID): Uint8Array | undefined {
    const here = this.local(cid)
    if (here !== undefined) return here
    for (const peer of this.peers) {
      const data = peer.local(cid)
      if (data === undefined) continue
      this.put(cid, data)
      return data
    }
    return this.everythingExists ? new Uint8Array() : undefined
  }

  /** Returns a block of the DAG that this node lacks, if any. Always undefined with `everythingExists`. */
  missing(root: string): string | undefined {
    return this.everythingExists ? undefined : this.lacks(root)
  }

  /** Returns a block of the DAG that is not stored locally, if any. */
  lacks(root: string): string | undefined {
    const waiting = [parse(root)]
    for (let cid = waiting.pop(); cid !== undefined; cid = waiting.pop()) {
      const data = this.local(cid)
      if (data === undefined) return textOf(cid)
      waiting.push(...linksOf(cid, data).map((link) => link.cid))
    }
    return undefined
  }

  /** Removes all unpinned blocks and returns their CIDs. */
  collect(): CID[] {
    const kept = new Set<string>()
    // By CID, since a block has no links under the raw codec.
    const walked = new Set<string>()
    for (const [text, type] of this.pins) {
      const waiting = [parse(text)]
      for (let cid = waiting.pop(); cid !== undefined; cid = waiting.pop()) {
        if (walked.has(textOf(cid))) continue
        if (type === 'recursive') walked.add(textOf(cid))
        kept.add(keyOf(cid))
        const data = this.local(cid)
        if (type === 'recursive' && data !== undefined) waiting.push(...linksOf(cid, data).map((link) => link.cid))
      }
    }
    const removed = [...this.#blocks].filter(([key]) => !kept.has(key))
    for (const [key, { data }] of removed) {
      this.#blocks.delete(key)
      this.size -= BigInt(data.length)
    }
    return removed.map(([, { cid }]) => CID.createV1(0x55, cid.multihash))
  }
}

/** All fake IPFS nodes in this process by peer ID, so that they can connect to each other. */
export const FAKES = new Map<string, FakeRepo>()

export interface FakeLink {
  name: string
  cid: CID
}

export const linksOf = (cid: CID, data: Uint8Array): FakeLink[] => {
  if (data.length === 0) return []
  if (cid.code === dagPb.code) {
    return dagPb.decode(data).Links.map(({ Name, Hash }) => ({ name: Name ?? '', cid: parse(Hash.toString()) }))
  }
  return cid.code === dagCbor.code ? linksIn(dagCbor.decode(data), '') : []
}

const linksIn = (value: unknown, name: string): FakeLink[] => {
  const cid = CID.asCID(value)
  if (cid !== null) return [{ name, cid }]
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return []
  return Object.entries(value).flatMap(([key, below]) => linksIn(below, key))
}

export const parse = (text: string): CID => CID.parse(text)
export const textOf = (cid: CID): string => (cid.version === 0 ? cid.toString() : cid.toString(base32.encoder))
const keyOf = (cid: CID): string => base58btc.encode(cid.multihash.bytes)

/** Generates an ed25519 key and returns its peer id. */
const newPeerId = (): string => {
  const spki = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'der' })
  return base58btc.baseEncode(Buffer.concat([Buffer.from([0, 36, 8, 1, 18, 32]), spki.subarray(-32)]))
}

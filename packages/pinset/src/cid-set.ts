import type { CidText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { FINGERPRINT_WORDS, fingerprintOf, PROCESS_SEEDS } from './cid-fingerprint.ts'
import { releasePages, withOwnPages } from './own-pages.ts'

const FIRST_SLOTS = 16
/**
 * The number of hash tables that the set is split into, each of which grows independently. With a million CIDs, growing
 * one large table would stall the event loop for 100 ms.
 */
const PARTITIONS = 256
/** A hash table of at least this size gets its memory directly from the OS, so that the memory can be returned. */
const PAGE_BYTES = 4096

/**
 * A compact set of CIDs. It stores only a 63-bit fingerprint of each CID, and uses 11 to 21 bytes per entry. As
 * strings, a million CIDs would take 150 MB. For two lists of a million CIDs each, the chance of a collision is one in
 * ten million.
 */
export class CidSet {
  /**
   * The hash tables. Each is created on first use, because many sets stay empty. For example, most of the sets created
   * during a check of the cluster's replicas are never filled.
   */
  readonly #partitions: (Partition | undefined)[] = []
  #seeds = PROCESS_SEEDS
  #size = 0

  /** Reads the result of `toBytes`, also in another process. Damaged bytes only lose entries. */
  static fromBytes(bytes: Uint8Array): CidSet {
    const words = new Uint32Array(new Uint8Array(bytes).buffer, 0, bytes.length >>> 2)
    const set = new CidSet()
    if (words.length >= FINGERPRINT_WORDS) set.#seeds = words.slice(0, FINGERPRINT_WORDS)
    for (let at = FINGERPRINT_WORDS; at < words.length; at += FINGERPRINT_WORDS)
      if (words[at + 1]) set.#insert(words.subarray(at, at + FINGERPRINT_WORDS))
    return set
  }

  /** The seeds, followed by the hash tables. */
  toBytes(): Uint8Array {
    const tables = [this.#seeds, ...this.#partitions.flatMap((partition) => partition?.slots ?? [])]
    return Buffer.concat(tables.map(({ buffer }) => new Uint8Array(buffer)))
  }

  get size(): number {
    return this.#size
  }

  add(cid: CidText): void {
    this.#insert(fingerprintOf(cid, this.#seeds))
  }

  #insert(fingerprint: Uint32Array): void {
    const index = indexOf(fingerprint)
    this.#partitions[index] ??= new Partition()
    if (this.#partitions[index].add(fingerprint)) this.#size++
  }

  has(cid: CidText): boolean {
    const fingerprint = fingerprintOf(cid, this.#seeds)
    return this.#partitions[indexOf(fingerprint)]?.has(fingerprint) ?? false
  }

  /** Empties the set and frees its memory explicitly, since V8 may never collect garbage on an idle peer. */
  clear(): void {
    if (this.#size === 0) return
    void freeIncrementally(
      this.#partitions.splice(0).flatMap((partition) => (partition === undefined ? [] : [partition.slots])),
    )
    this.#size = 0
  }
}

const indexOf = (fingerprint: Uint32Array): number => ((fingerprint[1] ?? 0) >>> 8) % PARTITIONS

class Partition {
  #slots = newSlots(FIRST_SLOTS)
  #mask = FIRST_SLOTS - 1
  #size = 0

  /** Returns false if the fingerprint was already in the set. */
  add(fingerprint: Uint32Array): boolean {
    if (!this.#insert(fingerprint, 0)) return false
    this.#size++
    if (this.#size * 4 > this.#mask * 3) this.#grow()
    return true
  }

  has(fingerprint: Uint32Array): boolean {
    for (let slot = (fingerprint[0] ?? 0) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      if (this.#isEmpty(slot)) return false
      if (this.#matches(slot, fingerprint, 0)) return true
    }
  }

  get slots(): Uint32Array<ArrayBuffer> {
    return this.#slots
  }

  /** Inserts the fingerprint that starts at offset `at` of `fingerprints`. */
  #insert(fingerprints: Uint32Array, at: number): boolean {
    for (let slot = (fingerprints[at] ?? 0) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      if (this.#matches(slot, fingerprints, at)) return false
      if (!this.#isEmpty(slot)) continue
      for (let word = 0; word < FINGERPRINT_WORDS; word++)
        this.#slots[slot * FINGERPRINT_WORDS + word] = fingerprints[at + word] ?? 0
      return true
    }
  }

  /**
   * Whether a slot of the hash table is unused. An unused slot has zero as its second word, which is never the case for
   * a fingerprint.
   */
  #isEmpty(slot: number): boolean {
    return this.#slots[slot * FINGERPRINT_WORDS + 1] === 0
  }

  #matches(slot: number, fingerprints: Uint32Array, at: number): boolean {
    for (let word = 0; word < FINGERPRINT_WORDS; word++)
      if (this.#slots[slot * FINGERPRINT_WORDS + word] !== fingerprints[at + word]) return false
    return true
  }

  #grow(): void {
    const old = this.#slots
    this.#mask = (this.#mask + 1) * 2 - 1
    this.#slots = newSlots(this.#mask + 1)
    for (let at = 0; at < old.length; at += FINGERPRINT_WORDS) if (old[at + 1] !== 0) this.#insert(old, at)
    free(old)
  }
}

function newSlots(count: number): Uint32Array<ArrayBuffer> {
  const bytes = count * FINGERPRINT_WORDS * Uint32Array.BYTES_PER_ELEMENT
  return new Uint32Array(bytes < PAGE_BYTES ? new ArrayBuffer(bytes) : withOwnPages(bytes))
}

function free({ buffer }: Uint32Array<ArrayBuffer>): void {
  if (buffer.resizable) releasePages(buffer)
}

/**
 * Frees the hash tables a few at a time. With a million CIDs, freeing all at once would stall the event loop for 10 ms.
 */
async function freeIncrementally(partitions: readonly Uint32Array<ArrayBuffer>[]): Promise<void> {
  for (const slots of partitions.filter(({ buffer }) => buffer.resizable)) {
    free(slots)
    await yieldToEventLoop()
  }
}

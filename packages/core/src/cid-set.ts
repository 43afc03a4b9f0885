import { randomInt } from 'node:crypto'
import type { CidText } from '@cluster/interface'
import { nextTurn } from '@cluster/runtime'
import { mixBits } from './mix-bits.ts'

const WORDS = 2
const FIRST_SLOTS = 16
const SEED_A = randomInt(2 ** 32)
const SEED_B = randomInt(2 ** 32)
/**
 * The set has so many parts, which grow one by one. With a million CIDs, one large set would hold up the event loop for
 * 100 ms.
 */
const PARTS = 256
/** From this size on, a part has pages of its own. */
const PAGE_BYTES = 4096

/**
 * A set of CIDs that takes 11 to 21 bytes for each; a million strings would take 150 MB. It holds fingerprints of 63
 * bits. Two lists of a million CIDs have a common fingerprint by chance in one of ten million cases. Each process
 * computes other fingerprints, so nobody can search for CIDs that have the same one.
 */
export class CidSet {
  readonly #parts = Array.from({ length: PARTS }, () => new Part())
  readonly #print = new Uint32Array(WORDS)
  #size = 0

  get size(): number {
    return this.#size
  }

  add(cid: CidText): void {
    if (this.#partOf(cid).add(this.#print)) this.#size++
  }

  has(cid: CidText): boolean {
    return this.#partOf(cid).has(this.#print)
  }

  /** Empties the set, and gives its memory back. In a peer at rest V8 may not search for garbage at all. */
  clear(): void {
    if (this.#size === 0) return
    void freeInTurns(this.#parts.map((part) => part.clear()))
    this.#size = 0
  }

  /** The part that the CID belongs to. Its fingerprint is in `#print` then. */
  #partOf(cid: CidText): Part {
    let a = SEED_A
    let b = SEED_B
    for (let i = 0; i < cid.length; i++) {
      const code = cid.charCodeAt(i)
      a = Math.imul(a ^ code, 0x01000193)
      b = Math.imul(b ^ code, 0x5bd1e995) ^ (b >>> 15)
    }
    this.#print[0] = mixBits(a ^ (b >>> 7))
    // Never zero, since zero marks an empty place.
    this.#print[1] = mixBits(b) | 1
    const part = this.#parts[(this.#print[1] >>> 8) % PARTS]
    if (part === undefined) throw new RangeError('no such part')
    return part
  }
}

class Part {
  #slots = newSlots(FIRST_SLOTS)
  #mask = FIRST_SLOTS - 1
  #size = 0

  /** Gives false if the fingerprint was in the set already. */
  add(print: Uint32Array): boolean {
    if (!this.#insert(print, 0)) return false
    this.#size++
    if (this.#size * 4 > this.#mask * 3) this.#grow()
    return true
  }

  has(print: Uint32Array): boolean {
    for (let slot = (print[0] ?? 0) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      if (this.#isEmpty(slot)) return false
      if (this.#matches(slot, print, 0)) return true
    }
  }

  /** Gives the slots that it had. */
  clear(): Uint32Array<ArrayBuffer> {
    const old = this.#slots
    this.#slots = newSlots(FIRST_SLOTS)
    this.#mask = FIRST_SLOTS - 1
    this.#size = 0
    return old
  }

  /** Inserts the fingerprint that begins at `at`. */
  #insert(prints: Uint32Array, at: number): boolean {
    for (let slot = (prints[at] ?? 0) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      if (this.#matches(slot, prints, at)) return false
      if (!this.#isEmpty(slot)) continue
      for (let word = 0; word < WORDS; word++) this.#slots[slot * WORDS + word] = prints[at + word] ?? 0
      return true
    }
  }

  #isEmpty(slot: number): boolean {
    return this.#slots[slot * WORDS + 1] === 0
  }

  #matches(slot: number, prints: Uint32Array, at: number): boolean {
    for (let word = 0; word < WORDS; word++) if (this.#slots[slot * WORDS + word] !== prints[at + word]) return false
    return true
  }

  #grow(): void {
    const old = this.#slots
    this.#mask = (this.#mask + 1) * 2 - 1
    this.#slots = newSlots(this.#mask + 1)
    for (let at = 0; at < old.length; at += WORDS) if (old[at + 1] !== 0) this.#insert(old, at)
    free(old)
  }
}

/** A buffer that can be resized gets its pages from the operating system, and not from the allocator, which would keep them. */
function newSlots(count: number): Uint32Array<ArrayBuffer> {
  const bytes = count * WORDS * Uint32Array.BYTES_PER_ELEMENT
  return new Uint32Array(bytes < PAGE_BYTES ? new ArrayBuffer(bytes) : new ArrayBuffer(bytes, { maxByteLength: bytes }))
}

/**
 * A buffer that only shrinks keeps its addresses. V8 would give those of all such buffers back in one turn of the event
 * loop, which takes 18 ms after a list of a million CIDs.
 */
function free({ buffer }: Uint32Array<ArrayBuffer>): void {
  if (buffer.resizable) buffer.transferToFixedLength(0)
}

/** At once, the parts of a million CIDs would hold up the event loop for 10 ms. */
async function freeInTurns(parts: readonly Uint32Array<ArrayBuffer>[]): Promise<void> {
  for (const slots of parts.filter(({ buffer }) => buffer.resizable)) {
    free(slots)
    await nextTurn()
  }
}

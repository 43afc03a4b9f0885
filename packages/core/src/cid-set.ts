import type { CidText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { PRINT_WORDS, printOf } from './cid-print.ts'
import { giveBack, withOwnPages } from './own-pages.ts'

const FIRST_SLOTS = 16
/**
 * The set has so many parts, which grow one by one. With a million CIDs, one large set would hold up the event loop for
 * 100 ms.
 */
const PARTS = 256
/** From this size on, a part has pages of its own. */
const PAGE_BYTES = 4096

/**
 * A set of CIDs that takes 11 to 21 bytes for each; a million strings would take 150 MB. It holds fingerprints of 63
 * bits. Two lists of a million CIDs have a common fingerprint by chance in one of ten million cases.
 */
export class CidSet {
  /** Created on first use: each survey of replicas makes several sets, which mostly stay empty. */
  readonly #parts: (Part | undefined)[] = []
  #size = 0

  get size(): number {
    return this.#size
  }

  add(cid: CidText): void {
    const print = printOf(cid)
    const index = indexOf(print)
    this.#parts[index] ??= new Part()
    if (this.#parts[index].add(print)) this.#size++
  }

  has(cid: CidText): boolean {
    const print = printOf(cid)
    return this.#parts[indexOf(print)]?.has(print) ?? false
  }

  /** Empties the set, and gives its memory back. In a peer at rest V8 may not search for garbage at all. */
  clear(): void {
    if (this.#size === 0) return
    void freeInTurns(this.#parts.splice(0).flatMap((part) => (part === undefined ? [] : [part.slots])))
    this.#size = 0
  }
}

const indexOf = (print: Uint32Array): number => ((print[1] ?? 0) >>> 8) % PARTS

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

  get slots(): Uint32Array<ArrayBuffer> {
    return this.#slots
  }

  /** Inserts the fingerprint that begins at `at`. */
  #insert(prints: Uint32Array, at: number): boolean {
    for (let slot = (prints[at] ?? 0) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      if (this.#matches(slot, prints, at)) return false
      if (!this.#isEmpty(slot)) continue
      for (let word = 0; word < PRINT_WORDS; word++) this.#slots[slot * PRINT_WORDS + word] = prints[at + word] ?? 0
      return true
    }
  }

  /** The second word of a fingerprint is never zero. */
  #isEmpty(slot: number): boolean {
    return this.#slots[slot * PRINT_WORDS + 1] === 0
  }

  #matches(slot: number, prints: Uint32Array, at: number): boolean {
    for (let word = 0; word < PRINT_WORDS; word++)
      if (this.#slots[slot * PRINT_WORDS + word] !== prints[at + word]) return false
    return true
  }

  #grow(): void {
    const old = this.#slots
    this.#mask = (this.#mask + 1) * 2 - 1
    this.#slots = newSlots(this.#mask + 1)
    for (let at = 0; at < old.length; at += PRINT_WORDS) if (old[at + 1] !== 0) this.#insert(old, at)
    free(old)
  }
}

function newSlots(count: number): Uint32Array<ArrayBuffer> {
  const bytes = count * PRINT_WORDS * Uint32Array.BYTES_PER_ELEMENT
  return new Uint32Array(bytes < PAGE_BYTES ? new ArrayBuffer(bytes) : withOwnPages(bytes))
}

function free({ buffer }: Uint32Array<ArrayBuffer>): void {
  if (buffer.resizable) giveBack(buffer)
}

/** At once, the parts of a million CIDs would hold up the event loop for 10 ms. */
async function freeInTurns(parts: readonly Uint32Array<ArrayBuffer>[]): Promise<void> {
  for (const slots of parts.filter(({ buffer }) => buffer.resizable)) {
    free(slots)
    await yieldToEventLoop()
  }
}

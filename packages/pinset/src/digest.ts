import { mixBits } from './mix-bits.ts'
import { endOfCid, timeOfRecord } from './pin-record.ts'
import type { StoreMeta } from './store-meta.ts'

/** The number of recent log entries for which the pinset digest is retained. These digests take half a megabyte. */
const RETAINED = 65_536
const WORD_BYTES = 4
const ENTRY_BYTES = 2 * WORD_BYTES

/**
 * An order-independent checksum over pins, in two 32-bit words. Pins can be added and subtracted again.
 *
 * It covers only each pin's CID and the time of its last write, in seconds. The other fields can differ between peers
 * with the same log: if a log entry omits a field, a Go peer reuses the value from the previous entry
 * (docs/internals/go/raft.md#omitted-fields).
 */
export class PinSum {
  a = 0
  b = 0

  add(record: Uint8Array): void {
    this.#change(record, 1)
  }

  remove(record: Uint8Array): void {
    this.#change(record, -1)
  }

  get text(): string {
    return textOf(this.a, this.b)
  }

  set text(digits: string) {
    this.a = Number.parseInt(digits.slice(0, 2 * WORD_BYTES), 16)
    this.b = Number.parseInt(digits.slice(2 * WORD_BYTES), 16)
  }

  #change(record: Uint8Array, times: 1 | -1): void {
    let a = 1
    let b = 2
    const mixIn = (word: number): void => {
      a = Math.imul(a ^ word, 0x85ebca6b)
      a ^= a >>> 15
      b = Math.imul(b ^ word, 0xc2b2ae35)
      b ^= b >>> 13
    }
    const end = endOfCid(record)
    let at = 0
    for (; at + WORD_BYTES <= end; at += WORD_BYTES) mixIn(wordAt(record, at))
    for (; at < end; at++) mixIn(record[at] ?? 0)
    mixIn(timeOfRecord(record))
    this.a = (this.a + times * mixBits(a)) >>> 0
    this.b = (this.b + times * mixBits(b)) >>> 0
  }
}

const wordAt = (bytes: Uint8Array, at: number): number =>
  (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24)

const textOf = (...words: readonly number[]): string =>
  words.map((word) => word.toString(16).padStart(2 * WORD_BYTES, '0')).join('')

/** The digest of the pinset after each recent log entry. Peers with the same log have the same digests. */
export class Digests {
  /** The checksum of all pins. Until `complete` is called, it covers only the changes since startup. */
  readonly #sum = new PinSum()
  /**
   * The pinset digests after recent log entries: a ring buffer with two 32-bit words per entry, indexed by log index.
   */
  readonly #trail = new Uint32Array(2 * RETAINED)
  #first: number
  #last: number
  #isComplete: boolean

  constructor({ applied, count, digest, trail = '' }: StoreMeta) {
    const earlier = Buffer.from(trail, 'base64')
    this.#first = applied - Math.min(Math.floor(earlier.length / ENTRY_BYTES), applied, RETAINED - 1)
    this.#last = applied
    for (let index = this.#first; index < applied; index++) {
      const at = earlier.length - (applied - index) * ENTRY_BYTES
      this.#record(index, earlier.readUInt32LE(at), earlier.readUInt32LE(at + WORD_BYTES))
    }
    this.#isComplete = count === 0 || digest !== undefined
    if (digest !== undefined) this.#sum.text = digest
    this.#record(applied)
  }

  get isComplete(): boolean {
    return this.#isComplete
  }

  /** Records that log entry `index` replaced the pin record `before` with `after`. Must be called in log order. */
  change(index: number, before: Uint8Array | undefined, after: Uint8Array | undefined): void {
    this.advance(index - 1)
    if (before !== undefined) this.#sum.remove(before)
    if (after !== undefined) this.#sum.add(after)
  }

  /** Records that all entries up to `to` are applied. */
  advance(to: number): void {
    for (let index = Math.max(this.#last, to - RETAINED) + 1; index <= to; index++) this.#record(index)
    this.#last = Math.max(this.#last, to)
    this.#first = Math.max(this.#first, this.#last - RETAINED + 1)
  }

  /**
   * Adds the checksum of the pins that existed at startup, which is computed in the background. Until this call, no
   * pinset digest is available.
   */
  complete({ a, b }: PinSum): void {
    this.#sum.a = (this.#sum.a + a) >>> 0
    this.#sum.b = (this.#sum.b + b) >>> 0
    for (let slot = 0; slot < this.#trail.length; slot += 2) {
      this.#trail[slot] = (this.#trail[slot] ?? 0) + a
      this.#trail[slot + 1] = (this.#trail[slot + 1] ?? 0) + b
    }
    this.#isComplete = true
  }

  /** The pinset digest after log entry `index`. Undefined if that digest is not known yet or no longer retained. */
  at(index: number): string | undefined {
    if (!this.#isComplete || index < this.#first || index > this.#last) return undefined
    const slot = slotOf(index)
    return textOf(this.#trail[slot] ?? 0, this.#trail[slot + 1] ?? 0)
  }

  /** The current digest, to be persisted in the store's metadata with each write. */
  get saved(): Pick<StoreMeta, 'digest'> {
    return this.#isComplete ? { digest: this.#sum.text } : {}
  }

  /**
   * Like `saved`, plus the digests after recent log entries (`trail`). The trail is too large to persist with every
   * write, so it is written only when the store is closed.
   */
  get allSaved(): Pick<StoreMeta, 'digest' | 'trail'> {
    if (!this.#isComplete) return {}
    const earlier = Buffer.alloc((this.#last - this.#first) * ENTRY_BYTES)
    for (let index = this.#first, at = 0; index < this.#last; index++, at += ENTRY_BYTES) {
      const slot = slotOf(index)
      earlier.writeUInt32LE(this.#trail[slot] ?? 0, at)
      earlier.writeUInt32LE(this.#trail[slot + 1] ?? 0, at + WORD_BYTES)
    }
    return { ...this.saved, trail: earlier.toString('base64') }
  }

  #record(index: number, a = this.#sum.a, b = this.#sum.b): void {
    const slot = slotOf(index)
    this.#trail[slot] = a
    this.#trail[slot + 1] = b
  }
}

const slotOf = (index: number): number => 2 * (index % RETAINED)

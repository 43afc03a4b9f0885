import { hash, randomBytes } from 'node:crypto'

/** The first strings are kept as they are, so that the many small sets cost neither hashes nor tables. */
const PLAIN = { count: 4_096, length: 128 }
/** Each table grows on its own, so that growing neither stalls the event loop nor needs twice the memory. */
const TABLES = 1_024
/** Double hashing takes 50 probes at this load, in return for tables that are nearly full. */
const MAX_LOAD = 0.98
const MIN_LOAD = 0.94
/**
 * A table also grows by its size, up to this many slots, which are 2 MB in all. In steps of 4% alone, a set would leave
 * 25 times its memory in old tables, which only a full garbage collection frees.
 */
const SPARE_SLOTS = 128
/** The first word of a slot without a fingerprint. A search goes on past a tombstone. */
const FREE = 0
const TOMBSTONE = 1
/** Secret, so that nobody can search for strings that collide. */
const SALT = randomBytes(15).toString('base64')

export interface FingerprintOptions {
  /**
   * With 14 bytes, the default, a fingerprint has 122 bits, so two collide as rarely as two random UUIDs. With 4, a set
   * of a million strings claims one in four million others.
   */
  readonly bytes?: 4 | 14
  /** Whether each string has a rank, which takes 4 more bytes. */
  readonly isRanked?: boolean
}

/** The slots of a table have 16-bit words: the fingerprint, and then the rank. */
interface Table {
  words: Uint16Array
  slots: number
  size: number
  tombstones: number
}

/** A set of strings that, once large, stores only fingerprints, outside the heap. Unlike a `Set`, it has no limit of 2^24. */
export class FingerprintSet {
  /** The first strings, with their ranks. */
  readonly #plain = new Map<string, number>()
  readonly #tables: (Table | undefined)[] = []
  readonly #printWords: number
  readonly #slotWords: number
  /** The number of fingerprints. */
  #size = 0

  constructor({ bytes = 14, isRanked = false }: FingerprintOptions = {}) {
    this.#printWords = bytes / 2
    this.#slotWords = this.#printWords + (isRanked ? 2 : 0)
  }

  get size(): number {
    return this.#plain.size + this.#size
  }

  has(text: string): boolean {
    return this.#plain.has(text) || this.#locate(text) !== undefined
  }

  delete(text: string): void {
    if (this.#plain.delete(text)) return
    const found = this.#locate(text)
    if (found === undefined) return
    found.table.words[found.at] = TOMBSTONE
    found.table.tombstones++
    found.table.size--
    this.#size--
  }

  /** Returns whether the string is new or, in a ranked set, has a higher rank than before. A rank is below 2^32. */
  add(text: string, rank = 0): boolean {
    const before = this.#plain.get(text)
    const fits = this.#size === 0 && this.#plain.size < PLAIN.count && text.length <= PLAIN.length
    if (before === undefined && !fits) return this.#addPrint(text, rank)
    if (before !== undefined && (this.#slotWords === this.#printWords || rank <= before)) return false
    this.#plain.set(text, rank)
    return true
  }

  #addPrint(text: string, rank: number): boolean {
    const print = fingerprintOf(text)
    const index = tableOf(print)
    this.#tables[index] ??= { words: new Uint16Array(2 * this.#slotWords), slots: 2, size: 0, tombstones: 0 }
    const table = this.#tables[index]
    if (table.size + table.tombstones + 1 > table.slots * MAX_LOAD) this.#resize(table)
    const { words } = table
    const at = this.#find(table, print, 0)
    const isNew = words[at] === FREE
    if (isNew) {
      for (let i = 0; i < this.#printWords; i++) words[at + i] = print[i] ?? 0
      table.size++
      this.#size++
    }
    const rankAt = at + this.#printWords
    if (this.#slotWords === this.#printWords || rank <= uint32At(words, rankAt)) return isNew
    words[rankAt] = rank >>> 16
    words[rankAt + 1] = rank
    return true
  }

  #locate(text: string): { table: Table; at: number } | undefined {
    if (this.#size === 0) return undefined
    const print = fingerprintOf(text)
    const table = this.#tables[tableOf(print)]
    if (table === undefined) return undefined
    const at = this.#find(table, print, 0)
    return table.words[at] === FREE ? undefined : { table, at }
  }

  /** The offset of the slot that has the fingerprint at `source[from]`, or else of the free slot that it would get. */
  #find({ words, slots }: Table, source: Uint16Array, from: number): number {
    const start = uint32At(source, from)
    const step = 1 + ((Math.imul(start, 0x9e3779b1) >>> 1) % (slots - 1))
    for (let slot = (start >>> 1) % slots; ; slot += slot + step < slots ? step : step - slots) {
      const at = slot * this.#slotWords
      if (words[at] === FREE) return at
      let same = 0
      while (same < this.#printWords && words[at + same] === source[from + same]) same++
      if (same === this.#printWords) return at
    }
  }

  #resize(table: Table): void {
    const old = table.words
    // With a prime number of slots, every step reaches all of them.
    table.slots = primeFrom(Math.ceil(table.size / MIN_LOAD) + Math.min(table.size, SPARE_SLOTS) + 3)
    table.tombstones = 0
    table.words = new Uint16Array(table.slots * this.#slotWords)
    for (let from = 0; from < old.length; from += this.#slotWords) {
      if (old[from] === FREE || old[from] === TOMBSTONE) continue
      const to = this.#find(table, old, from)
      for (let i = 0; i < this.#slotWords; i++) table.words[to + i] = old[from + i] ?? 0
    }
  }
}

/** Callers look up one string in several sets, which then share its hash. */
const last = { text: undefined as string | undefined, print: new Uint16Array(8) }

/** The result is valid until the next call. */
function fingerprintOf(text: string): Uint16Array {
  const { print } = last
  if (text === last.text) return print
  const digest = hash('sha256', SALT + text, 'binary')
  for (let i = 0; i < print.length; i++) print[i] = (digest.charCodeAt(2 * i) << 8) | digest.charCodeAt(2 * i + 1)
  print[0] = Math.max(print[0] ?? 0, TOMBSTONE + 1)
  last.text = text
  return print
}

/** No slot stores this word, so the choice of the table adds 10 bits to the fingerprint. */
const tableOf = (print: Uint16Array): number => (print[7] ?? 0) % TABLES

const uint32At = (words: Uint16Array, at: number): number => (words[at] ?? 0) * 0x10000 + (words[at + 1] ?? 0)

function primeFrom(min: number): number {
  for (let n = min; ; n++) {
    let divisor = 2
    while (divisor * divisor <= n && n % divisor !== 0) divisor++
    if (divisor * divisor > n) return n
  }
}

import { type Batch, fromJson, type Level, scan, toJson } from './level.ts'

/** At least this many of the latest changes are kept. */
const CHANGES_KEPT = 20_000

export interface JournalEntry {
  readonly key: string
  readonly note?: string | undefined
}

const keyOf = (first: number): string => `j${String(first).padStart(16, '0')}`

/** Numbers the changes of a replica, and keeps the keys of the latest ones, for a consumer that has lost them in a crash. */
export class Journal {
  readonly #level: Level
  /** The number of the first change in each record, in ascending order. */
  readonly #firsts: number[] = []
  #sequence = 0

  private constructor(level: Level) {
    this.#level = level
  }

  static async open(level: Level): Promise<Journal> {
    const journal = new Journal(level)
    for await (const [first, entries] of journal.#records()) {
      journal.#firsts.push(first)
      journal.#sequence = first + entries.length - 1
    }
    return journal
  }

  /** The number of the latest change. */
  get sequence(): number {
    return this.#sequence
  }

  /** Adds entries to `batch`. Call the returned function once the batch is written. */
  append(entries: readonly JournalEntry[], batch: Batch): () => void {
    if (entries.length === 0) return () => {}
    const first = this.#sequence + 1
    batch.put(keyOf(first), toJson(entries.map(({ key, note }) => ({ key, note }))))
    let outdated = 0
    for (; (this.#firsts[outdated + 1] ?? first) < first - CHANGES_KEPT; outdated++)
      batch.del(keyOf(this.#firsts[outdated] ?? 0))
    return () => {
      this.#firsts.splice(0, outdated)
      this.#firsts.push(first)
      this.#sequence += entries.length
    }
  }

  /** The entries after change number `sequence`, or undefined if they are no longer kept. */
  async after(sequence: number): Promise<readonly JournalEntry[] | undefined> {
    if (sequence >= this.#sequence) return []
    if (sequence + 1 < (this.#firsts[0] ?? 0)) return undefined
    const found: (readonly JournalEntry[])[] = []
    for await (const [first, entries] of this.#records()) found.push(entries.slice(Math.max(0, sequence + 1 - first)))
    return found.flat()
  }

  async *#records(): AsyncGenerator<readonly [number, readonly JournalEntry[]]> {
    for await (const found of scan(this.#level, 'j'))
      for (const [first, bytes] of found) yield [Number(first), fromJson(bytes)]
  }
}

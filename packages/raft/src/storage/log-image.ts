import type { Entry, HardState, Index, SnapshotMeta } from '../core/types.ts'
import { FormatError } from './bytes.ts'
import type { LogRecord } from './record.ts'

/** The in-memory state built by replaying log records. */
export class LogImage {
  hardState: HardState = { term: 0, vote: undefined }
  entries: Entry[] = []
  /** The index before the first entry. Undefined until a record establishes it. */
  #base: Index | undefined

  get lastIndex(): Index {
    return (this.#base ?? 0) + this.entries.length
  }

  /** Throws FormatError if the record is inconsistent with the preceding ones. */
  apply(record: LogRecord): void {
    switch (record.type) {
      case 'hard-state':
        this.hardState = record.hardState
        return
      case 'truncate':
        this.truncate(record.from)
        return
      case 'reset':
        this.reset(record.index)
        return
      case 'entry':
        this.append(record.entry)
    }
  }

  append(entry: Entry): void {
    // The first replayed entry can have any index, since older entries may have been deleted.
    this.#base ??= entry.index - 1
    if (entry.index !== this.lastIndex + 1)
      throw new FormatError(`entry ${entry.index} follows entry ${this.lastIndex}`)
    this.entries.push(entry)
  }

  truncate(from: Index): void {
    if (this.#base === undefined) return
    this.#base = Math.min(this.#base, from - 1)
    this.entries.length = Math.min(this.entries.length, from - 1 - this.#base)
  }

  /** Empties the log. The next entry is `index + 1`. */
  reset(index: Index): void {
    this.entries = []
    this.#base = index
  }

  /** Drops entries below `index`. */
  dropBelow(index: Index): void {
    if (this.#base === undefined) return
    const dropped = Math.min(Math.max(0, index - 1 - this.#base), this.entries.length)
    this.entries = this.entries.slice(dropped)
    this.#base += dropped
  }

  /** Describes the gap between the newest snapshot and the log, if there is one. */
  gapTo(snapshot: SnapshotMeta | undefined, hasFile: boolean): string | undefined {
    if (snapshot && !hasFile) return 'there is a snapshot, but no log'
    const covered = snapshot?.index ?? 0
    const start = (this.#base ?? 0) + 1
    if (start > covered + 1) return `the log starts at entry ${start}, but the newest snapshot ends at ${covered}`
    return undefined
  }

  /**
   * Whether `snapshot` replaces the entire log (Raft paper, section 7). It does if the log ends before the snapshot's
   * index, or has a different term at that index. This happens after a crash between writing a snapshot and resetting
   * the log.
   */
  isSupersededBy(snapshot: SnapshotMeta): boolean {
    if (this.lastIndex < snapshot.index) return true
    const first = this.entries[0]
    const same = first && this.entries[snapshot.index - first.index]
    return same !== undefined && same.term !== snapshot.term
  }
}

/**
 * Returns the hard state to use after a crash interrupted the installation of a snapshot. If the stored term is older
 * than the snapshot's, the result has the snapshot's term and no vote. That is safe, because this server grants a vote
 * only after storing its term.
 */
export const hardStateWith = (hardState: HardState, { term }: SnapshotMeta): HardState =>
  hardState.term >= term ? hardState : { ...hardState, term, vote: undefined }

/** Throws unless `entries` directly follow `last`. Called before anything is written. */
export function checkContinues(last: Index, entries: readonly Entry[]): void {
  let expected = last + 1
  for (const { index } of entries) {
    if (index !== expected) throw new RangeError(`entry ${index} cannot follow entry ${expected - 1}`)
    expected++
  }
}

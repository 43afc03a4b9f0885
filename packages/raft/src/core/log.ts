import { invariant } from './invariants.ts'
import type { Entry, Index, SnapshotMeta, Term } from './types.ts'

/** What an entry costs in memory and on the wire besides its data. */
const ENTRY_OVERHEAD_BYTES = 64
const SERVER_BYTES = 80

/** The size of an entry wherever bytes are limited. */
export function entryBytes(entry: Pick<Entry, 'data' | 'configuration'>): number {
  const servers = entry.configuration?.servers.length ?? 0
  return ENTRY_OVERHEAD_BYTES + entry.data.length + servers * SERVER_BYTES
}

/**
 * The entries after `base`, the last one that was deleted because a snapshot covers it. `commit` is how far they are
 * committed, `handed` how far they were given to the state machine, which is only done with entries that are on disk
 * here, and `applied` how far it has applied them.
 */
export class RaftLog {
  #entries: Entry[] = []
  #baseIndex: Index = 0
  #baseTerm: Term = 0
  #bytes = 0
  #commit: Index = 0
  #persisted: Index = 0
  #handed: Index = 0
  #applied: Index = 0

  get baseIndex(): Index {
    return this.#baseIndex
  }
  get lastIndex(): Index {
    return this.#baseIndex + this.#entries.length
  }
  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#baseTerm
  }
  get commit(): Index {
    return this.#commit
  }
  /** Durable up to here. */
  get persisted(): Index {
    return this.#persisted
  }
  get applied(): Index {
    return this.#applied
  }
  get bytes(): number {
    return this.#bytes
  }
  get length(): number {
    return this.#entries.length
  }

  at(index: Index): Entry | undefined {
    return this.#entries[index - this.#baseIndex - 1]
  }

  /** Undefined if the log does not have the entry, or not any more. */
  termAt(index: Index): Term | undefined {
    if (index === this.#baseIndex) return this.#baseTerm
    return this.#entries[index - this.#baseIndex - 1]?.term
  }

  /**
   * Whether the entry at `index` is of `term`. That is true of everything that a snapshot covers, since it is
   * committed.
   */
  matches(index: Index, term: Term): boolean {
    return index < this.#baseIndex || this.termAt(index) === term
  }

  /** Whether a log that ends so has everything that could be committed here (paper 5.4.1). */
  isNotAheadOf(lastIndex: Index, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /** Entries from `from` on: one at least, if there is one, and no more than both limits allow. */
  slice(from: Index, entriesMax: number, bytesMax: number): readonly Entry[] {
    const start = from - this.#baseIndex - 1
    invariant(start >= 0, 'entries are read after the base', { from, base: this.#baseIndex })
    let bytes = 0
    let end = start
    while (end < this.#entries.length && end - start < entriesMax) {
      const entry = this.#entries[end]
      if (entry === undefined) break
      bytes += entryBytes(entry)
      if (bytes > bytesMax && end > start) break
      end++
    }
    return this.#entries.slice(start, end)
  }

  entriesAfter(index: Index): readonly Entry[] {
    return this.#entries.slice(Math.max(index - this.#baseIndex, 0))
  }

  append(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, 'the log has no holes', { index: entry.index, last: this.lastIndex })
    invariant(entry.term >= this.lastTerm, 'terms never fall along the log', { term: entry.term, last: this.lastTerm })
    this.#entries.push(entry)
    this.#bytes += entryBytes(entry)
  }

  truncateFrom(index: Index): void {
    invariant(index > this.#commit, 'committed entries are never truncated', { index, commit: this.#commit })
    for (const entry of this.#entries.splice(index - this.#baseIndex - 1)) this.#bytes -= entryBytes(entry)
    this.#persisted = Math.min(this.#persisted, index - 1)
  }

  /** True if the commit index rose. */
  commitTo(index: Index): boolean {
    if (index <= this.#commit) return false
    invariant(index <= this.lastIndex, 'only what is in the log is committed', { index, last: this.lastIndex })
    this.#commit = index
    return true
  }

  persistedTo(index: Index): void {
    invariant(index <= this.lastIndex, 'only what is in the log is durable', { index, last: this.lastIndex })
    this.#persisted = Math.max(this.#persisted, index)
  }

  /** The entries that may be applied now. Each is given once, in order. */
  takeCommitted(): readonly Entry[] {
    const to = Math.min(this.#commit, this.#persisted)
    if (to <= this.#handed) return []
    const committed = this.#entries.slice(this.#handed - this.#baseIndex, to - this.#baseIndex)
    this.#handed = to
    return committed
  }

  appliedTo(index: Index): void {
    // A snapshot may have been installed meanwhile, which covers what was still being applied.
    if (index <= this.#applied) return
    invariant(index <= this.#handed, 'only what was handed out is applied', { index, handed: this.#handed })
    this.#applied = index
  }

  /** Deletes the entries up to `index`, which a snapshot on disk covers. */
  dropTo(index: Index): void {
    if (index <= this.#baseIndex) return
    invariant(index <= this.#applied, 'only what was applied is compacted', { index, applied: this.#applied })
    const term = this.termAt(index)
    invariant(term !== undefined, 'a compaction ends in the log', { index, last: this.lastIndex })
    for (const entry of this.#entries.splice(0, index - this.#baseIndex)) this.#bytes -= entryBytes(entry)
    this.#baseIndex = index
    this.#baseTerm = term
  }

  /**
   * Up to where the log may be deleted when a snapshot covers `snapshotIndex`. Some entries stay for followers that
   * lag.
   */
  compactionPoint(snapshotIndex: Index, keep: { entries: number; bytes: number }): Index {
    let index = snapshotIndex
    let bytes = 0
    while (index > this.#baseIndex && snapshotIndex - index < keep.entries) {
      const entry = this.#entries[index - this.#baseIndex - 1]
      if (entry === undefined) break
      bytes += entryBytes(entry)
      if (bytes > keep.bytes) break
      index--
    }
    return index
  }

  /** A snapshot replaces everything, and counts as applied. It is on disk when its write is done. */
  reset(meta: Pick<SnapshotMeta, 'index' | 'term'>): void {
    invariant(meta.index > this.#commit, 'a snapshot that is installed is ahead', {
      index: meta.index,
      commit: this.#commit,
    })
    this.#entries = []
    this.#bytes = 0
    this.#baseIndex = meta.index
    this.#baseTerm = meta.term
    this.#commit = meta.index
    this.#handed = meta.index
    this.#applied = meta.index
    this.#persisted = 0
  }

  /** The log as it was found on disk. It is committed as far as the snapshot and the state machine reach. */
  static restore(
    snapshot: Pick<SnapshotMeta, 'index' | 'term'> | undefined,
    entries: readonly Entry[],
    applied: Index,
  ): RaftLog {
    const log = new RaftLog()
    const [first, ...rest] = entries
    const reachesBelow = first !== undefined && first.index > 1 && first.index <= (snapshot?.index ?? 0)
    // The term of the entry before the first one is not known, so the first one becomes the base.
    const base = reachesBelow ? first : first?.index === 1 ? undefined : snapshot
    log.#baseIndex = base?.index ?? 0
    log.#baseTerm = base?.term ?? 0
    for (const entry of reachesBelow ? rest : entries) log.append(entry)
    if (snapshot !== undefined) {
      invariant(log.matches(snapshot.index, snapshot.term), 'log and snapshot belong together', {
        snapshotIndex: snapshot.index,
        snapshotTerm: snapshot.term,
        logTerm: log.termAt(snapshot.index),
        base: log.#baseIndex,
        last: log.lastIndex,
      })
    }
    invariant(applied >= log.#baseIndex && applied <= log.lastIndex, 'the state machine continues in the log', {
      applied,
      base: log.#baseIndex,
      last: log.lastIndex,
    })
    log.#persisted = log.lastIndex
    log.#commit = Math.max(snapshot?.index ?? 0, applied)
    log.#handed = applied
    log.#applied = applied
    return log
  }
}

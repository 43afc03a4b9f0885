import { invariant } from './invariants.ts'
import type { Entry, Index, SnapshotMeta, Term } from './types.ts'

/** Per-entry overhead in memory and on the wire, in addition to the data. */
const ENTRY_OVERHEAD_BYTES = 64
const SERVER_BYTES = 80

/** The size of an entry, as counted against all byte limits. */
export function entryBytes(entry: Pick<Entry, 'data' | 'configuration'>): number {
  const servers = entry.configuration?.servers.length ?? 0
  return ENTRY_OVERHEAD_BYTES + entry.data.length + servers * SERVER_BYTES
}

/**
 * Small data is often a view of a 64 kB pool, all of which it keeps in memory. In a quiet cluster, each entry would
 * keep another pool, which no byte limit counts.
 */
function withOwnData(entry: Entry): Entry {
  const { data } = entry
  // The `slice` of a Buffer would not copy.
  return data.length === data.buffer.byteLength ? entry : { ...entry, data: Uint8Array.prototype.slice.call(data) }
}

/**
 * The in-memory log. It holds the entries after `base`, which is the last compacted entry. `commit` is the commit
 * index. `handed` is the last entry passed to the state machine; only locally persisted entries are passed. `applied`
 * is the last entry that the state machine has finished applying.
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
  /** The last index that is durable on the local disk. */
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

  /** The term of the entry at `index`. Undefined if the entry does not exist or was compacted. */
  termAt(index: Index): Term | undefined {
    if (index === this.#baseIndex) return this.#baseTerm
    return this.#entries[index - this.#baseIndex - 1]?.term
  }

  /** Whether the entry at `index` has `term`. Compacted entries always match, since they are committed. */
  matches(index: Index, term: Term): boolean {
    return index < this.#baseIndex || this.termAt(index) === term
  }

  /** Whether a log ending at `lastIndex` and `lastTerm` is at least as up to date as this one (paper 5.4.1). */
  isNotAheadOf(lastIndex: Index, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /**
   * Returns the entries starting at `from`, limited by `entriesMax` and `bytesMax`. Returns at least one entry if any
   * exists.
   */
  slice(from: Index, entriesMax: number, bytesMax: number): readonly Entry[] {
    const start = from - this.#baseIndex - 1
    invariant(start >= 0, 'compacted entries are never read', { from, base: this.#baseIndex })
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
    invariant(entry.index === this.lastIndex + 1, 'the log has no gaps', { index: entry.index, last: this.lastIndex })
    invariant(entry.term >= this.lastTerm, 'terms never decrease along the log', {
      term: entry.term,
      last: this.lastTerm,
    })
    this.#entries.push(withOwnData(entry))
    this.#bytes += entryBytes(entry)
  }

  truncateFrom(index: Index): void {
    invariant(index > this.#commit, 'committed entries are never truncated', { index, commit: this.#commit })
    for (const entry of this.#entries.splice(index - this.#baseIndex - 1)) this.#bytes -= entryBytes(entry)
    this.#persisted = Math.min(this.#persisted, index - 1)
  }

  /** Returns true if the commit index advanced. */
  commitTo(index: Index): boolean {
    if (index <= this.#commit) return false
    invariant(index <= this.lastIndex, 'the commit index is within the log', { index, last: this.lastIndex })
    this.#commit = index
    return true
  }

  persistedTo(index: Index): void {
    invariant(index <= this.lastIndex, 'the persisted index is within the log', { index, last: this.lastIndex })
    this.#persisted = Math.max(this.#persisted, index)
  }

  /** The entries that are ready to apply. Each is returned once, in order. */
  takeCommitted(): readonly Entry[] {
    const to = Math.min(this.#commit, this.#persisted)
    if (to <= this.#handed) return []
    const committed = this.#entries.slice(this.#handed - this.#baseIndex, to - this.#baseIndex)
    this.#handed = to
    return committed
  }

  appliedTo(index: Index): void {
    // A snapshot installed in the meantime may already cover the entries that were being applied.
    if (index <= this.#applied) return
    invariant(index <= this.#handed, 'only entries passed to the state machine are applied', {
      index,
      handed: this.#handed,
    })
    this.#applied = index
  }

  /** Deletes the entries up to `index`, which a snapshot on disk covers. */
  dropTo(index: Index): void {
    if (index <= this.#baseIndex) return
    invariant(index <= this.#applied, 'only applied entries are compacted', { index, applied: this.#applied })
    const term = this.termAt(index)
    invariant(term !== undefined, 'the compaction index is within the log', { index, last: this.lastIndex })
    for (const entry of this.#entries.splice(0, index - this.#baseIndex)) this.#bytes -= entryBytes(entry)
    this.#baseIndex = index
    this.#baseTerm = term
  }

  /**
   * The index up to which the log can be compacted, given a snapshot at `snapshotIndex`. Some entries before the
   * snapshot are retained for slow followers; `keep` limits their number and total size.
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

  /**
   * Replaces the log with a snapshot. The snapshot counts as applied immediately, but as persisted only once its disk
   * write completes.
   */
  reset(meta: Pick<SnapshotMeta, 'index' | 'term'>): void {
    invariant(meta.index > this.#commit, 'an installed snapshot is ahead of the commit index', {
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

  /** Rebuilds the log from disk. Entries covered by the snapshot or the state machine are known to be committed. */
  static restore(
    snapshot: Pick<SnapshotMeta, 'index' | 'term'> | undefined,
    entries: readonly Entry[],
    applied: Index,
  ): RaftLog {
    const log = new RaftLog()
    const [first, ...rest] = entries
    const reachesBelow = first !== undefined && first.index > 1 && first.index <= (snapshot?.index ?? 0)
    // If the snapshot covers the first stored entry, the term of the entry before that one is unknown. The first stored
    // entry is then treated as the last compacted entry, which is the base of the log.
    const base = reachesBelow ? first : first?.index === 1 ? undefined : snapshot
    log.#baseIndex = base?.index ?? 0
    log.#baseTerm = base?.term ?? 0
    for (const entry of reachesBelow ? rest : entries) log.append(entry)
    if (snapshot !== undefined) {
      invariant(log.matches(snapshot.index, snapshot.term), 'the log matches the snapshot', {
        snapshotIndex: snapshot.index,
        snapshotTerm: snapshot.term,
        logTerm: log.termAt(snapshot.index),
        base: log.#baseIndex,
        last: log.lastIndex,
      })
    }
    invariant(applied >= log.#baseIndex && applied <= log.lastIndex, 'the applied index is within the log', {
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

import type { RaftCore } from '../../src/core/raft-core.ts'
import type { Entry, Index, NodeId, RaftOutput, RaftStatus, Term } from '../../src/core/types.ts'
import { EntryType } from '../../src/core/types.ts'
import { type Checkers, Violation } from './checkers.ts'
import type { Stored } from './disk.ts'

/**
 * Reconstructs the log of one Raft core from the core's outputs, including entries that are not durable yet. Also
 * checks the invariants that involve only that core.
 */
export class LogView {
  #baseIndex: Index
  #baseTerm: Term
  readonly #entries: Entry[]
  readonly #id: NodeId
  readonly #tailEntriesMax: number
  #term: Term
  #commit: Index

  constructor(core: RaftCore, { entries, snapshot }: Stored, tailEntriesMax: number) {
    const status = core.status()
    this.#id = status.id
    this.#baseIndex = baseOf(status)
    const base = entries.find((entry) => entry.index === this.#baseIndex)
    this.#baseTerm = base?.term ?? snapshot?.meta.term ?? 0
    this.#entries = entries.filter((entry) => entry.index > this.#baseIndex)
    this.#tailEntriesMax = tailEntriesMax
    this.#term = status.term
    this.#commit = status.commit
  }

  get baseIndex(): Index {
    return this.#baseIndex
  }

  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#baseTerm
  }

  termAt(index: Index): Term | undefined {
    return this.#entries[index - this.#baseIndex - 1]?.term
  }

  take(core: RaftCore, output: RaftOutput, checkers: Checkers): void {
    const { snapshot, truncateFrom, entries, committed } = output
    if (output.term < this.#term) throw new Violation('terms never decrease', { id: this.#id, term: output.term })
    this.#term = output.term
    // Most outputs contain only messages.
    if ((snapshot ?? truncateFrom ?? entries[0] ?? committed[0]) === undefined) return
    const status = core.status()
    this.#check(status)
    if (snapshot !== undefined) {
      checkers.snapshot(this.#id, snapshot)
      this.#baseIndex = snapshot.index
      this.#baseTerm = snapshot.term
      this.#entries.length = 0
    }
    if (truncateFrom !== undefined) this.#entries.length = Math.max(0, truncateFrom - this.#baseIndex - 1)
    for (const entry of entries) {
      if (entry.index !== this.#baseIndex + this.#entries.length + 1) {
        throw new Violation('the log has no gaps', { id: this.#id, index: entry.index, base: this.#baseIndex })
      }
      checkers.appended(this.#id, entry, this.lastTerm)
      this.#entries.push(entry)
    }
    this.#dropTo(baseOf(status))
    this.#checkRoom(status)
  }

  #dropTo(base: Index): void {
    if (base <= this.#baseIndex) return
    this.#baseTerm = this.#entries.splice(0, base - this.#baseIndex).at(-1)?.term ?? this.#baseTerm
    this.#baseIndex = base
  }

  #check({ term, commit, lastIndex, applied }: RaftStatus): void {
    const id = this.#id
    if (commit < this.#commit) throw new Violation('the commit index never decreases', { id, commit })
    if (applied > commit || commit > lastIndex || term < this.#term) {
      throw new Violation('bounds hold', { id, applied, commit, lastIndex })
    }
    this.#commit = commit
  }

  /**
   * Checks the size limit of the in-memory log. Entries that a leader appends on its own initiative (noops, and entries
   * that readmit a server) are exempt.
   */
  #checkRoom({ tailEntries, applied, commit }: RaftStatus): void {
    const tailMax = this.#tailEntriesMax * 2
    if (tailEntries <= tailMax) return
    const commands = this.#entries.filter(({ type }) => type === EntryType.command).length
    if (commands > tailMax) throw new Violation('bounds hold', { id: this.#id, commands, applied, commit })
  }
}

const baseOf = ({ lastIndex, tailEntries }: RaftStatus): Index => lastIndex - tailEntries

import type { SeededRandom } from '@cluster/testkit'
import type { Configuration, Entry, HardState, Index, RaftOutput, SnapshotMeta, Term } from '../../src/core/types.ts'
import { hardStateWith, LogImage } from '../../src/storage/log-image.ts'
import { Violation } from './checkers.ts'
import type { Sabotage } from './sabotage.ts'

/** A state machine's state at a log index. */
export interface SimSnapshot {
  readonly meta: SnapshotMeta
  readonly hash: number
}

/** The state loaded at startup. The entries may overlap the snapshot. */
export interface Stored {
  readonly hardState: HardState
  readonly snapshot: SimSnapshot | undefined
  readonly entries: readonly Entry[]
}

export type Write = Pick<RaftOutput, 'snapshot' | 'truncateFrom' | 'entries' | 'hardState'>

/** An atomic disk operation. Steps become durable in order. Installing a snapshot takes several steps. */
type Step =
  { readonly type: 'snapshot'; readonly snapshot: SimSnapshot } | { readonly type: 'log'; readonly write: Write }

/** The latest stored configuration, committed or not. */
export function configurationIn({ entries, snapshot }: Stored): Configuration {
  const latest = entries.findLast((entry) => entry.configuration)
  return latest?.configuration ?? snapshot?.meta.configuration ?? { servers: [] }
}

export const nothing: Stored = { hardState: { term: 0, vote: undefined }, snapshot: undefined, entries: [] }

/** A disk that loses some or all of its unsynced steps on a crash. */
export class SimDisk {
  #log = new LogImage()
  #snapshot: SimSnapshot | undefined
  #unsynced: Step[] = []
  readonly #sabotage: Sabotage

  constructor(sabotage: Sabotage) {
    this.#sabotage = sabotage
  }

  get snapshot(): SimSnapshot | undefined {
    return this.#snapshot
  }

  get lastIndex(): Index {
    return Math.max(this.#log.lastIndex, this.#snapshot?.meta.index ?? 0)
  }

  get lastTerm(): Term {
    return this.#log.entries.at(-1)?.term ?? this.#snapshot?.meta.term ?? 0
  }

  /** Whether the disk has everything that its server ever acknowledged. */
  get isIntact(): boolean {
    return this.lastIndex >= (this.#log.hardState.since ?? 1)
  }

  /** Behaves like `FileStorage.open`. */
  open(): Stored {
    const snapshot = this.#snapshot
    if (snapshot !== undefined && !this.#sabotage.keepSuperseded && this.#log.isSupersededBy(snapshot.meta)) {
      this.#log.reset(snapshot.meta.index)
      this.#log.hardState = hardStateWith(this.#log.hardState, snapshot.meta)
    }
    return { hardState: this.#log.hardState, snapshot, entries: this.#log.entries }
  }

  copy(): Stored {
    const { hardState, snapshot, entries } = this.open()
    return { hardState, snapshot, entries: [...entries] }
  }

  /** Replaces the disk's contents. */
  restore({ hardState, snapshot, entries }: Stored): void {
    this.#log = new LogImage()
    this.#log.hardState = hardState
    this.#snapshot = snapshot
    this.#unsynced = []
    if (snapshot !== undefined && entries.length === 0) this.#log.reset(snapshot.meta.index)
    for (const entry of entries) this.#log.append(entry)
  }

  write(write: Write, snapshotHash: number): void {
    const { snapshot, truncateFrom, entries, hardState } = write
    if (snapshot !== undefined) {
      if (hardState !== undefined) {
        this.#unsynced.push({
          type: 'log',
          write: { hardState, snapshot: undefined, truncateFrom: undefined, entries: [] },
        })
      }
      this.#unsynced.push({ type: 'snapshot', snapshot: { meta: snapshot, hash: snapshotHash } })
    }
    if (snapshot ?? truncateFrom ?? hardState ?? entries[0]) this.#unsynced.push({ type: 'log', write })
  }

  sync(): void {
    for (const step of this.#unsynced.splice(0)) this.#apply(step)
  }

  /**
   * Simulates a crash, in which only a random prefix of the unsynced steps survives. Returns true if that interrupts a
   * snapshot installation, leaving the snapshot saved but the log not yet reset.
   */
  crash(random: SeededRandom): boolean {
    const kept = random.chance(0.5) ? 0 : random.int(0, this.#unsynced.length)
    const steps = this.#unsynced.splice(0).slice(0, kept)
    for (const step of steps) this.#apply(step)
    return steps.at(-1)?.type === 'snapshot'
  }

  saveSnapshot(snapshot: SimSnapshot): void {
    if (snapshot.meta.index > (this.#snapshot?.meta.index ?? 0)) this.#snapshot = snapshot
  }

  dropTo(index: Index): void {
    this.#log.dropBelow(index + 1)
  }

  #apply(step: Step): void {
    if (step.type === 'snapshot') {
      this.#snapshot = step.snapshot
      return
    }
    const { snapshot, truncateFrom, entries, hardState } = step.write
    if (snapshot !== undefined) this.#log.reset(snapshot.index)
    if (truncateFrom !== undefined) this.#log.truncate(truncateFrom)
    const [first] = entries
    if (first !== undefined && first.index !== this.#log.lastIndex + 1) {
      throw new Violation('appends are contiguous', { index: first.index, last: this.#log.lastIndex })
    }
    for (const entry of entries) this.#log.append(entry)
    if (hardState !== undefined) {
      this.#log.hardState = this.#sabotage.forgetVotes ? { ...hardState, vote: undefined } : hardState
    }
  }
}

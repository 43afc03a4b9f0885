import type { Clock, StateAge } from '@cluster/interface'
import type { Index, RaftNode, Term } from '@cluster/raft'
import type { CommitWatch } from './commit-watch.ts'

export interface FreshnessDeps {
  readonly raft: Pick<RaftNode, 'isLeader' | 'appliedIndex' | 'onChange' | 'status'>
  readonly watch: CommitWatch
  readonly clock: Clock
}

/**
 * Measures how stale the local pinset may be: the time since this peer was last fully caught up with the leader's
 * commit index. This time keeps growing if the peer is partitioned or its disk is full.
 */
export class Freshness {
  readonly #deps: FreshnessDeps
  readonly #unsubscribe: readonly (() => void)[]
  /** The last time, in monotonic milliseconds, at which this peer had applied all committed log entries. */
  #freshAt: number | undefined
  /**
   * The oldest commit index that the leader has announced since `#freshAt` and that this peer has not applied yet. `at`
   * is the time when the announcement arrived.
   */
  #pending: { readonly index: Index; readonly at: number } | undefined
  /**
   * Set while this peer is the leader. `from` is its last log index when it was elected; its pinset is current once
   * that index is applied.
   */
  #lead: { readonly term: Term; readonly from: Index } | undefined

  constructor(deps: FreshnessDeps) {
    this.#deps = deps
    const { raft, watch, clock } = deps
    this.#unsubscribe = [
      watch.onCommit((index) => this.#onCommit(index)),
      raft.onChange(({ role, term }) => {
        if (role !== 'leader') {
          if (this.#isFreshLeader()) this.#freshAt = clock.monotonic()
          this.#lead = undefined
        } else if (this.#lead?.term !== term) this.#lead = { term, from: raft.status().lastIndex }
      }),
    ]
  }

  now(): StateAge {
    const { raft, clock } = this.#deps
    const { appliedIndex } = raft
    if (this.#isFreshLeader()) return { appliedIndex, ageMs: 0 }
    this.#settle()
    return { appliedIndex, ageMs: this.#freshAt === undefined ? undefined : clock.monotonic() - this.#freshAt }
  }

  stop(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
  }

  #isFreshLeader(): boolean {
    return this.#lead !== undefined && this.#deps.raft.appliedIndex >= this.#lead.from
  }

  #onCommit(index: Index): void {
    this.#settle()
    this.#pending ??= { index, at: this.#deps.clock.monotonic() }
    this.#settle()
  }

  #settle(): void {
    if (this.#pending === undefined || this.#deps.raft.appliedIndex < this.#pending.index) return
    this.#freshAt = this.#pending.at
    this.#pending = undefined
  }
}

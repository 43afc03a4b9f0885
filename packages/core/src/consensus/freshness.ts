import type { Clock, StateAge } from '@cluster/interface'
import type { Index, RaftNode, Term } from '@cluster/raft'
import type { CommitWatch } from './commit-watch.ts'

export interface FreshnessDeps {
  readonly raft: Pick<RaftNode, 'isLeader' | 'appliedIndex' | 'onChange' | 'status'>
  readonly watch: CommitWatch
  readonly clock: Clock
}

/**
 * The age of the pinset on this peer: the time since it last had everything that the leader called committed. On a peer
 * that is cut off, or whose disk is full, it grows.
 */
export class Freshness {
  readonly #deps: FreshnessDeps
  readonly #unsubscribe: readonly (() => void)[]
  /** When this peer last had everything that was committed, as monotonic time. */
  #freshAt: number | undefined
  /** What was committed after that, and is not applied yet. */
  #pending: { readonly index: Index; readonly at: number } | undefined
  /** Since when this peer leads. Its pinset has no age once it has applied what was in its log then. */
  #lead: { readonly term: Term; readonly from: Index } | undefined

  constructor(deps: FreshnessDeps) {
    this.#deps = deps
    const { raft, watch, clock } = deps
    this.#unsubscribe = [
      watch.onCommit((index) => this.#heard(index)),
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

  #heard(index: Index): void {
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

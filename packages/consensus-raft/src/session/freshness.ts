import type { Clock, StateAge, Timer } from '@cluster/interface'
import type { Index, RaftNode, Term } from '@cluster/raft'
import type { CommitWatch } from './commit-watch.ts'

export interface FreshnessDeps {
  readonly raft: Pick<RaftNode, 'isLeader' | 'appliedIndex' | 'onChange' | 'status'>
  readonly watch: CommitWatch
  readonly clock: Clock
  readonly leaseMs?: number | undefined
}

const TICK_MIN_MS = 1_000
/** If the process has not run for this much longer than a tick, the others may have elected a new leader. */
const STALL_MS = 500
/** If the process has not run for this much longer than a tick, it was paused. */
const PAUSE_MS = 5_000
/** Outlasts the messages that were buffered during a pause, and the lease that they may have renewed. */
const TICKS_AFTER_PAUSE = 4

/**
 * Measures how stale the local pinset may be: the time since this peer was last fully caught up with the leader's
 * commit index. This time keeps growing if the peer is partitioned or its disk is full.
 *
 * Raft's lease counts ticks, so a leader that resumes after a pause, as in `docker pause`, still believes that it leads.
 * For a few ticks, neither that belief nor a heartbeat counts.
 */
export class Freshness {
  readonly #deps: FreshnessDeps
  readonly #subscriptions = new DisposableStack()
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
  /** A peer that is in step with its leader hears from it several times in this time. */
  readonly tickMs: number
  #timer: Timer
  /** When the process was last seen running. Only the wall clock advances while the machine is suspended. */
  #seen: { readonly monotonic: number; readonly wall: number }
  #ticksInDoubt = 0
  #stalledAt = Number.NEGATIVE_INFINITY
  #pausedAt = Number.NEGATIVE_INFINITY

  constructor(deps: FreshnessDeps) {
    this.#deps = deps
    const { raft, watch, clock } = deps
    this.#seen = { monotonic: clock.monotonic(), wall: clock.now() }
    this.tickMs = Math.max(deps.leaseMs ?? 0, TICK_MIN_MS)
    this.#timer = clock.schedule(this.tickMs, () => this.#tick())
    this.#subscriptions.defer(watch.onCommit((index) => this.#onCommit(index)))
    this.#subscriptions.defer(
      raft.onChange(({ role, term }) => {
        this.#noticePause()
        if (role !== 'leader') {
          if (this.#isFreshLeader()) this.#freshAt = clock.monotonic()
          this.#lead = undefined
        } else if (this.#lead?.term !== term) this.#lead = { term, from: raft.status().lastIndex }
      }),
    )
  }

  now(): StateAge {
    const { raft, clock } = this.#deps
    const { appliedIndex } = raft
    this.#noticePause()
    if (this.#isFreshLeader()) return { appliedIndex, ageMs: 0 }
    this.#settle()
    return { appliedIndex, ageMs: this.#freshAt === undefined ? undefined : clock.monotonic() - this.#freshAt }
  }

  /** The monotonic times at which this peer was last caught up, and resumed after its last stall and its last pause. */
  timeline(): { readonly syncedAt: number; readonly stalledAt: number; readonly pausedAt: number } {
    const { ageMs = Number.POSITIVE_INFINITY } = this.now()
    const now = this.#seen.monotonic
    // For a tick after a stall, the lease of a leader and the buffered heartbeats prove nothing.
    const syncedAt = Math.min(now - ageMs, now - this.#stalledAt < this.tickMs ? this.#stalledAt - 1 : now)
    return { syncedAt, stalledAt: this.#stalledAt, pausedAt: this.#pausedAt }
  }

  stop(): void {
    this.#timer.cancel()
    this.#subscriptions.dispose()
  }

  #tick(): void {
    this.#noticePause()
    if (this.#ticksInDoubt > 0) this.#ticksInDoubt--
    this.#timer = this.#deps.clock.schedule(this.tickMs, () => this.#tick())
  }

  #noticePause(): void {
    const { clock } = this.#deps
    const before = this.#seen
    this.#seen = { monotonic: clock.monotonic(), wall: clock.now() }
    const elapsedMs = this.#seen.monotonic - before.monotonic
    const pausedMs = Math.max(elapsedMs, this.#seen.wall - before.wall)
    if (pausedMs >= this.tickMs + STALL_MS) this.#stalledAt = this.#seen.monotonic
    if (pausedMs < this.tickMs + PAUSE_MS) return
    this.#pausedAt = this.#seen.monotonic
    if (this.#isFreshLeader()) this.#freshAt = before.monotonic
    if (this.#freshAt !== undefined) this.#freshAt -= pausedMs - elapsedMs
    this.#pending = undefined
    this.#ticksInDoubt = TICKS_AFTER_PAUSE
  }

  #isFreshLeader(): boolean {
    return this.#ticksInDoubt === 0 && this.#lead !== undefined && this.#deps.raft.appliedIndex >= this.#lead.from
  }

  #onCommit(index: Index): void {
    this.#noticePause()
    if (this.#ticksInDoubt > 0) return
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

import { type AbortOptions, type Clock, ClusterError, isClusterError } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { Deadline, unlessAborted } from '@cluster/runtime'
import { lastWriteIn } from '../storage/own-log.ts'
import type { CommitWatch } from './commit-watch.ts'
import type { Freshness } from './freshness.ts'
import type { Membership } from './membership.ts'

/** How long a request waits for this peer to catch up. */
const WAIT_MS = 3_000

export interface AbsenceDeps {
  readonly raft: Pick<RaftNode, 'id' | 'leader' | 'appliedIndex' | 'waitApplied' | 'entriesAfter' | 'status'>
  readonly membership: Pick<Membership, 'isCaughtUp'>
  readonly watch: Pick<CommitWatch, 'highest'>
  readonly freshness: Pick<Freshness, 'timeline' | 'tickMs'>
  readonly readBarrier: (options: AbortOptions) => Promise<void>
  readonly clock: Clock
}

/**
 * Decides whether a peer has applied what it missed while it was down, paused or cut off. A peer that is in step with
 * its leader asks nobody. One that loses its leader while it runs counts as up to date until it hears of one again.
 */
export class Absence {
  readonly #deps: AbsenceDeps
  /** The monotonic time before which this peer has applied all writes, according to the last read barrier. */
  #confirmedAt = Number.NEGATIVE_INFINITY
  #confirming: Promise<number> | undefined

  constructor(deps: AbsenceDeps) {
    this.#deps = deps
  }

  /** Throws CATCHING_UP. */
  async applyMissed({ signal }: AbortOptions = {}): Promise<void> {
    const { raft, membership, watch, freshness, clock } = this.#deps
    const syncedAt = () => Math.max(freshness.timeline().syncedAt, this.#confirmedAt)
    const { stalledAt, pausedAt } = freshness.timeline()
    if (membership.isCaughtUp && syncedAt() >= Math.max(stalledAt, clock.monotonic() - freshness.tickMs)) return
    const target = raft.leader === undefined ? watch.highest : await unlessAborted(this.#confirm(), signal)
    const isBack = membership.isCaughtUp && syncedAt() >= pausedAt
    if (raft.appliedIndex >= target && (isBack || this.#hasMissedNothing())) return
    throw new ClusterError('CATCHING_UP', { applied: raft.appliedIndex, target })
  }

  /** Tries to catch up, once for all waiting requests. Returns the index that this peer must have applied now. */
  #confirm(): Promise<number> {
    this.#confirming ??= this.#catchUp().finally(() => {
      this.#confirming = undefined
    })
    return this.#confirming
  }

  async #catchUp(): Promise<number> {
    const { raft, watch, readBarrier, clock } = this.#deps
    const [startedAt, target] = [clock.monotonic(), watch.highest]
    using deadline = new Deadline(clock, WAIT_MS)
    const { signal } = deadline
    try {
      await raft.waitApplied(target, { signal })
      await readBarrier({ signal })
      this.#confirmedAt = startedAt
    } catch (err) {
      // The leader may be gone, or be a Go peer, which has no read barrier. The caller then goes by the heartbeats.
      if (!deadline.hasPassed && !isClusterError(err)) throw err
    }
    return deadline.hasPassed ? watch.highest : target
  }

  /** With one or two voters, every committed write is in the log of each, so none needs the other to tell. */
  #hasMissedNothing(): boolean {
    const { raft } = this.#deps
    const { memory, configuration, committedConfiguration } = raft.status()
    const isInEveryQuorum = [configuration, committedConfiguration].every(({ servers }) => {
      const voters = servers.filter(({ suffrage }) => suffrage === 'voter')
      return voters.length <= 2 && voters.some(({ id }) => id === raft.id)
    })
    return memory === 'whole' && isInEveryQuorum && lastWriteIn(raft.entriesAfter(raft.appliedIndex)) === 0
  }
}

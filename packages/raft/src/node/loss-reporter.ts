import type { Clock, Timer } from '@cluster/interface'
import type { NodeId } from '../core/types.ts'

const BACKOFF_MS = 200
const BACKOFF_MAX_MS = 5_000

interface Sent {
  readonly id: number
  /** The number of consecutive snapshots lost before this one. */
  readonly lostBefore: number
  timer: Timer | undefined
}

/**
 * Reports lost requests to the Raft core, which resends them after the next heartbeat. The report of a lost snapshot is
 * delayed with exponential backoff. Without the delay, a follower that cannot store a snapshot would be sent the entire
 * state ten times a second.
 */
export class LossReporter {
  readonly #clock: Clock
  readonly #report: (to: NodeId, id: number) => void
  /** The last unacknowledged snapshot sent to each follower. */
  readonly #snapshots = new Map<NodeId, Sent>()

  constructor(clock: Clock, report: (to: NodeId, id: number) => void) {
    this.#clock = clock
    this.#report = report
  }

  onSnapshotSent(to: NodeId, id: number): void {
    const before = this.#snapshots.get(to)
    before?.timer?.cancel()
    this.#snapshots.set(to, { id, lostBefore: before ? before.lostBefore + 1 : 0, timer: undefined })
  }

  onSnapshotAnswered(by: NodeId): void {
    this.#snapshots.get(by)?.timer?.cancel()
    this.#snapshots.delete(by)
  }

  /** A request of any kind was lost. */
  onLost(to: NodeId, id: number): void {
    const sent = this.#snapshots.get(to)
    if (sent?.id !== id || sent.lostBefore === 0) {
      this.#report(to, id)
      return
    }
    const delay = Math.min(BACKOFF_MS * 2 ** (sent.lostBefore - 1), BACKOFF_MAX_MS)
    sent.timer = this.#clock.schedule(delay, () => this.#report(to, id))
  }

  stop(): void {
    for (const { timer } of this.#snapshots.values()) timer?.cancel()
    this.#snapshots.clear()
  }
}

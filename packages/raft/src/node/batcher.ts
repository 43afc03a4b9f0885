import type { Clock, Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { Index, Proposed } from '../core/types.ts'

/**
 * The leader piggybacks its commit index on the next append request. If no such request is sent within this time, the
 * leader sends an empty one to carry the index. Go peers wait 50 ms (`commit_timeout`); a shorter delay makes pins
 * visible on followers sooner. Under load, a request with new entries is sent within this time, so no extra round trip
 * is needed.
 */
const ANNOUNCE_AFTER_MS = 10

/**
 * Maximum time that new proposals wait for the previous batch to commit. The waiting proposals are then written and
 * sent as one batch. Batching saves CPU, since small entries cost little compared with each disk write and message. The
 * wait is limited so that several batches can be in flight on a slow network.
 */
const GATHER_MS = 20

/**
 * After a batch of at least `LINGER_BATCH_MIN` proposals commits, the leader waits up to this long for the same number
 * of new proposals. Clients usually propose again as soon as their previous proposal commits. Without the wait, the
 * clients would split into two alternating batches, doubling the writes and messages.
 */
const LINGER_MS = 1
const LINGER_BATCH_MIN = 4

export interface BatcherEvents {
  /** The queued proposals may be written now. */
  readonly onGathered: () => void
  /** The commit index must be sent to the followers in an empty append. */
  readonly onAnnounce: () => void
}

/** Decides when the leader writes a batch of proposals, and when it sends its commit index to the followers. */
export class Batcher {
  readonly #clock: Clock
  readonly #events: BatcherEvents
  #announcement: Timer | undefined
  #gathering: Timer | undefined
  /** The index of the last entry proposed on this node. */
  #proposed: Index = 0
  /** The number of proposals made since the node last had no uncommitted proposals. */
  #open = 0
  /** The number of further proposals that the current batch is waiting for. */
  #expected = 0

  constructor(clock: Clock, events: BatcherEvents) {
    this.#clock = clock
    this.#events = events
  }

  /** Whether new proposals are being held to fill a batch. */
  get isGathering(): boolean {
    return this.#gathering !== undefined
  }

  /** Called when a proposal is queued. */
  onQueued(): void {
    if (this.#expected > 0 && --this.#expected === 0) this.#endGathering()
  }

  onProposed(proposed: readonly Proposed[]): void {
    const last = proposed.at(-1)?.last
    if (last === undefined) return
    this.#proposed = last
    this.#open += proposed.length
    // Cancel the scheduled empty append: the append for these new entries will carry the commit index.
    this.#announcement?.cancel()
    this.#announcement = undefined
    this.#gathering ??= this.#clock.schedule(GATHER_MS, () => this.#endGathering())
  }

  onCommitted(index: Index, isLeader: boolean): void {
    if (index >= this.#proposed) this.#onAllCommitted()
    if (!isLeader) return
    this.#announcement ??= this.#clock.schedule(ANNOUNCE_AFTER_MS, () => {
      this.#announcement = undefined
      this.#events.onAnnounce()
    })
  }

  stop(): void {
    this.#announcement?.cancel()
    this.#gathering?.cancel()
  }

  #onAllCommitted(): void {
    const committed = this.#open
    this.#open = 0
    if (committed < LINGER_BATCH_MIN) {
      this.#endGathering()
      return
    }
    this.#expected = committed
    this.#gathering?.cancel()
    const timer = this.#clock.schedule(LINGER_MS, async () => {
      // Responding to the clients may have used up the time (`LINGER_MS`) that was meant for receiving their next
      // proposals. Yield to the event loop before closing the batch, so that proposals already waiting on the sockets
      // can join the batch.
      await yieldToEventLoop()
      await yieldToEventLoop()
      if (this.#gathering === timer) this.#endGathering()
    })
    this.#gathering = timer
  }

  #endGathering(): void {
    this.#expected = 0
    if (this.#gathering === undefined) return
    this.#gathering.cancel()
    this.#gathering = undefined
    this.#events.onGathered()
  }
}

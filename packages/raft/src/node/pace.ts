import type { Clock, Timer } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { Index, Proposed } from '../core/types.ts'

/**
 * Followers learn what is committed with the next entries. If there are none within this time, they are told by a
 * message of its own. Go waits 50 ms (`commit_timeout`); here a pin shows sooner on a follower. Under load the next
 * entries come within this time, and the message and its answer are saved.
 */
const ANNOUNCE_AFTER_MS = 10

/**
 * New proposals wait until those before them are committed, but not longer than this. All that wait are written and
 * sent together: for small entries, the write and the message take most of the processor time. On a slow network this
 * limit lets several batches be on their way at once.
 */
const GATHER_MS = 20

/**
 * Clients mostly send their next proposal as soon as the last one is committed. So after a batch of `CROWD` or more, the next batch
 * waits for as many new proposals, but only so many milliseconds. Otherwise the clients split into two groups that take turns,
 * with twice the writes and messages.
 */
const RETURN_MS = 1
const CROWD = 4

export interface PaceEvents {
  /** The proposals that wait may be written now. */
  readonly onGathered: () => void
  /** Followers have to be told by a message of its own what is committed. */
  readonly onAnnounce: () => void
}

/** Decides when a leader writes new proposals, and when it tells its followers what is committed. */
export class Pace {
  readonly #clock: Clock
  readonly #events: PaceEvents
  #announcement: Timer | undefined
  #gathering: Timer | undefined
  /** The last entry that was proposed here. */
  #proposed: Index = 0
  /** Proposals since all were committed the last time. */
  #open = 0
  /** So many more proposals are waited for. */
  #expected = 0

  constructor(clock: Clock, events: PaceEvents) {
    this.#clock = clock
    this.#events = events
  }

  /** New proposals wait for others. */
  get isGathering(): boolean {
    return this.#gathering !== undefined
  }

  /** A proposal has begun to wait. */
  onQueued(): void {
    if (this.#expected > 0 && --this.#expected === 0) this.#endGathering()
  }

  onProposed(proposed: readonly Proposed[]): void {
    const last = proposed.at(-1)?.last
    if (last === undefined) return
    this.#proposed = last
    this.#open += proposed.length
    // The message with these entries tells what is committed.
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
    if (committed < CROWD) {
      this.#endGathering()
      return
    }
    this.#expected = committed
    this.#gathering?.cancel()
    const timer = this.#clock.schedule(RETURN_MS, async () => {
      // To answer the clients may have taken all of the time. Requests that have arrived are read in one turn of the event
      // loop, and proposed by its end.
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

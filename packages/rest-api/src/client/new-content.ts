import type { Clock } from '@cluster/interface'

/** The most that is sent without asking, as a share of the new content right before it. */
const UNASKED_SHARE = 1 / 2
/** A question is due after this long. So on a slow link, where a needless batch costs more, every batch gets one. */
const UNASKED_MS = 1_000

/**
 * Decides which batches of an upload are sent without asking whether the cluster has them. Each question makes every peer
 * look blocks up, which for new content costs a fifth of the upload's CPU time.
 */
export class NewContent {
  readonly #clock: Clock
  /** The bytes since the last block that the cluster had. */
  #bytes = 0
  #allowance = 0
  #answeredAt = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether a batch of this size is taken to be new as well. If not, ask about it, and call `onAnswer`. */
  continuesWith(bytes: number): boolean {
    this.#bytes += bytes
    this.#allowance -= bytes
    return this.#allowance >= 0 && this.#clock.monotonic() - this.#answeredAt < UNASKED_MS
  }

  onAnswer({ isAllNew }: { readonly isAllNew: boolean }): void {
    if (!isAllNew) this.#bytes = 0
    this.#allowance = this.#bytes * UNASKED_SHARE
    this.#answeredAt = this.#clock.monotonic()
  }
}

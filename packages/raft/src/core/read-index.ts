import type { Index } from './types.ts'

/** Maximum number of reads awaiting leadership confirmation. Further reads are rejected. */
export const READS_WAITING_MAX = 65_536

interface Round {
  /**
   * The ID of the first request in this heartbeat round. If a peer responds to that request or a later one, the peer
   * was still following this leader after the pending read requests arrived.
   */
  readonly id: number
  readonly index: Index
  readonly contexts: readonly number[]
}

/**
 * Serves linearizable reads without writing a log entry (dissertation 6.4). A read that arrives during a heartbeat
 * round must wait for the next round, because the responses of the current round may have been sent before the read
 * arrived.
 */
export class ReadIndex {
  #waiting: number[] = []
  #round: Round | undefined

  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }
  get round(): Round | undefined {
    return this.#round
  }
  get size(): number {
    return this.#waiting.length + (this.#round?.contexts.length ?? 0)
  }

  /** Returns false if too many reads are pending. */
  add(context: number): boolean {
    if (this.size >= READS_WAITING_MAX) return false
    this.#waiting.push(context)
    return true
  }

  startRound(id: number, index: Index): void {
    this.#round = { id, index, contexts: this.#waiting }
    this.#waiting = []
  }

  finishRound(): void {
    this.#round = undefined
  }

  /** Removes and returns all pending reads. */
  drain(): readonly number[] {
    const contexts = [...(this.#round?.contexts ?? []), ...this.#waiting]
    this.#round = undefined
    this.#waiting = []
    return contexts
  }
}

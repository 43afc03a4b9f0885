import type { RaftInput } from '../core/types.ts'
import { isRequest } from './requests.ts'

/** The core's input queue, filled by event handlers and drained by the loop. */
export class Inbox {
  readonly #max: number
  #inputs: RaftInput[] = []

  constructor(max: number) {
    this.#max = max
  }

  get isEmpty(): boolean {
    return this.#inputs.length === 0
  }

  /**
   * Queues an input, and returns false if it was dropped because the inbox is full. Only requests from other nodes are
   * dropped, since their senders retry. All other inputs are always queued, because nobody would resend them. They
   * result from this node's own requests, so their number is bounded.
   */
  put(input: RaftInput): boolean {
    const isRetried = input.type === 'message' && isRequest(input.message)
    if (isRetried && this.#inputs.length >= this.#max) return false
    this.#inputs.push(input)
    return true
  }

  /** Dequeues up to `count` inputs, in order. */
  take(count: number): readonly RaftInput[] {
    if (this.#inputs.length > count) return this.#inputs.splice(0, count)
    const all = this.#inputs
    this.#inputs = []
    return all
  }
}

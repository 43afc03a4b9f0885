import type { Clock } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'

const IDLE_MS = 600_000
const NODES_MAX = 1_024

/**
 * The untrusted nodes that still get all wants, until they have sent no block for a while. The node of a removed member
 * may hold the only replica of content that has just been reallocated, so this outlasts its connections.
 */
export class Handovers {
  readonly #clock: Clock
  readonly #activeAt = lru<number>(NODES_MAX)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  has(node: string): boolean {
    const activeAt = this.#activeAt.peek(node)
    return activeAt !== undefined && this.#clock.monotonic() - activeAt < IDLE_MS
  }

  begin(node: string): void {
    this.#activeAt.set(node, this.#clock.monotonic())
  }

  extend(node: string): void {
    if (this.has(node)) this.begin(node)
  }
}

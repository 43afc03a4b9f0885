import type { Clock } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'

const SIZE_MAX = 4_096

/** A bounded set whose keys expire after a fixed time. */
export class ExpiringSet {
  readonly #until = lru<number>(SIZE_MAX)
  readonly #clock: Clock
  readonly #ttlMs: number

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock
    this.#ttlMs = ttlMs
  }

  has(key: string): boolean {
    const until = this.#until.get(key)
    return until !== undefined && this.#clock.monotonic() < until
  }

  /** Like `has`, but also true for a key that has expired. */
  had(key: string): boolean {
    return this.#until.has(key)
  }

  add(key: string): void {
    this.#until.set(key, this.#clock.monotonic() + this.#ttlMs)
  }

  delete(key: string): void {
    this.#until.delete(key)
  }

  clear(): void {
    this.#until.clear()
  }
}

import type { StoredRequest } from '@cluster/accounts'
import { ADMIN_ACCOUNT, type Clock } from '@cluster/interface'

/** Covers the write of an IPFS pin. */
const PADDING_MS = 250
/** Covers IPFS's walk through a local DAG, the leader's poll that notices its end, and the read itself. */
const PADDING_READS = 3
/** A forgotten start only delays the confirmation. */
const STARTS_MAX = 1_000

/** An administrator may know what is pinned, and a restore should not have to read all content. */
export const isPadded = ({ account, isRestored }: StoredRequest): boolean => account !== ADMIN_ACCOUNT && !isRestored

/**
 * Decides when one account's replicated requests may be confirmed. IPFS answers at once for a CID that others have
 * pinned, but walks any other DAG. So the latency is padded to a time that depends on the content alone.
 */
export class Confirmations {
  /** The IDs of the requests whose blocks a peer reads. They are polled in every round. */
  readonly reading = new Set<string>()
  /** How many requests one round can poll that way. */
  readingMax = 0
  readonly #clock: Clock
  readonly #starts = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#starts.size === 0 && this.reading.size === 0
  }

  /** Call this once a request has left the pin queues, so that the time in them does not use up the padding. */
  start(id: string): void {
    if (this.#starts.has(id)) return
    if (this.#starts.size >= STARTS_MAX)
      this.#starts.delete(this.#starts.keys().find((other) => !this.reading.has(other)) ?? '')
    this.#starts.set(id, this.#clock.monotonic())
  }

  /** Returns false if the request has to wait for the account's other reads. */
  admit(id: string): boolean {
    if (this.reading.size < this.readingMax) this.reading.add(id)
    return this.reading.has(id)
  }

  /** Whether the padding has elapsed. `readMs` is undefined for a single block, which is not timed. */
  isDue(request: StoredRequest, readMs: number | undefined): boolean {
    if (!isPadded(request)) return true
    // The request's time is from another peer's clock, which may be far ahead.
    if (readMs === undefined) return Math.abs(this.#clock.now() - request.createdAt) >= PADDING_MS
    const now = this.#clock.monotonic()
    return now - (this.#starts.get(request.id) ?? now) >= PADDING_MS + PADDING_READS * readMs
  }

  forget(id: string): void {
    this.#starts.delete(id)
    this.reading.delete(id)
  }
}

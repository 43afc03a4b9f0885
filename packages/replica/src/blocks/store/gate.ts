import { type AbortOptions, type Clock, ClusterError } from '@cluster/interface'
import { unlessAborted, within } from '@cluster/runtime'

/** How long a collection waits for IPFS to finish the writes that it has been given. */
const WRITES_WAIT_MS = 30_000

/**
 * Keeps a collection from running between the write of a batch and the pin of its node. Work that passes the gate waits
 * for IPFS alone, and never for a client or another peer, unless it gives up when `closing` fires.
 */
export class WriteGate {
  readonly #clock: Clock
  readonly #writes = new Set<Promise<unknown>>()
  #closing = new AbortController()
  #reopened: Promise<void> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Fires when the next collection begins, or has fired if one is running. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  async pass<T>(work: (closing: AbortSignal) => Promise<T>, { signal }: AbortOptions): Promise<T> {
    while (this.#reopened !== undefined) await unlessAborted(this.#reopened, signal)
    const write = work(this.closing)
    this.#writes.add(write)
    try {
      return await write
    } finally {
      this.#writes.delete(write)
    }
  }

  /** Resolves when no write is running. None starts until `until` is disposed of. Throws GC_MUST_WAIT. */
  async close(until: DisposableStack, options: AbortOptions): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#reopened = promise
    until.defer(() => {
      this.#closing = new AbortController()
      this.#reopened = undefined
      resolve()
    })
    this.#closing.abort()
    try {
      await within(this.#clock, WRITES_WAIT_MS, options, () => Promise.allSettled(this.#writes))
    } catch (cause) {
      options.signal?.throwIfAborted()
      const why = `IPFS has not finished a write within ${WRITES_WAIT_MS / 1_000} s. Check its disk, and whether it is collecting garbage itself`
      throw new ClusterError('GC_MUST_WAIT', { why }, { cause })
    }
  }
}

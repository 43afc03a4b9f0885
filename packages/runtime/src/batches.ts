import type { AbortOptions } from '@cluster/interface'

/** One call of a batch. Only its first outcome counts. */
export interface BatchedCall<A, R> {
  readonly arg: A
  resolve(result: R): void
  reject(err: unknown): void
}

/**
 * Settles the calls of a batch, each as soon as its outcome is known. If it throws, the open calls get the error. The signal
 * fires when a caller has left and no other caller waits any more.
 */
export type RunBatch<A, R> = (calls: readonly BatchedCall<A, R>[], options: { signal: AbortSignal }) => Promise<void>

/**
 * Puts the calls of one turn of the event loop together, so that they share one message. No call waits for a timer or for an
 * earlier batch. A batch begins after its last call was made, so no caller gets an answer that is older than its call.
 */
export class Batches<A, R> {
  readonly #max: number
  readonly #run: RunBatch<A, R>
  #gathered: Call<A, R>[] = []

  /** A batch has `max` calls at most. */
  constructor(max: number, run: RunBatch<A, R>) {
    this.#max = max
    this.#run = run
  }

  /** If the signal fires, rejects with its reason. The other calls of the batch go on. */
  call(arg: A, { signal }: AbortOptions = {}): Promise<R> {
    if (signal?.aborted) return Promise.reject(signal.reason)
    const call = new Call<A, R>(arg, signal)
    if (this.#gathered.push(call) === 1) setImmediate(() => this.#flush())
    return call.outcome.promise
  }

  #flush(): void {
    const calls = this.#gathered.filter(({ isOpen }) => isOpen)
    this.#gathered = []
    for (let at = 0; at < calls.length; at += this.#max) void this.#begin(calls.slice(at, at + this.#max))
  }

  async #begin(calls: readonly Call<A, R>[]): Promise<void> {
    const control = new AbortController()
    let open = calls.length
    let left: AbortSignal | undefined
    const onEnd = (signal: AbortSignal | undefined) => {
      if (signal?.aborted) left = signal
      if (--open === 0 && left !== undefined) control.abort(left.reason)
    }
    for (const call of calls) call.onEnd = onEnd
    try {
      await this.#run(calls, { signal: control.signal })
    } catch (err) {
      for (const call of calls) call.reject(err)
    }
  }
}

class Call<A, R> implements BatchedCall<A, R> {
  readonly arg: A
  readonly outcome = Promise.withResolvers<R>()
  readonly #signal: AbortSignal | undefined
  isOpen = true
  onEnd: ((signal: AbortSignal | undefined) => void) | undefined

  constructor(arg: A, signal: AbortSignal | undefined) {
    this.arg = arg
    this.#signal = signal
    signal?.addEventListener('abort', this)
  }

  resolve(result: R): void {
    if (this.#ends()) this.outcome.resolve(result)
  }

  reject(err: unknown): void {
    if (this.#ends()) this.outcome.reject(err)
  }

  /** The signal has fired. */
  handleEvent(): void {
    this.reject(this.#signal?.reason)
  }

  #ends(): boolean {
    if (!this.isOpen) return false
    this.isOpen = false
    this.#signal?.removeEventListener('abort', this)
    this.onEnd?.(this.#signal)
    return true
  }
}

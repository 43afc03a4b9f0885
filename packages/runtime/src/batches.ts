import type { AbortOptions, Clock, Timer } from '@cluster/interface'

/** One call of a batch. As with a promise, only the first `resolve` or `reject` has an effect. */
export interface BatchedCall<A, R> {
  readonly arg: A
  resolve(result: R): void
  reject(err: unknown): void
}

/**
 * A function that executes a batch, and settles each call as soon as its outcome is known. If the function throws, the
 * unsettled calls are rejected with that error. The signal aborts once every unsettled call has been aborted by its
 * caller.
 */
export type RunBatch<A, R> = (calls: readonly BatchedCall<A, R>[], options: { signal: AbortSignal }) => Promise<void>

/** Makes calls wait for the batch that is running, so that batches grow with the load. */
export interface OneAtATime<A> {
  readonly clock: Clock
  /** The longest that a batch delays the next, since it may hang. */
  readonly waitMs: number | ((args: readonly A[]) => number)
}

/**
 * Groups the calls that are made in one event-loop iteration into a batch, so that they share one message. By default,
 * no call waits for an earlier batch. A batch starts only after all of its calls have been made, so a result is never
 * older than the call that asked for it.
 */
export class Batches<A, R> {
  readonly #max: number
  readonly #run: RunBatch<A, R>
  readonly #oneAtATime: OneAtATime<A> | undefined
  #queued: Call<A, R>[] = []
  /** Set while the queued calls wait for the running ones. */
  #wait: Timer | undefined

  /** `max` is the maximum batch size. */
  constructor(max: number, run: RunBatch<A, R>, oneAtATime?: OneAtATime<A>) {
    this.#max = max
    this.#run = run
    this.#oneAtATime = oneAtATime
  }

  /**
   * Adds a call to the next batch. If the signal fires, this call rejects with the signal's reason, and the other calls
   * in the batch continue.
   */
  call(arg: A, { signal }: AbortOptions = {}): Promise<R> {
    if (signal?.aborted) return Promise.reject(signal.reason)
    const call = new Call<A, R>(arg, signal)
    if (this.#queued.push(call) === 1) setImmediate(() => this.#flush())
    return call.outcome.promise
  }

  #flush(): void {
    if (this.#wait !== undefined) return
    const calls = this.#queued.filter(({ isOpen }) => isOpen)
    this.#queued = []
    if (calls.length > 0 && this.#oneAtATime !== undefined) this.#waitFor(calls, this.#oneAtATime)
    for (let at = 0; at < calls.length; at += this.#max) void this.#start(calls.slice(at, at + this.#max))
  }

  #waitFor(calls: readonly Call<A, R>[], { clock, waitMs }: OneAtATime<A>): void {
    const end = () => {
      if (this.#wait !== wait) return
      wait.cancel()
      this.#wait = undefined
      setImmediate(() => this.#flush())
    }
    const wait = clock.schedule(typeof waitMs === 'number' ? waitMs : waitMs(calls.map(({ arg }) => arg)), end)
    this.#wait = wait
    void Promise.allSettled(calls.map(({ outcome }) => outcome.promise)).then(end)
  }

  async #start(calls: readonly Call<A, R>[]): Promise<void> {
    const control = new AbortController()
    let open = calls.length
    let abortedSignal: AbortSignal | undefined
    const onEnd = (signal: AbortSignal | undefined) => {
      if (signal?.aborted) abortedSignal = signal
      if (--open === 0 && abortedSignal !== undefined) control.abort(abortedSignal.reason)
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
    if (this.#settle()) this.outcome.resolve(result)
  }

  reject(err: unknown): void {
    if (this.#settle()) this.outcome.reject(err)
  }

  /** The abort listener. */
  handleEvent(): void {
    this.reject(this.#signal?.reason)
  }

  #settle(): boolean {
    if (!this.isOpen) return false
    this.isOpen = false
    this.#signal?.removeEventListener('abort', this)
    this.onEnd?.(this.#signal)
    return true
  }
}

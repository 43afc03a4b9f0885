import type { AbortOptions, Clock, Timer } from '@cluster/interface'
import { unlessAborted } from './abort.ts'

export interface DeadlineOptions {
  /** An outer signal that also aborts the deadline's signal, with the same reason. */
  readonly signal?: AbortSignal | undefined
  /** Creates the abort reason on timeout. Defaults to an `AbortError`. */
  readonly expired?: () => Error
}

/**
 * A signal that fires after `ms` (0: no timeout) or when an outer signal fires. Call `end` when the signal is no longer
 * needed, since the timeout keeps the process alive. The class does not use `AbortSignal.any`, which is too slow: every
 * cluster write has a deadline, and `AbortSignal.any` would use more CPU per write than raft does.
 */
export class Deadline implements Disposable {
  readonly #clock: Clock
  #ms: number
  readonly #options: DeadlineOptions
  readonly #control = new AbortController()
  #since: number
  #timer: Timer | undefined
  #hasPassed = false
  #isEnded = false

  constructor(clock: Clock, ms: number, options: DeadlineOptions = {}) {
    this.#clock = clock
    this.#ms = ms
    this.#options = options
    this.#since = clock.monotonic()
    if (options.signal?.aborted) this.#onAbort()
    options.signal?.addEventListener('abort', this.#onAbort, { once: true })
    if (ms > 0) this.#arm(ms)
  }

  get signal(): AbortSignal {
    return this.#control.signal
  }

  /** Whether the time is up. It is false if only the outer signal has fired. */
  get hasPassed(): boolean {
    return this.#hasPassed
  }

  /** Milliseconds since the deadline was created or last restarted. */
  get elapsedMs(): number {
    return this.#clock.monotonic() - this.#since
  }

  /** Resets the timeout. This only reads the clock, so it is cheap enough to call for every chunk of a transfer. */
  restart(): void {
    this.#since = this.#clock.monotonic()
  }

  /** Sets a new timeout, which starts now. */
  setLimit(ms: number): void {
    this.#timer?.cancel()
    this.#ms = ms
    this.restart()
    if (!this.#isEnded) this.#arm(ms)
  }

  end(): void {
    this.#isEnded = true
    this.#timer?.cancel()
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
  }

  [Symbol.dispose](): void {
    this.end()
  }

  #onAbort = (): void => this.#control.abort(this.#options.signal?.reason)

  #arm(ms: number): void {
    this.#timer = this.#clock.schedule(ms, () => this.#onElapsed(), { ref: true })
  }

  #onElapsed(): void {
    const left = this.#ms - this.elapsedMs
    if (left > 0) this.#arm(left)
    else {
      this.#hasPassed = true
      this.#control.abort(this.#options.expired?.())
    }
  }
}

/** The error for a call that timed out. */
export const timedOutAfter = (ms: number): Error => new Error(`timed out after ${ms / 1000}s`)

/**
 * Runs a call with a timeout in milliseconds, enforced even if the call ignores its signal. The error states the
 * timeout.
 */
export async function within<T>(
  clock: Clock,
  limitMs: number,
  { signal }: AbortOptions,
  call: (options: { signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted()
  using deadline = new Deadline(clock, limitMs, {
    signal,
    expired: () => timedOutAfter(limitMs),
  })
  return await unlessAborted(call({ signal: deadline.signal }), deadline.signal)
}

/**
 * Runs `work`, which uses `target` (a stream or an AbortController). After `ms`, aborts `target` so that `work`
 * rejects. `what` describes what failed to happen, such as "no reply".
 */
export async function withinOrAbort<T>(
  clock: Clock,
  ms: number,
  target: { abort(reason: Error): void },
  what: string,
  work: () => Promise<T>,
): Promise<T> {
  const timer = clock.schedule(ms, () => target.abort(new Error(`${what} within ${ms} ms`)), { ref: true })
  try {
    return await work()
  } finally {
    timer.cancel()
  }
}

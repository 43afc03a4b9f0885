import type { AbortOptions, Clock, Timer } from '@cluster/interface'
import { unlessAborted } from './abort.ts'

export interface DeadlineOptions {
  /** The deadline fires with this signal, too, and with its reason. */
  readonly signal?: AbortSignal | undefined
  /** The reason to give when the time is up. Without it, it is an `AbortError`. */
  readonly expired?: () => Error
}

/**
 * A signal that fires with another one, or after `ms`; with 0 there is no time limit. Call `end` when it is not needed any
 * more. Every write to the cluster has a deadline: with `AbortSignal.any` that would take more processor time than raft does.
 */
export class Deadline implements Disposable {
  readonly #clock: Clock
  readonly #ms: number
  readonly #options: DeadlineOptions
  readonly #control = new AbortController()
  #since: number
  #timer: Timer | undefined
  #hasPassed = false

  constructor(clock: Clock, ms: number, options: DeadlineOptions = {}) {
    this.#clock = clock
    this.#ms = ms
    this.#options = options
    this.#since = clock.monotonic()
    if (options.signal?.aborted) this.#leave()
    options.signal?.addEventListener('abort', this.#leave, { once: true })
    if (ms > 0) this.#arm(ms)
  }

  get signal(): AbortSignal {
    return this.#control.signal
  }

  /** Whether the time is up. It is false if only the outer signal has fired. */
  get hasPassed(): boolean {
    return this.#hasPassed
  }

  /** Since the start, or the last `restart`. */
  get elapsedMs(): number {
    return this.#clock.monotonic() - this.#since
  }

  /** Gives the whole time again. This only reads the clock, so that it can be called for every chunk of a transfer. */
  restart(): void {
    this.#since = this.#clock.monotonic()
  }

  end(): void {
    this.#timer?.cancel()
    this.#options.signal?.removeEventListener('abort', this.#leave)
  }

  [Symbol.dispose](): void {
    this.end()
  }

  #leave = (): void => this.#control.abort(this.#options.signal?.reason)

  #arm(ms: number): void {
    this.#timer = this.#clock.schedule(ms, () => {
      const left = this.#ms - this.elapsedMs
      if (left > 0) return this.#arm(left)
      this.#hasPassed = true
      this.#control.abort(this.#options.expired?.())
    })
  }
}

/** The error of a call that has reached its limit. */
export const timedOutAfter = (ms: number): Error => new Error(`no answer within ${ms / 1000}s`)

/** Runs a call with a limit in milliseconds, even if it ignores its signal. The error at the limit says how long it was. */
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
 * Runs `work`, which uses `target`: a stream, or the controller of a signal. If it takes longer than `ms`, `target` is
 * aborted, so that `work` rejects. The error says `what` has not happened.
 */
export async function withinOrAbort<T>(
  clock: Clock,
  ms: number,
  target: { abort(reason: Error): void },
  what: string,
  work: () => Promise<T>,
): Promise<T> {
  const timer = clock.schedule(ms, () => target.abort(new Error(`${what} within ${ms} ms`)))
  try {
    return await work()
  } finally {
    timer.cancel()
  }
}

import { unlessAborted } from '@cluster/runtime'

/** Lets concurrent callers share one call per key. If its starter gives up, a caller that still waits starts it again. */
export class SingleFlight<T> {
  readonly #running = new Map<string, { readonly result: Promise<T>; readonly signal: AbortSignal }>()

  /** `call` must end when `signal` fires. */
  async run(key: string, signal: AbortSignal, call: () => Promise<T>): Promise<T> {
    for (let other = this.#running.get(key); other !== undefined; other = this.#running.get(key)) {
      try {
        return await unlessAborted(other.result, signal)
      } catch (err) {
        if (signal.aborted || !other.signal.aborted) throw err
      }
    }
    const result = call().finally(() => this.#running.delete(key))
    this.#running.set(key, { result, signal })
    return await result
  }
}

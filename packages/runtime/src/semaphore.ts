/** Limits the number of concurrent tasks. Further tasks wait in order of arrival, and the caller limits how many. */
export class Semaphore {
  /** The number of permits. A new value applies to the tasks that arrive afterwards. */
  limit: number
  readonly #waiting: (() => void)[] = []
  #held = 0

  constructor(limit: number) {
    this.limit = limit
  }

  get held(): number {
    return this.#held
  }

  get waiting(): number {
    return this.#waiting.length
  }

  /** Takes a permit if one is free. Unlike `acquire`, it costs no promise. */
  tryAcquire(): boolean {
    if (this.#held >= this.limit) return false
    this.#held++
    return true
  }

  /** Waits for a permit. If the signal aborts first, rejects with its reason and takes none. */
  acquire(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      if (this.tryAcquire()) return resolve()
      const grant = (): void => {
        signal?.removeEventListener('abort', onAbort)
        resolve()
      }
      const onAbort = (): void => {
        this.#waiting.splice(this.#waiting.indexOf(grant), 1)
        reject(signal?.reason)
      }
      this.#waiting.push(grant)
      signal?.addEventListener('abort', onAbort, { once: true })
    })
  }

  /** Returns a permit. It goes directly to the first waiting task, so that a later one cannot jump the queue. */
  release(): void {
    const grant = this.#waiting.shift()
    if (grant === undefined) this.#held--
    else grant()
  }

  /** Runs a task while holding a permit. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (!this.tryAcquire()) await this.acquire()
    try {
      return await task()
    } finally {
      this.release()
    }
  }
}

import { ClusterError } from '@cluster/interface'

const WAITING_MAX = 4_096

interface Waiter {
  readonly weight: number
  readonly admit: () => void
}

/** Limits the total weight of concurrent calls. Further calls wait in order. One call can always run. */
export class Semaphore {
  readonly #name: string
  readonly #weightMax: number
  readonly #waiting = new Set<Waiter>()
  #weight = 0

  constructor(name: string, weightMax: number) {
    this.#name = name
    this.#weightMax = weightMax
  }

  /** Throws BUSY if too many calls wait. */
  async run<T>(weight: number, call: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#waiting.size === 0 && this.#fits(weight)) this.#weight += weight
    else await this.#wait(weight, signal)
    try {
      return await call()
    } finally {
      this.#weight -= weight
      this.#admit()
    }
  }

  #fits(weight: number): boolean {
    return this.#weight === 0 || this.#weight + weight <= this.#weightMax
  }

  async #wait(weight: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    if (this.#waiting.size >= WAITING_MAX) throw new ClusterError('BUSY', { queue: this.#name, limit: WAITING_MAX })
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiter = { weight, admit: resolve }
    const onAbort = () => {
      if (this.#waiting.delete(waiter)) reject(signal?.reason)
    }
    this.#waiting.add(waiter)
    signal?.addEventListener('abort', onAbort, { once: true })
    await promise
    signal?.removeEventListener('abort', onAbort)
  }

  #admit(): void {
    for (const waiter of this.#waiting) {
      if (!this.#fits(waiter.weight)) return
      this.#waiting.delete(waiter)
      this.#weight += waiter.weight
      waiter.admit()
    }
  }
}

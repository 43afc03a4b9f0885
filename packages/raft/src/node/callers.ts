import type { AbortOptions } from '@cluster/interface'

/** An abortable promise for a waiting caller. Only the first outcome counts. */
export class Caller<T> {
  readonly promise: Promise<T>
  readonly #signal: AbortSignal | undefined
  #settle: PromiseWithResolvers<T> | undefined
  readonly #onAbort: (reason: unknown) => void

  /** `onAbort` is called when the signal aborts, and must settle the promise. */
  constructor({ signal }: AbortOptions, onAbort: (reason: unknown) => void) {
    this.#signal = signal
    this.#settle = Promise.withResolvers()
    this.promise = this.#settle.promise
    this.#onAbort = onAbort
    // Use `this` as the listener instead of a closure stored in a field. V8 would allocate such a closure in the old
    // generation of the heap. The closure would then keep the whole request in memory until a major garbage collection.
    signal?.addEventListener('abort', this)
  }

  /** The abort listener. */
  handleEvent(): void {
    this.#onAbort(this.#signal?.reason)
  }

  get isSettled(): boolean {
    return this.#settle === undefined
  }

  resolve(value: T): void {
    this.#finish()?.resolve(value)
  }

  reject(err: unknown): void {
    this.#finish()?.reject(err)
  }

  #finish() {
    const settle = this.#settle
    this.#settle = undefined
    this.#signal?.removeEventListener('abort', this)
    return settle
  }
}

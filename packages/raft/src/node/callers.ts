import type { AbortOptions } from '@cluster/interface'

/** A caller that waits for an outcome. Only the first outcome counts. */
export class Caller<T> {
  readonly promise: Promise<T>
  readonly #signal: AbortSignal | undefined
  #settle: PromiseWithResolvers<T> | undefined
  readonly #onAbort: (reason: unknown) => void

  /** `onAbort` is called when the caller gives up waiting, and must then settle it. */
  constructor({ signal }: AbortOptions, onAbort: (reason: unknown) => void) {
    this.#signal = signal
    this.#settle = Promise.withResolvers()
    this.promise = this.#settle.promise
    this.#onAbort = onAbort
    // V8 puts a function that is assigned to a field among the old objects, where it would keep the whole request alive.
    signal?.addEventListener('abort', this)
  }

  /** The signal has fired. */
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

import type { AbortOptions, CidText, Clock, StateChange } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { PinState } from '../state/pin-state.ts'

/**
 * Milliseconds to wait for the own pinset. After that the caller is answered all the same, since the write is
 * committed.
 */
const LAG_MAX_MS = 1_000

/**
 * Another peer leads, and writes a pin for this one. The caller here is answered only when the pinset of this peer has
 * it, so that it can read what it has just written.
 */
export class ShownHere {
  readonly #clock: Clock
  readonly #waiting = new Map<string, Set<() => void>>()
  readonly #unsubscribe: () => void

  constructor(state: Pick<PinState, 'onChange'>, clock: Clock) {
    this.#clock = clock
    this.#unsubscribe = state.onChange((changes) => this.#look(changes))
  }

  stop(): void {
    this.#unsubscribe()
  }

  async after(type: 'pin' | 'unpin', cid: CidText, options: AbortOptions, write: () => Promise<void>): Promise<void> {
    const key = `${type} ${cid}`
    const over = Promise.withResolvers<void>()
    let isShown = false
    const resolve = () => {
      isShown = true
      over.resolve()
    }
    const waiting = this.#waiting.get(key) ?? new Set()
    this.#waiting.set(key, waiting.add(resolve))
    try {
      await write()
      if (isShown) return
      const limit = new Deadline(this.#clock, LAG_MAX_MS, options)
      limit.signal.addEventListener('abort', () => resolve(), { once: true })
      if (!limit.signal.aborted) await over.promise
      limit.end()
    } finally {
      waiting.delete(resolve)
      if (waiting.size === 0) this.#waiting.delete(key)
    }
  }

  #look(changes: readonly StateChange[]): void {
    if (this.#waiting.size === 0) return
    for (const change of changes) {
      if (change.type === 'replaced') for (const key of this.#waiting.keys()) this.#show(key)
      else this.#show(`${change.type} ${change.type === 'pin' ? change.pin.cid : change.cid}`)
    }
  }

  #show(key: string): void {
    for (const shown of this.#waiting.get(key) ?? []) shown()
  }
}

// biome-ignore-all lint/style/noRestrictedImports: recognizes the effect of an unpin in the pin store

import type { AbortOptions, CidText, Clock, StateChange } from '@cluster/interface'
import { requestersOf } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { PinState } from '../log/pin-state.ts'

/**
 * Maximum wait for a forwarded write to be applied locally. After that the call succeeds anyway, since the write is
 * committed.
 */
const LAG_MAX_MS = 1_000

/**
 * Provides read-your-writes consistency for forwarded writes: the caller gets its reply only once the local pinset has
 * applied the write.
 */
export class ReadYourWrites {
  readonly #clock: Clock
  readonly #waiting = new Map<string, Set<() => void>>()
  readonly #unsubscribe: () => void

  constructor(state: Pick<PinState, 'onChange'>, clock: Clock) {
    this.#clock = clock
    this.#unsubscribe = state.onChange((changes) => this.#onChanges(changes))
  }

  stop(): void {
    this.#unsubscribe()
  }

  async after<T>(type: 'pin' | 'unpin', cid: CidText, options: AbortOptions, write: () => Promise<T>): Promise<T> {
    const key = `${type} ${cid}`
    const applied = Promise.withResolvers<void>()
    let isApplied = false
    const resolve = () => {
      isApplied = true
      applied.resolve()
    }
    const waiting = this.#waiting.getOrInsert(key, new Set()).add(resolve)
    try {
      const result = await write()
      if (isApplied) return result
      const limit = new Deadline(this.#clock, LAG_MAX_MS, options)
      limit.signal.addEventListener('abort', () => resolve(), { once: true })
      if (!limit.signal.aborted) await applied.promise
      limit.end()
      return result
    } finally {
      waiting.delete(resolve)
      if (waiting.size === 0) this.#waiting.delete(key)
    }
  }

  #onChanges(changes: readonly StateChange[]): void {
    if (this.#waiting.size === 0) return
    for (const change of changes) {
      if (change.type === 'replaced') for (const key of this.#waiting.keys()) this.#notify(key)
      else this.#notify(`${change.type} ${change.type === 'pin' ? change.pin.cid : change.cid}`)
      // An unpin leaves the CID pinned if accounts request it.
      if (change.type === 'pin' && requestersOf(change.pin).length > 0) this.#notify(`unpin ${change.pin.cid}`)
    }
  }

  #notify(key: string): void {
    for (const resolve of this.#waiting.get(key) ?? []) resolve()
  }
}

import type { Index } from './core/types.ts'
import type { ApplyResult, Entry, SnapshotMeta, StateMachine } from './ports.ts'
import { decodeState, encodeState } from './state-encoding.ts'

/**
 * An in-memory state machine for a small state. `step` returns the state after a command, which is also the result for
 * the proposer. After a restart the state is rebuilt from the last snapshot and the log. A snapshot keeps JSON values,
 * Maps, Sets, Dates, bigints and bytes, but neither functions nor the class of any other object.
 */
export class MemoryState<S> implements StateMachine {
  #value: S
  readonly #step: (state: S, command: Uint8Array) => S
  #applied: Index = 0

  constructor(initial: S, step: (state: S, command: Uint8Array) => S) {
    this.#value = initial
    this.#step = step
  }

  get value(): S {
    return this.#value
  }

  appliedIndex(): Index {
    return this.#applied
  }

  async apply(entries: readonly Entry[]): Promise<readonly ApplyResult[]> {
    return entries.map(({ index, data }) => {
      this.#applied = index
      this.#value = this.#step(this.#value, data)
      return this.#value
    })
  }

  skipTo(index: Index): void {
    this.#applied = index
  }

  async snapshot() {
    const bytes = encodeState(this.#value)
    return {
      read: async function* () {
        yield bytes
      },
      close: async () => undefined,
    }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    this.#value = decodeState(Buffer.concat(await Array.fromAsync(data)))
    this.#applied = meta.index
  }
}

import type { Entry, Index, SnapshotMeta } from '../../src/core/types.ts'
import type { ApplyResult, StateMachine } from '../../src/ports.ts'

/** A map of strings. A command is `key=value` and returns the previous value. */
export class MapMachine implements StateMachine {
  map = new Map<string, string>()
  #applied: Index = 0
  /** Awaited before each `apply`, so that a test can block it. */
  gate: Promise<void> = Promise.resolve()

  appliedIndex(): Index {
    return this.#applied
  }

  async apply(entries: readonly Entry[]): Promise<readonly ApplyResult[]> {
    await this.gate
    return entries.map(({ data, index }) => {
      this.#applied = index
      const [key, value] = Buffer.from(data).toString().split('=')
      if (key === undefined || value === undefined) return undefined
      const before = this.map.get(key)
      this.map.set(key, value)
      return before
    })
  }

  skipTo(index: Index): void {
    this.#applied = index
  }

  async snapshot() {
    const text = JSON.stringify([...this.map])
    return {
      read: async function* () {
        yield Buffer.from(text)
      },
      close: async () => undefined,
    }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of data) chunks.push(chunk)
    this.map = new Map(JSON.parse(Buffer.concat(chunks).toString()))
    this.#applied = meta.index
  }
}

export const set = (key: string, value: string): Uint8Array => Buffer.from(`${key}=${value}`)

import type { CidText, ListOptions, Pin, Pinset, PinsetView, StateChange } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { encodePinRecord } from '../src/pin-record.ts'

/** Compares CIDs in byte order, as the real pinset does. */
export const compareCids = (a: CidText, b: CidText): number => Buffer.compare(cidToBytes(a), cidToBytes(b))

/** A change without its log index. */
export type Change = StateChange extends infer C ? (C extends StateChange ? Omit<C, 'index'> : never) : never

/** An in-memory pinset that notifies listeners like the real one. */
export class MemoryState implements Pinset {
  readonly pins = new Map<CidText, Pin>()
  readonly #listeners = new Set<(changes: readonly StateChange[]) => void>()
  readonly chunk: number
  #index = 0

  constructor(chunk = 100) {
    this.chunk = chunk
  }

  appliedIndex(): number {
    return this.#index
  }

  digestAt(): undefined {
    return undefined
  }

  async view(): Promise<PinsetView> {
    const records = (await Array.fromAsync(this.list())).map((pins) => pins.map(encodePinRecord))
    return {
      index: this.#index,
      async *records() {
        yield* records
      },
      close: async () => {},
    }
  }

  get count(): number {
    return this.pins.size
  }

  onChange(listener: (changes: readonly StateChange[]) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  async get(cid: CidText): Promise<Pin | undefined> {
    return this.pins.get(cid)
  }

  async *list({ after, skip = 0, signal }: ListOptions = {}): AsyncIterable<readonly Pin[]> {
    const view = [...this.pins.values()].sort((a, b) => compareCids(a.cid, b.cid))
    const from = after === undefined ? view : view.filter(({ cid }) => compareCids(cid, after) > 0)
    for (let at = skip; at < from.length; at += this.chunk) {
      signal?.throwIfAborted()
      yield from.slice(at, at + this.chunk)
    }
  }

  /** Simulates a batch of committed entries. */
  apply(...some: Change[]): void {
    const changes = some.map((change) => ({ ...change, index: ++this.#index }) as StateChange) // inverts `Change`
    for (const change of changes) {
      if (change.type === 'pin') this.pins.set(change.pin.cid, change.pin)
      else if (change.type === 'unpin') this.pins.delete(change.cid)
    }
    for (const listener of this.#listeners) listener(changes)
  }

  pin(...pins: Pin[]): void {
    this.apply(...pins.map((pin) => ({ type: 'pin', pin }) as const))
  }

  unpin(...cids: CidText[]): void {
    this.apply(...cids.map((cid) => ({ type: 'unpin', cid }) as const))
  }

  /** Simulates log entries that change no pin, such as a change of the peerset. */
  skipTo(index: number): void {
    this.#index = index
  }

  /** Simulates installing a snapshot. */
  replace(pins: readonly Pin[]): void {
    this.pins.clear()
    for (const pin of pins) this.pins.set(pin.cid, pin)
    this.apply({ type: 'replaced' })
  }
}

import type { CidText, ListOptions, Pin, StateReader } from '@cluster/interface'
import type { ReadGate } from './read-gate.ts'

/**
 * The pinset as served to users. Every read first waits at the `ReadGate` until this peer has caught up after startup.
 */
export class GatedState implements StateReader {
  readonly #state: StateReader
  readonly #gate: ReadGate

  constructor(state: StateReader, gate: ReadGate) {
    this.#state = state
    this.#gate = gate
  }

  get count(): number {
    return this.#state.count
  }

  get(cid: CidText): Promise<Pin | undefined> {
    return this.#gate.isOpen ? this.#state.get(cid) : this.#gate.pass().then(() => this.#state.get(cid))
  }

  async *list(options: ListOptions = {}): AsyncGenerator<readonly Pin[]> {
    await this.#gate.pass(options)
    yield* this.#state.list(options)
  }
}

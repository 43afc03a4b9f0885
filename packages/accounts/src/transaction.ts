import type { CidText, Pin, Rows, RowWrite } from '@cluster/interface'
import { Tables } from './tables.ts'

/** The state that a transaction starts from. */
export interface StateSource {
  readonly rows: Pick<Rows, 'get'>
  getSync(cid: CidText): Pin | undefined
}

export interface PinUpdate {
  readonly index: number
  readonly cid: CidText
  /** Undefined for an unpin. */
  readonly pin: Pin | undefined
  readonly operation: string | undefined
  /** A request has stopped holding the CID. */
  readonly endsRequest?: boolean
}

/** Collects the writes of consecutive log entries. Reads see the writes so far. */
export class Transaction {
  readonly tables: Tables = new Tables({ get: (key) => this.#row(key) })
  readonly rowWrites: RowWrite[] = []
  readonly pinUpdates: PinUpdate[] = []
  /** The index and operation of the log entry that is being applied. */
  index = 0
  operation: string | undefined
  readonly #source: StateSource
  readonly #rows = new Map<string, string | undefined>()
  readonly #pins = new Map<CidText, Pin | undefined>()

  constructor(source: StateSource) {
    this.#source = source
  }

  pin(cid: CidText): Pin | undefined {
    return this.#pins.has(cid) ? this.#pins.get(cid) : this.#source.getSync(cid)
  }

  /** Makes reads see a pin that the caller writes itself. */
  assume(cid: CidText, pin: Pin | undefined): void {
    this.#pins.set(cid, pin)
  }

  setPin(cid: CidText, pin: Pin | undefined, { endsRequest = false } = {}): void {
    this.#pins.set(cid, pin)
    this.pinUpdates.push({ index: this.index, cid, pin, operation: this.operation, endsRequest })
  }

  /** Stores a value as JSON, or deletes the row. `before` is only passed on to listeners, which saves a lookup. */
  set(key: string, value: unknown, before?: unknown): void {
    this.#write(key, JSON.stringify(value), JSON.stringify(before))
  }

  setIndex(key: string, isSet: boolean): void {
    this.#write(key, isSet ? '' : undefined, undefined)
  }

  #write(key: string, value: string | undefined, before: string | undefined): void {
    this.#rows.set(key, value)
    this.rowWrites.push({ index: this.index, key, value, before })
  }

  #row(key: string): string | undefined {
    return this.#rows.has(key) ? this.#rows.get(key) : this.#source.rows.get(key)
  }
}

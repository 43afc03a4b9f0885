import type { CidText, Pin, Row, RowRange, Rows } from '@cluster/interface'
import {
  applyCommand,
  type Command,
  type Outcome,
  parseCommand,
  Tables,
  Transaction,
  writeOwnPin,
} from '../src/index.ts'

/** The state of one peer, in memory. */
export class State {
  readonly stored = new Map<string, string>()
  readonly pins = new Map<CidText, Pin>()
  readonly rows: Rows = { get: (key) => this.stored.get(key), scan: (range) => this.#scan(range) }
  readonly tables = new Tables(this.rows)
  /** The number of rows that scans have yielded. */
  scanned = 0
  /** How many rows a scan yields at a time. */
  chunk = 1
  #index = 0

  getSync(cid: CidText): Pin | undefined {
    return this.pins.get(cid)
  }

  apply(command: Command): Outcome {
    return this.#commit((tx) => applyCommand(tx, ++this.#index, parseCommand(JSON.parse(JSON.stringify(command)))))
  }

  write(cid: CidText, pin: Pin | undefined): void {
    this.#commit((tx) => writeOwnPin(tx, { index: ++this.#index, cid, pin, operation: undefined }))
  }

  #commit<T>(run: (tx: Transaction) => T): T {
    const tx = new Transaction(this)
    const result = run(tx)
    if (tx.pinUpdates.length > 1) throw new Error('a log entry has changed more than one pin')
    for (const { key, value } of tx.rowWrites)
      value === undefined ? this.stored.delete(key) : this.stored.set(key, value)
    for (const { cid, pin } of tx.pinUpdates) pin === undefined ? this.pins.delete(cid) : this.pins.set(cid, pin)
    return result
  }

  async *#scan({ gt, lt, isReversed }: RowRange): AsyncGenerator<readonly Row[]> {
    const rows = [...this.stored].filter(([key]) => key > gt && key < lt).sort(([a], [b]) => (a < b ? -1 : 1))
    if (isReversed) rows.reverse()
    while (rows.length > 0) {
      const chunk = rows.splice(0, this.chunk)
      this.scanned += chunk.length
      yield chunk
    }
  }
}

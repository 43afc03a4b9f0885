import type { CidText, Startable } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import type { LedgerMark, PinLedger } from './ledger-store.ts'

/**
 * An in-memory ledger of cluster-made pins. It can be passed to a restarted tracker, just as files outlive a process.
 */
export class MemoryLedger implements PinLedger, Startable {
  readonly marks = new Map<CidText, LedgerMark>()
  readonly #requestIndexes = new Map<CidText, number>()

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  async get(cid: CidText): Promise<LedgerMark | undefined> {
    return this.marks.get(cid)
  }

  mayHave(cid: CidText): boolean {
    return this.marks.has(cid)
  }

  requestIndex(cid: CidText): number {
    return this.#requestIndexes.get(cid) ?? 0
  }

  async set(cid: CidText, mark: LedgerMark, requestIndex?: number): Promise<void> {
    this.marks.set(cid, mark)
    if (requestIndex !== undefined) this.#requestIndexes.set(cid, requestIndex)
  }

  async delete(cid: CidText): Promise<void> {
    this.marks.delete(cid)
    this.#requestIndexes.delete(cid)
  }

  async *list(): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]> {
    yield [...this.marks].sort(([a], [b]) => Buffer.compare(cidToBytes(a), cidToBytes(b)))
  }
}

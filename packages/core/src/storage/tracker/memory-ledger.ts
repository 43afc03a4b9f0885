import type { CidText, Startable } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import type { LedgerMark, PinLedger } from './ledger-store.ts'

/**
 * An in-memory ledger of cluster-made pins. It can be passed to a restarted tracker, just as files outlive a process.
 */
export class MemoryLedger implements PinLedger, Startable {
  readonly marks = new Map<CidText, LedgerMark>()

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  async get(cid: CidText): Promise<LedgerMark | undefined> {
    return this.marks.get(cid)
  }

  mayHave(cid: CidText): boolean {
    return this.marks.has(cid)
  }

  async set(cid: CidText, mark: LedgerMark): Promise<void> {
    this.marks.set(cid, mark)
  }

  async delete(cid: CidText): Promise<void> {
    this.marks.delete(cid)
  }

  async *list(): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]> {
    yield [...this.marks].sort(([a], [b]) => Buffer.compare(cidToBytes(a), cidToBytes(b)))
  }
}

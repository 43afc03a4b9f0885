import type { AbortOptions } from '@cluster/interface'
import type { Index } from '@cluster/raft'
import { META_KEY, readMeta, readRecords } from './pin-level.ts'
import type { StoreUse } from './store-use.ts'

/** A point-in-time view of the pinset at one log index, unaffected by later changes. */
export interface PinsetView {
  readonly index: Index
  /** Yields the encoded pins in the byte order of their CIDs. */
  records(options?: AbortOptions): AsyncIterable<readonly Uint8Array[]>
  close(): Promise<void>
}

export async function viewOf(use: StoreUse): Promise<PinsetView> {
  const release = use.acquire()
  const snapshot = use.level.snapshot()
  const close = async () => {
    await snapshot.close()
    release()
  }
  try {
    // Read the applied index from the same snapshot. It matches the pins, since both are written in one batch.
    const { applied } = await readMeta(use.level, { snapshot })
    return {
      index: applied,
      records: (options) => readRecords(use.level, { gt: META_KEY, snapshot, ...options }),
      close,
    }
  } catch (err) {
    await close()
    throw err
  }
}

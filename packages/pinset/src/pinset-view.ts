import type { PinsetView } from '@cluster/interface'
import { META_KEY, readMeta, readRecords } from './pin-level.ts'
import type { StoreUse } from './store-use.ts'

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

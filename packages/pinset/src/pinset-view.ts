import type { PinsetView } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { META_KEY, readMeta, readRecords } from './pin-level.ts'
import { decodePinRecord } from './pin-record.ts'
import { ALL_ROWS, rowKey, rowValue, scanRows } from './rows.ts'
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
    const { level } = use
    const accounts: PinsetView['accounts'] = {
      rows: {
        get: (key) => rowValue(level.getSync(rowKey(key), { snapshot })),
        scan: (range) => scanRows(level, range, { snapshot }),
      },
      pin(cid) {
        const record = level.getSync(cidToBytes(cid), { snapshot })
        return record && decodePinRecord(record, cid)
      },
    }
    const hasRows = (await level.keys({ gt: rowKey(ALL_ROWS.gt), limit: 1, snapshot }).all()).length > 0
    return {
      ...(hasRows && { accounts }),
      index: applied,
      records: (options) => readRecords(use.level, { gt: META_KEY, snapshot, ...options }),
      close,
    }
  } catch (err) {
    await close()
    throw err
  }
}

import { existsSync } from 'node:fs'
import { scanHistory } from '@cluster/accounts'
import { PinState } from '@cluster/consensus-raft'
import type { DataFolder, Logger } from '@cluster/interface'
import { levelStores } from '@cluster/pinset'
import { formerPin, levelHistoryStores, storedEntries } from '@cluster/replica'
import { systemClock } from '@cluster/runtime'
import type { Line } from '../claims/index.ts'

/** Yields the former pins and requests in the history of a stopped peer. Only raft has requests. */
export async function* formerLines(
  { historyPath, statePath }: Pick<DataFolder, 'historyPath' | 'statePath'>,
  { hasRequests, logger }: { readonly hasRequests: boolean; readonly logger: Logger },
): AsyncGenerator<readonly Line[]> {
  // A state that has never run has no history, and opening would create one.
  if (!existsSync(historyPath)) return
  await using level = await levelHistoryStores(historyPath).open((why) =>
    logger.warn('the history is corrupt', { folder: historyPath, why }),
  )
  for await (const entries of storedEntries(level)) yield entries.map((entry) => ({ pin: formerPin(entry) }))
  if (!hasRequests) return
  const state = await PinState.open({ stores: levelStores(statePath), clock: systemClock, logger })
  try {
    const view = await state.view()
    try {
      for await (const entries of view.accounts ? scanHistory(view.accounts.rows, {}, {}) : [])
        yield entries.flatMap(({ former: { request } }) => (request ? { request, allocations: [] } : []))
    } finally {
      await view.close()
    }
  } finally {
    await state.close()
  }
}

import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataFolder } from '@cluster/interface'
import type { TrashStore } from '../replication/retention/index.ts'
import { levelHistoryStores, plansIn } from '../storage/history/stores.ts'

/**
 * The trash in a data directory. Call this before the history is opened, and `open` afterwards.
 *
 * Releases up to 1.1.0 unpin without updating the trash. They delete the history's plans at every start, as this one
 * does, so a marker among those proves that the previous run has kept the trash. Without it, the trash starts anew.
 */
export function trashFolder({ path, historyPath }: Pick<DataFolder, 'path' | 'historyPath'>): TrashStore {
  const folder = join(path, 'trash')
  const marker = join(plansIn(historyPath), 'trash-is-complete')
  const destroy = () => rm(folder, { recursive: true, force: true })
  let isComplete = existsSync(marker)
  return {
    destroy,
    async open(onLoss) {
      if (!isComplete) await destroy()
      isComplete = true
      const level = await levelHistoryStores(folder).open(onLoss)
      // A missing marker only delays automatic collections after the next start.
      await mkdir(marker, { recursive: true }).catch(() => undefined)
      return level
    },
  }
}

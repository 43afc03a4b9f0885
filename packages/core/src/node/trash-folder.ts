import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataFolder } from '@cluster/interface'
import type { TrashStore } from '../replication/retention/index.ts'
import { levelHistoryStores, plansIn } from '../storage/history/stores.ts'

/**
 * The trash of release 1.2.0. Call this before the history is opened: that deletes the marker, which proves that no
 * other release has run since, and unpinned without updating the trash.
 */
export function trashFolder({ path, historyPath }: Pick<DataFolder, 'path' | 'historyPath'>): TrashStore {
  const folder = join(path, 'trash')
  const isComplete = existsSync(join(plansIn(historyPath), 'trash-is-complete'))
  const destroy = () => rm(folder, { recursive: true, force: true })
  return {
    destroy,
    async open(onLoss) {
      if (!existsSync(folder)) return undefined
      if (!isComplete) await destroy()
      return levelHistoryStores(folder).open(onLoss)
    },
  }
}

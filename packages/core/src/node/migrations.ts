import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { RaftFolder } from '@cluster/consensus-raft'
import { type DataFolder, isClusterError } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { lastApplied } from '@cluster/pinset'
import { migrateTrash } from '@cluster/replica'
import { saveBackup, withTrailer } from '@cluster/runtime/backup'
import { jsonFilesIn, onDisk } from '@cluster/runtime/files'
import { mergeAdminRecords } from '../membership/peers/admin-states.ts'
import type { ConsensusContext } from './peer-options.ts'
import { storedLines } from './stored-lines.ts'

type Context = Pick<ConsensusContext, 'self' | 'settings' | 'clock' | 'logger'>

/**
 * Each step recognizes its data by the files, and can be repeated after a crash. A stored step number would not do:
 * after a downgrade, an earlier release writes its own files again.
 */
const MIGRATIONS: Record<number, (folder: DataFolder, context: Context) => Promise<void>> = {
  1: backUpEarlyFormats,
  2: (folder, { settings, clock, logger }) =>
    migrateTrash(folder, { settings: settings.cluster.history ?? defaultHistorySettings, clock, logger }),
  3: ({ path }) => mergeMovesFile(path),
}

/** Brings the data of earlier releases up to date. Call this before any store is open. Throws DISK_FAILED, DATA_DAMAGED. */
export async function migrate(folder: DataFolder, context: Context): Promise<void> {
  for (const step of Object.values(MIGRATIONS)) await step(folder, context)
}

/** The pinset of raft formats 1 and 2 gets its digest and its index once it is open, and their releases then reject it. */
async function backUpEarlyFormats(folder: DataFolder, { self, clock, logger }: Context): Promise<void> {
  const file = `${folder.path}.before-3.backup`
  // Since format 3, a pinset has a history, unless an import has just made it. That records its origin.
  if (!(folder instanceof RaftFolder) || !existsSync(folder.statePath) || existsSync(folder.historyPath)) return
  if (existsSync(file) || (await folder.origin()) !== undefined) return
  const time = new Date(clock.now()).toISOString()
  const facts = { cluster: (await folder.clusterId()) ?? null, index: await lastApplied(folder.statePath), time }
  await saveBackup(withTrailer(storedLines(folder, self, logger), facts), file)
  logger.child('raft').info('upgrading data written by an earlier version', { backup: file })
}

/** Releases 1.1.0 to 1.3.0 keep the pause and the limit of moves in a file of their own, but read them from either. */
async function mergeMovesFile(folder: string): Promise<void> {
  const moves = join(folder, 'moves.json')
  if (!existsSync(moves)) return
  try {
    await mergeAdminRecords(jsonFilesIn(folder), 'moves.json')
  } catch (err) {
    // The records of a corrupt file come back with the other peers' pings.
    if (!isClusterError(err, 'DATA_DAMAGED')) throw err
  }
  await onDisk(moves, () => rm(moves))
}

import { linesWithLogTail, type RaftFolder, storedLines } from '@cluster/core'
import type { BackupTrailer, Logger, PeerId } from '@cluster/interface'
import { FileStorage } from '@cluster/raft'
import { rejectNewerData } from '../../upgrade/format-marker.ts'
import { fromLastPinset } from '../last-pinset.ts'

/**
 * Yields the pinset of a stopped peer as JSON lines, including pins that are only in its log. Yields nothing if the
 * peer has no state. With `withoutLog`, a corrupt log or snapshot is skipped.
 */
export async function* raftLines(
  folder: RaftFolder,
  self: PeerId,
  logger: Logger,
  { withoutLog = false } = {},
): AsyncGenerator<string> {
  if (!(await folder.hasContent())) return
  folder.refuseGoData()
  await rejectNewerData(folder)
  const lastPinset = (err: unknown) => {
    logger.warn('the log is corrupt: pins added shortly before the peer stopped may be missing', { err })
    return fromLastPinset(folder.statePath, logger, (state) => linesWithLogTail(state, [], logger))
  }
  yield* storedLines(folder, self, logger, withoutLog ? lastPinset : undefined)
}

export async function raftPosition(
  folder: RaftFolder,
  self: PeerId,
  logger: Logger,
): Promise<Pick<BackupTrailer, 'cluster' | 'index'>> {
  if (!(await folder.hasContent())) return { cluster: null, index: 0 }
  folder.refuseGoData()
  await rejectNewerData(folder)
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  try {
    const { entries, snapshot } = await storage.open()
    const index = Math.max(entries.at(-1)?.index ?? 0, snapshot?.index ?? 0)
    return { cluster: (await folder.clusterId()) ?? null, index }
  } finally {
    await storage.close()
  }
}

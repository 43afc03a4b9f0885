import { linesWithLogTail, type RaftFolder, storedLines } from '@cluster/core'
import type { Logger, PeerId } from '@cluster/interface'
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

import { lastApplied, levelStores, linesWithLogTail, PinState, type RaftFolder } from '@cluster/core'
import { isClusterError, type Logger, type PeerId } from '@cluster/interface'
import { type Entry, EntryType, FileStorage, type Index, type RaftStorage, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { rejectNewerData } from '../../upgrade/format-marker.ts'
import { fromLastPinset } from '../last-pinset.ts'

/** Batch size for applying log entries. */
const APPLY_BATCH_SIZE = 500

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
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  const log = await storage.open().catch((err: unknown): undefined => {
    if (!withoutLog || !isClusterError(err, 'DATA_DAMAGED')) throw err
    logger.warn('the log is corrupt: pins added shortly before the peer stopped may be missing', { err })
  })
  try {
    if (log === undefined)
      return yield* fromLastPinset(folder.statePath, logger, (state) => linesWithLogTail(state, [], logger))
    const { entries, snapshot } = log
    const [voter, ...others] = votersOf(entries, snapshot)
    // If this peer is the only voter, its whole log is committed.
    const isAlone = voter === self && others.length === 0
    const committed = isAlone ? Number.POSITIVE_INFINITY : await lastApplied(folder.statePath)
    const state = await PinState.open({ stores: levelStores(folder.statePath), clock: systemClock, logger })
    try {
      if (snapshot !== undefined && snapshot.index > state.appliedIndex()) await restore(state, storage, snapshot)
      await applyUntil(committed, state, entries)
      yield* linesWithLogTail(state, entries, logger)
    } finally {
      await state.close()
    }
  } finally {
    await storage.close()
  }
}

/**
 * Replaces the stored pinset with the content of a raft snapshot. Used when the snapshot is newer than the stored
 * pinset.
 */
async function restore(state: PinState, storage: RaftStorage, meta: SnapshotMeta): Promise<void> {
  const source = await storage.newestSnapshot()
  if (source === undefined) return
  try {
    await state.restore(meta, source.read())
  } finally {
    await source.close()
  }
}

function votersOf(entries: readonly Entry[], snapshot: SnapshotMeta | undefined): readonly PeerId[] {
  const latest = entries.findLast(({ configuration }) => configuration)?.configuration ?? snapshot?.configuration
  return latest?.servers.filter(({ suffrage }) => suffrage === 'voter').map(({ id }) => id) ?? []
}

/** Applies the log entries up to `committed` that the state does not have yet. */
async function applyUntil(committed: Index, state: PinState, entries: readonly Entry[]): Promise<void> {
  const missing = entries.filter(
    ({ index, type }) => index > state.appliedIndex() && index <= committed && type === EntryType.command,
  )
  for (let at = 0; at < missing.length; at += APPLY_BATCH_SIZE)
    await state.apply(missing.slice(at, at + APPLY_BATCH_SIZE))
}

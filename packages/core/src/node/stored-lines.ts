import { linesWithLogTail, PinState, type RaftFolder } from '@cluster/consensus-raft'
import { isClusterError, type Logger, type PeerId } from '@cluster/interface'
import { lastApplied, levelStores } from '@cluster/pinset'
import { type Entry, EntryType, FileStorage, type Index, type RaftStorage, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'

/** Batch size for applying log entries. */
const APPLY_BATCH_SIZE = 500

/**
 * Yields the pinset of a stopped peer as JSON lines, including pins that are only in its log. If the log or its snapshot
 * is corrupt, yields what `ifCorrupt` returns, or throws DATA_DAMAGED.
 */
export async function* storedLines(
  folder: RaftFolder,
  self: PeerId,
  logger: Logger,
  ifCorrupt?: (err: unknown) => AsyncIterable<string>,
): AsyncGenerator<string> {
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  const log = await storage.open().catch((err: unknown) => {
    if (ifCorrupt === undefined || !isClusterError(err, 'DATA_DAMAGED')) throw err
    return ifCorrupt(err)
  })
  try {
    if (Symbol.asyncIterator in log) return yield* log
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

import { ClusterError } from '@cluster/interface'
import { RECOVERED } from '../core/group-id.ts'
import { bootstrapEntry } from '../core/membership.ts'
import { type Configuration, type Entry, EntryType, type HardState, type RaftInitialState } from '../core/types.ts'
import type { RaftStorage, SnapshotSink, SnapshotSource } from '../ports.ts'

type StoredState = Omit<RaftInitialState, 'applied'>

/**
 * Writes the first entry of a new group and returns the resulting state. Returns undefined, writing nothing, if the
 * storage already has a log.
 */
export async function bootstrapStorage(
  storage: RaftStorage,
  found: StoredState,
  configuration: Configuration,
): Promise<StoredState | undefined> {
  if (found.entries.length > 0 || found.snapshot || found.hardState.term > 0) return undefined
  checkVoter(configuration)
  const entries = [bootstrapEntry(configuration)]
  const hardState: HardState = { term: 1, vote: undefined, group: '' }
  await storage.write({ truncateFrom: undefined, entries, hardState })
  return { hardState, snapshot: undefined, entries }
}

/**
 * Forces a new `configuration` on the surviving minority of a group, keeping all data. Stop each surviving node, and
 * run this function on it with the same configuration. The other nodes must not return with their old data.
 *
 * All configurations in the log are rewritten in place. Entries keep their indexes and terms, and the first election
 * needs the votes of all voters, so the node with the most recent log wins. The next leader assigns a new group ID,
 * which fences off the excluded nodes. If the recovery crashes, it is safe to run it again.
 */
export async function recover(storage: RaftStorage, configuration: Configuration): Promise<void> {
  checkVoter(configuration)
  const { entries, snapshot, hardState } = await storage.open()
  try {
    if (!snapshot && !entries.some((entry) => entry.configuration)) {
      throw new ClusterError('BAD_REQUEST', { why: 'there is nothing to recover: this node was never in a cluster' })
    }
    const recovered = entries.map((entry) => recoveredEntry(entry, configuration))
    const firstAt = recovered.findIndex((entry, i) => entry !== entries[i])
    const rewritten = firstAt < 0 ? [] : recovered.slice(firstAt)
    // Keep only the term and vote of the hard state, and drop `since`. A server that lost its log may not vote until it
    // has caught up to the index `since`. After a forced recovery it might never get there, because the surviving nodes
    // may all lack those entries.
    const { term, vote } = hardState
    const newest = await storage.newestSnapshot()
    const copy = newest && (await copySnapshot(storage, newest, configuration))
    try {
      // One atomic write: a crash must not leave a truncated log, or the new configuration with the old group ID.
      const truncateFrom = rewritten[0]?.index
      await storage.write({ truncateFrom, entries: rewritten, hardState: { term, vote, group: RECOVERED } })
      await copy?.commit()
    } catch (err) {
      await discard(copy)
      throw err
    }
  } finally {
    await storage.close()
  }
}

/**
 * Returns the entry as forced recovery rewrites it: a configuration is replaced with the new one, and a group ID is
 * removed.
 */
function recoveredEntry(entry: Entry, configuration: Configuration): Entry {
  if (entry.configuration) return { ...entry, configuration }
  return entry.type === EntryType.noop && entry.data.length > 0 ? { ...entry, data: new Uint8Array(0) } : entry
}

/**
 * Copies the snapshot with the new configuration, but leaves committing the copy to the caller. A corrupt snapshot or a
 * full disk therefore fails the recovery before anything has changed.
 */
async function copySnapshot(
  storage: RaftStorage,
  source: SnapshotSource,
  configuration: Configuration,
): Promise<SnapshotSink> {
  try {
    const sink = await storage.createSnapshot({ ...source.meta, configuration })
    try {
      for await (const chunk of source.read()) await sink.write(chunk)
      return sink
    } catch (err) {
      await discard(sink)
      throw err
    }
  } finally {
    await source.close()
  }
}

/**
 * Discards an unfinished snapshot copy. Errors are ignored, so that the caller can report the error that caused the
 * failure. The next start removes any leftover file.
 */
async function discard(sink: SnapshotSink | undefined): Promise<void> {
  await sink?.abort().catch(() => undefined)
}

function checkVoter({ servers }: Configuration): void {
  if (servers.some(({ suffrage }) => suffrage === 'voter')) return
  throw new ClusterError('BAD_REQUEST', { why: 'a peerset needs at least one voter' })
}

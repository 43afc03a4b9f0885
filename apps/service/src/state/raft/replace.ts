import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { ACCOUNTS_VERSION, dataFormatFor, Tables } from '@cluster/accounts'
import { importRecords, lastApplied, levelStores, PinState, type RaftFolder } from '@cluster/core'
import type { Logger, PeerId } from '@cluster/interface'
import { FileStorage, type Index, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import type { RaftMode } from '../../config/consensus.ts'
import { markAccounts } from '../../upgrade/accounts-marker.ts'
import { currentFormat, hasNewData, LATEST_FORMAT, raiseFormat } from '../../upgrade/format-marker.ts'
import { cleanRaftFolder } from './clean.ts'

/**
 * Replaces the state of a stopped peer with the state of a new cluster. `voters` are its members, and the given pin
 * records are its pinset. The new state is built in a separate directory and only replaces
 * the old one when it is complete. The old state is kept as a backup.
 */
export async function replaceRaftState(
  mode: RaftMode,
  { self, voters }: { readonly self: PeerId; readonly voters: readonly PeerId[] },
  pins: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<void> {
  const target = mode.folder
  const draft = await target.draft()
  await rm(draft.path, { recursive: true, force: true })
  try {
    await draft.create()
    await draft.keepOrigin({ by: 'operator' })
    const meta = snapshotOf(voters, await lastApplied(target.statePath))
    const isNew = await hasNewData(target)
    // Several voters must build the same state, whichever release each of them runs.
    const accountsVersion = voters.length > 1 ? 1 : isNew ? ACCOUNTS_VERSION : 2
    const { hasAccounts, format } = await buildState(draft, { self, meta, accountsVersion }, pins, logger)
    const marks = { format, ...(isNew && { createdWith: LATEST_FORMAT }) }
    // Written first, so that no crash leaves accounts without their marker.
    if (hasAccounts) await markAccounts(target)
    if (format > currentFormat(target)) await raiseFormat(target, format)
    await cleanRaftFolder(mode, logger, draft, marks)
  } catch (err) {
    await rm(draft.path, { recursive: true, force: true })
    throw err
  }
}

/**
 * The log index of the snapshot that an import creates. Go uses the same index. All voters must use the same value,
 * because their logs continue from this index.
 */
const FIRST_INDEX = 2

/**
 * Returns the metadata of the snapshot that holds the imported pins. `replaced` is the last log index of the old state.
 * If there is only one voter, the snapshot gets a higher index than that. A `GET /events` client that resumes from an
 * old index is then told to reread the whole pinset.
 */
const snapshotOf = (voters: readonly PeerId[], replaced: Index): SnapshotMeta => ({
  index: voters.length === 1 ? Math.max(FIRST_INDEX, replaced + 1) : FIRST_INDEX,
  term: 1,
  configuration: { servers: voters.map((id) => ({ id, suffrage: 'voter' })) },
  configurationIndex: 1,
})

/** Builds the state and the initial snapshot in a single pass over the pins. */
async function buildState(
  folder: RaftFolder,
  {
    self,
    meta,
    accountsVersion,
  }: { readonly self: PeerId; readonly meta: SnapshotMeta; readonly accountsVersion: number },
  pins: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<{ readonly hasAccounts: boolean; readonly format: number }> {
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  await storage.open()
  try {
    const state = await PinState.open({ stores: levelStores(folder.statePath), clock: systemClock, logger })
    const sink = await storage.createSnapshot(meta)
    let hasAccounts: boolean
    let format: number
    try {
      await importRecords(state, meta.index, pins, (bytes) => sink.write(bytes), { accountsVersion })
      const { isEnabled, version } = new Tables(state.rows)
      hasAccounts = isEnabled
      format = dataFormatFor(version)
    } catch (err) {
      await sink.abort()
      throw err
    } finally {
      await state.close()
    }
    await sink.commit()
    // Generate a cluster id now if this peer is the only voter. Without an id, this peer would accept raft messages
    // from its former cluster, and could follow or vote for a peer of that cluster. A cluster with several voters gets
    // its id from its first leader instead.
    const group = meta.configuration.servers.length === 1 ? randomBytes(16).toString('hex') : ''
    await storage.resetTo(meta, { term: meta.term, vote: undefined, group })
    return { hasAccounts, format }
  } finally {
    await storage.close()
  }
}

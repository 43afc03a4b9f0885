import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import {
  importPins,
  initialVoters,
  lastApplied,
  levelStores,
  type PinOverrides,
  PinState,
  RaftFolder,
  teeToSnapshot,
} from '@cluster/core'
import { ClusterError, type ErrorData, isClusterError, type Logger, type PeerId } from '@cluster/interface'
import { FileStorage, type Index, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { cleanRaftFolder } from './clean.ts'

/** Options that, if set, override those of every imported pin. */
export interface Overrides {
  replicationFactorMin: number
  replicationFactorMax: number
  allocations: readonly PeerId[]
}

export interface ImportRequest {
  peer: LoadedPeer
  input: AsyncIterable<Uint8Array>
  /** The name of the input, for error messages. */
  name: string
  overrides: Overrides
  /** Accept an input without pins. By default that is an error, since it usually means that the export failed. */
  allowEmpty: boolean
  logger: Logger
}

/**
 * Replaces the state of a stopped peer with the pins from the input and returns their number. With an `init_peerset`,
 * all listed peers must import the same pins before they start. Without one, this peer forms a single-peer cluster that
 * others can join.
 */
export async function importState(request: ImportRequest): Promise<number> {
  const { peer, input, name, overrides, allowEmpty, logger } = request
  const voters = initialVoters(peer.config.consensus.raft.init_peerset, peer.identity.id)
  const pins = async function* () {
    let isEmpty = true
    for await (const records of importPins(input, { file: name, overrides: given(overrides), limitsSize: true })) {
      isEmpty &&= records.length === 0
      yield records
    }
    if (isEmpty && !allowEmpty)
      throw new ClusterError('BAD_REQUEST', {
        why: `${name}: it contains no pins. If that is intended, add --allow-empty`,
      })
  }
  try {
    const count = await replaceState(peer, voters, pins(), logger)
    if (voters.length > 1)
      logger.info(`init_peerset: import the same pins on each of ${voters.join(', ')}, then start them`)
    return count
  } catch (err) {
    throw isClusterError(err, 'DATA_DAMAGED') && err.data.file === name ? badInput(err.data) : err
  }
}

/**
 * Replaces the state of a stopped peer with the state of a new cluster. `voters` are its members, and the given pin
 * records are its pinset. Returns the number of pins. The new state is built in a separate directory and only replaces
 * the old one when it is complete. The old state is kept as a backup.
 */
export async function replaceState(
  peer: LoadedPeer,
  voters: readonly PeerId[],
  pins: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<number> {
  const target = new RaftFolder(peer.config.consensus.raft.data_folder)
  const draft = await target.draft()
  await rm(draft.path, { recursive: true, force: true })
  try {
    await draft.create()
    const meta = snapshotOf(voters, await lastApplied(target.statePath))
    let count = 0
    const counted = async function* () {
      for await (const records of pins) {
        count += records.length
        yield records
      }
    }
    await buildState(draft, { self: peer.identity.id, meta }, counted(), logger)
    await cleanRaftFolder(peer.config, logger, draft)
    return count
  } catch (err) {
    await rm(draft.path, { recursive: true, force: true })
    throw err
  }
}

/** Converts DATA_DAMAGED to an input error: it is the operator's file that is corrupt, not this peer's data. */
const badInput = ({ file, offset, why }: ErrorData<'DATA_DAMAGED'>): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `${file}, byte ${offset}: ${why}` })

const given = ({ replicationFactorMin: min, replicationFactorMax: max, allocations }: Overrides): PinOverrides => ({
  ...(min > 0 && { replicationFactorMin: min }),
  ...(max > 0 && { replicationFactorMax: max }),
  ...(allocations.length > 0 && { allocations }),
})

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
  { self, meta }: { readonly self: PeerId; readonly meta: SnapshotMeta },
  pins: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<void> {
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  await storage.open()
  try {
    const state = await PinState.open({ stores: levelStores(folder.statePath), clock: systemClock, logger })
    const sink = await storage.createSnapshot(meta)
    try {
      await state.replaceWith(
        meta.index,
        teeToSnapshot(pins, (bytes) => sink.write(bytes)),
      )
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
  } finally {
    await storage.close()
  }
}

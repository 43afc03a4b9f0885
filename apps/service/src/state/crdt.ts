import { UsageError } from '@cluster/cli'
import { type CrdtFolder, CrdtState, importState } from '@cluster/consensus-crdt'
import { decodePinRecord, exportPins, withoutAccounts } from '@cluster/core'
import { isClusterError, type Logger, type StateReader } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { type Finding, failed, pass, warn } from '../doctor/finding.ts'
import { markData, rejectNewerData } from '../upgrade/format-marker.ts'
import { fromLastPinset } from './last-pinset.ts'

/** How many replaced directories are kept: the default of raft's `backups_rotate`. */
const BACKUPS = 6
const NEEDS_RAFT =
  'the input has accounts or named pins, which need raft. To keep only their content, start this peer and run `ipfs-cluster-ctl pin import FILE`'

/** Opens the data of a stopped peer. Returns undefined if there is none, because opening would create it. */
export async function openCrdtState(folder: CrdtFolder, logger: Logger): Promise<CrdtState | undefined> {
  const marker = await rejectNewerData(folder)
  return marker && CrdtState.open({ folder, clock: systemClock, logger })
}

/** Yields the pinset as JSON lines. Unless `isLenient`, refuses a peer that is corrupt or has never been synced. */
export async function* crdtLines(folder: CrdtFolder, logger: Logger, isLenient = false): AsyncGenerator<string> {
  let state: CrdtState | undefined
  try {
    state = await openCrdtState(folder, logger)
  } catch (err) {
    if (!isLenient || !isClusterError(err, 'DATA_DAMAGED')) throw err
    logger.warn('the DAG is corrupt: pins added shortly before the peer stopped may be missing', { err })
    return yield* fromLastPinset(folder.statePath, logger, (pinset) => exportPins(pinset.records()))
  }
  if (state === undefined) return
  try {
    const { missingNodes } = state.info()
    if (!folder.hasBeenSynced && !isLenient) throw new UsageError(`${NEVER_SYNCED}. Fix: ${SYNC_FIX}, or add --damaged`)
    if (missingNodes > 0) logger.warn(`${notSynced(missingNodes)}: pins may be missing or outdated`)
    yield* exportPins(state.pinset.records())
  } finally {
    await state.close()
  }
}

const NEVER_SYNCED = 'this peer has never been synced, so its pinset may lack any number of pins'
const SYNC_FIX = 'run it together with a trusted peer until `status` shows READY'

const notSynced = (missingNodes: number): string =>
  `this peer stopped before it was synced, and lacks ${missingNodes} or more nodes of the DAG`

export async function replaceCrdtState(
  folder: CrdtFolder,
  records: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<void> {
  const pins = async function* () {
    for await (const some of withoutAccounts(records, NEEDS_RAFT)) yield some.map((record) => decodePinRecord(record))
  }
  await importState({ folder, clock: systemClock, logger, backups: BACKUPS }, pins())
  await markData(folder)
}

export async function cleanCrdtFolder(folder: CrdtFolder, logger: Logger): Promise<void> {
  const backup = await folder.replace(BACKUPS)
  await markData(folder)
  logger.child('crdt').info(`cleaning crdt data folder (${folder.path})`, { backup })
}

export async function* verifyCrdtState(
  folder: CrdtFolder,
  checkIpfs: (pinset: StateReader) => Promise<Finding>,
  logger: Logger,
): AsyncGenerator<Finding> {
  let state: CrdtState | undefined
  try {
    state = await openCrdtState(folder, logger)
    if (state === undefined) return yield pass('DAG', `${folder.path} has no data`)
    const { heads, height, isDirty, missingNodes } = state.info()
    // Drawing the DAG reads and decodes every node.
    for await (const _ of state.dot());
    if (missingNodes > 0) yield warn('DAG', notSynced(missingNodes), 'start it while a peer that has them is running')
    else if (!folder.hasBeenSynced) yield warn('DAG', NEVER_SYNCED, SYNC_FIX)
    else if (isDirty) yield warn('DAG', 'it is marked dirty', 'none needed, the next start repairs it')
    else yield pass('DAG', `${heads.length} heads, height ${height}, no missing nodes`)
    let count = 0
    for await (const pins of state.pinset.list()) count += pins.length
    yield pass('pinset', `${count} pins are readable`)
    yield await checkIpfs(state.pinset)
  } catch (err) {
    yield failed('data', err)
  } finally {
    await state?.close()
  }
}

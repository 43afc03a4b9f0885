import { type CrdtFolder, CrdtState, importState } from '@cluster/consensus-crdt'
import { decodePinRecord, exportPins } from '@cluster/core'
import type { Logger, StateReader } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { type Finding, failed, pass, warn } from '../doctor/finding.ts'
import { markData, rejectNewerData } from '../upgrade/format-marker.ts'

/** How many replaced directories are kept: the default of raft's `backups_rotate`. */
const BACKUPS = 6

/** Opens the data of a stopped peer. Returns undefined if there is none, because opening would create it. */
export async function openCrdtState(folder: CrdtFolder, logger: Logger): Promise<CrdtState | undefined> {
  const marker = await rejectNewerData(folder)
  return marker && CrdtState.open({ folder, clock: systemClock, logger })
}

export async function* crdtLines(folder: CrdtFolder, logger: Logger): AsyncGenerator<string> {
  const state = await openCrdtState(folder, logger)
  if (state === undefined) return
  try {
    const { missingNodes } = state.info()
    if (missingNodes > 0) logger.warn(`${notSynced(missingNodes)}: pins may be missing or outdated`)
    yield* exportPins(state.pinset.records())
  } finally {
    await state.close()
  }
}

const notSynced = (missingNodes: number): string =>
  `this peer stopped before it was synced, and lacks ${missingNodes} or more nodes of the DAG`

export async function replaceCrdtState(
  folder: CrdtFolder,
  records: AsyncIterable<readonly Uint8Array[]>,
  logger: Logger,
): Promise<void> {
  const pins = async function* () {
    for await (const some of records) yield some.map((record) => decodePinRecord(record))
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

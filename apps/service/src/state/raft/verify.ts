import { rm } from 'node:fs/promises'
import { differencesOf, divergedError, levelStores, PinState, quarantineFiles, type RaftFolder } from '@cluster/core'
import type { CidText, Logger, PeerId, StateReader } from '@cluster/interface'
import { type Entry, EntryType, FileStorage, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { type Finding, fail, failed, pass, warn } from '../../doctor/finding.ts'
import { rejectNewerData } from '../../upgrade/format-marker.ts'
import { listCids } from '../ipfs-finding.ts'

/** Batch size for applying log entries. */
const APPLY_BATCH_SIZE = 500

const REBUILT_ON_START = 'none needed, the next start rebuilds the pinset from the log'

/**
 * Verifies a stopped peer. Reads all its data, and compares its stored pinset with its raft log and with the pins in
 * its IPFS node.
 */
export async function* verifyRaftState(
  folder: RaftFolder,
  self: PeerId,
  checkIpfs: (state: StateReader) => Promise<Finding>,
  logger: Logger,
): AsyncGenerator<Finding> {
  if (!(await folder.hasContent())) return yield pass('log', `${folder.path} has no data`)
  folder.refuseGoData()
  await rejectNewerData(folder)
  const storage = new FileStorage({ folder: folder.path, nodeId: self, logger })
  let state: PinState | undefined
  try {
    const { entries, snapshot } = await storage.open()
    yield pass(
      'log',
      `${entries.length} entries and ${snapshot ? 'a snapshot' : 'no snapshot'} verified, no corruption`,
    )
    const losses: string[] = []
    const stores = levelStores(folder.statePath)
    const open = (onLoss = (_: string): void => undefined) =>
      stores.open((why) => {
        losses.push(why)
        onLoss(why)
      })
    state = await PinState.open({ stores: { ...stores, open }, clock: systemClock, logger })
    if (losses.length > 0) yield warn('pinset', `the stored pinset was corrupt: ${losses.join('; ')}`, REBUILT_ON_START)
    else yield await compareWithLog(folder, { storage, entries, snapshot, state, logger })
    const divergence = await quarantineFiles(folder.path).read()
    if (divergence !== undefined) yield failed('pinset', divergedError(divergence))
    yield await checkIpfs(state)
  } catch (err) {
    yield failed('data', err)
  } finally {
    await state?.close()
    await storage.close()
  }
}

interface Data {
  storage: FileStorage
  entries: readonly Entry[]
  snapshot: SnapshotMeta | undefined
  state: PinState
  logger: Logger
}

/** Rebuilds the pinset from the snapshot and log in a temporary directory and compares it with the stored one. */
async function compareWithLog(
  folder: RaftFolder,
  { storage, entries, snapshot, state, logger }: Data,
): Promise<Finding> {
  const applied = state.appliedIndex()
  if (snapshot !== undefined && snapshot.index > applied)
    return pass(
      'pinset',
      `the stored pinset is at log index ${applied}; the next start will restore the snapshot at index ${snapshot.index}`,
    )
  const path = `${folder.path}.verify`
  await rm(path, { recursive: true, force: true })
  const rebuilt = await PinState.open({ stores: levelStores(path), clock: systemClock, logger })
  try {
    const source = await storage.newestSnapshot()
    if (source !== undefined) await rebuilt.restore(source.meta, source.read()).finally(() => source.close())
    const missing = entries.filter(
      ({ index, type }) => index > rebuilt.appliedIndex() && index <= applied && type === EntryType.command,
    )
    for (let at = 0; at < missing.length; at += APPLY_BATCH_SIZE)
      await rebuilt.apply(missing.slice(at, at + APPLY_BATCH_SIZE))
    const different: CidText[] = []
    for await (const batch of differencesOf(state.list(), rebuilt.list()))
      different.push(...batch.flatMap(({ stored, wanted }) => (stored ?? wanted)?.cid ?? []))
    if (different.length === 0) return pass('pinset', `${state.count} pins match the log`)
    const fix = `remove ${folder.statePath} and start the peer: it rebuilds the pinset from the log`
    return fail('pinset', `${different.length} pins do not match the log: ${listCids(different)}`, fix)
  } finally {
    await rebuilt.close()
    await rm(path, { recursive: true, force: true })
  }
}

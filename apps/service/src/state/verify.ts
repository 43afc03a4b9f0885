import { rm } from 'node:fs/promises'
import { differencesOf, divergedError, levelStores, PinState, quarantineFiles, RaftFolder } from '@cluster/core'
import {
  type CidText,
  errorText,
  IpfsPinStatus,
  isAllocatedTo,
  type Logger,
  type Pin,
  PinType,
} from '@cluster/interface'
import { type Entry, EntryType, FileStorage, type SnapshotMeta } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { type Finding, fail, failed, pass, warn } from '../doctor/finding.ts'
import { createIpfs } from '../peer/ipfs.ts'
import { rejectNewerData } from '../upgrade/format-marker.ts'

/** Batch size for applying log entries. */
const APPLY_BATCH_SIZE = 500
/** Maximum number of CIDs listed in one line of the output. */
const LISTED_MAX = 5

const REBUILT_ON_START = 'none needed, the next start rebuilds the pinset from the log'

/**
 * Verifies a stopped peer. Reads all its data, and compares its stored pinset with its raft log and with the pins in
 * its IPFS node.
 */
export async function* verifyState(peer: LoadedPeer, configFolder: string, logger: Logger): AsyncGenerator<Finding> {
  const folder = new RaftFolder(peer.config.consensus.raft.data_folder)
  if (!(await folder.hasContent())) return yield pass('log', `${folder.path} has no data`)
  folder.refuseGoData()
  await rejectNewerData(folder)
  const storage = new FileStorage({ folder: folder.path, nodeId: peer.identity.id, logger })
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
    yield await ipfsFinding(peer, state, configFolder, logger)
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

/** Checks that IPFS has every pin that is allocated to this peer. */
async function ipfsFinding(
  { config, identity }: LoadedPeer,
  state: PinState,
  configFolder: string,
  logger: Logger,
): Promise<Finding> {
  const { connector } = await createIpfs(config, configFolder, { clock: systemClock, logger: logger.child('ipfshttp') })
  const isAllocatedHere = (pin: Pin) => pin.type !== PinType.meta && isAllocatedTo(pin, identity.id)
  try {
    await connector.start()
    const held = new Set<CidText>()
    for await (const { cid } of connector.pinLs()) held.add(cid)
    const missing: CidText[] = []
    let count = 0
    for await (const pins of state.list()) {
      for (const pin of pins.filter(isAllocatedHere)) {
        count++
        if (held.has(pin.cid)) continue
        // Ask IPFS about this CID before reporting it as missing. The content may be pinned under another form of the
        // CID, or indirectly through another pin.
        const status = await connector.pinLsCid(pin)
        if (status === IpfsPinStatus.unpinned) missing.push(pin.cid)
      }
    }
    if (missing.length === 0) return pass('IPFS', `has all ${count} pins allocated to this peer`)
    const text = `lacks ${missing.length} of the ${count} pins allocated to this peer: ${listCids(missing)}`
    return warn('IPFS', text, 'start the peer, which pins them again; `ipfs-cluster-ctl status` shows the progress')
  } catch (err) {
    return warn(
      'IPFS',
      `cannot compare the pinset with the pins in IPFS: ${errorText(err)}`,
      'start the IPFS daemon and run this command again',
    )
  } finally {
    await connector.stop()
  }
}

const listCids = (cids: readonly CidText[]): string =>
  `${cids.slice(0, LISTED_MAX).join(', ')}${cids.length > LISTED_MAX ? ' and more' : ''}`

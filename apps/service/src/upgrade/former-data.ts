import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CrdtFolder } from '@cluster/consensus-crdt'
import { RaftFolder } from '@cluster/core'
import { ClusterError, type ErrorData, type PeerId } from '@cluster/interface'
import { parsePeerAddress, parsePeerstore } from '@cluster/peerstore'
import { holderOfFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import { peerstorePath } from '../peer/settings.ts'
import { rejectNewerData, wasUsed } from './format-marker.ts'
import { hasGoRunSince, noteGoDatastore } from './go-datastore.ts'

/** A directory with a pinset that the peer cannot read: Go's crdt datastore, or the data of the other consensus mode. */
export type FormerData = ErrorData<'FORMER_DATA'>

type Configured = Pick<LoadedConfig, 'config' | 'goDatastores'>

export async function findFormerData(
  configFolder: string,
  { config, goDatastores }: Configured,
): Promise<FormerData | undefined> {
  for (const folder of goDatastores) {
    // An empty directory may just be the mount point of a volume.
    const names = await readdir(folder).catch(() => [])
    if (names.some((name) => name !== 'lost+found')) return { folder, kind: 'go' }
  }
  const mode = modeOf(config)
  const kind = mode.name === 'raft' ? 'crdt' : 'raft'
  const other = new { raft: RaftFolder, crdt: CrdtFolder }[kind](join(configFolder, kind))
  return other.path !== mode.folder.path && (await other.hasContent()) ? { folder: other.path, kind } : undefined
}

/** Throws FORMER_DATA if the only pinset in the directory is one that the peer cannot read. */
export async function rejectStrandedData(configFolder: string, peer: Configured): Promise<void> {
  const former = (await wasUsed(modeOf(peer.config).folder)) ? undefined : await findFormerData(configFolder, peer)
  if (former !== undefined) throw new ClusterError('FORMER_DATA', former)
}

/** Like `findFormerData`, but only if the peer's own pinset is missing, has never been synced, or is older than Go's. */
async function findStrandedData(
  configFolder: string,
  peer: Configured,
): Promise<(FormerData & { isNewer?: boolean | undefined }) | undefined> {
  const former = await findFormerData(configFolder, peer)
  const { name, folder } = modeOf(peer.config)
  if (former === undefined || !(await wasUsed(folder))) return former
  // `state cleanup` leaves no content, and permits an empty start.
  if (name === 'raft' || !(await folder.hasContent())) return undefined
  if (former.kind === 'go' && (await hasGoRunSince(folder, former.folder))) return { ...former, isNewer: true }
  return folder.hasBeenSynced ? undefined : former
}

/** The flags of `daemon`. */
interface Start {
  readonly bootstrap: readonly string[]
  readonly trustsBootstrap: boolean
}

/**
 * Returns a warning if the peer must fetch the pinset from other peers although the directory has one. Throws
 * FORMER_DATA if it knows no peer that it would accept the pinset from.
 */
export async function firstStartWarning(
  configFolder: string,
  peer: Configured,
  { self, start }: { self: PeerId | undefined; start?: Start },
): Promise<ConfigWarning | undefined> {
  const stranded = await findStrandedData(configFolder, peer)
  if (stranded === undefined) return undefined
  const error = new ClusterError('FORMER_DATA', stranded)
  // A peer that is running has passed this check, perhaps because of its flags.
  const hasPassed =
    start === undefined &&
    !stranded.isNewer &&
    holderOfFolder(configFolder) !== undefined &&
    (await wasUsed(modeOf(peer.config).folder))
  if (!hasPassed && !(await knowsSource(configFolder, peer.config, self, start))) throw error
  return {
    text: `${error.message}. It stays untouched, and this peer fetches the pinset from the others`,
    fix: 'keep a peer that has the pinset running until `ipfs-cluster-service status` shows READY here. If none is left, run the former program again on one of the other peers',
  }
}

/** Whether the peer has the address of another one, and trusts another one. A trusted peer may dial this one. */
async function knowsSource(
  configFolder: string,
  config: ServiceConfig,
  self: PeerId | undefined,
  { bootstrap, trustsBootstrap }: Start = { bootstrap: [], trustsBootstrap: true },
): Promise<boolean> {
  const { addresses } = parsePeerstore(await readFile(peerstorePath(configFolder, config)).catch(() => ''))
  const peersAt = (texts: readonly string[]) => texts.map((address) => parsePeerAddress(address).peer)
  const known = [...peersAt([...bootstrap, ...config.cluster.peer_addresses]), ...addresses.map(({ peer }) => peer)]
  const trusted = [...(config.consensus.crdt?.trusted_peers ?? ['*']), ...(trustsBootstrap ? peersAt(bootstrap) : [])]
  return [known, trusted].every((peers) => peers.some((peer) => peer !== self))
}

/** Logs or throws what `firstStartWarning` finds, and returns what the peer must know of its former data. */
export async function checkFormerData(
  { folder, logger }: Session,
  peer: Configured & { identity: { id: PeerId } },
  start: Start,
): Promise<{ formerData: FormerData | undefined; isStranded: boolean }> {
  const warning = await firstStartWarning(folder, peer, { self: peer.identity.id, start })
  if (warning !== undefined) logger.child('cluster').warn(warningLine(warning))
  const formerData = await findFormerData(folder, peer)
  const mode = modeOf(peer.config)
  if (mode.name === 'crdt' && formerData?.kind === 'go') {
    await rejectNewerData(mode.folder)
    await noteGoDatastore(mode.folder, formerData.folder)
  }
  return { formerData, isStranded: warning !== undefined }
}

/** For a peer that has been synced, and has found no pins at the others. */
export function emptyPinsetWarning(former: FormerData): ConfigWarning {
  const { message, fix } = new ClusterError('FORMER_DATA', former)
  return { text: `THE PINSET IS EMPTY, but ${message}`, fix }
}

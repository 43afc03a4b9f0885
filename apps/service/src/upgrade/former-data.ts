import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CrdtFolder } from '@cluster/consensus-crdt'
import { RaftFolder } from '@cluster/core'
import { ClusterError, type ErrorData, type PeerId } from '@cluster/interface'
import { parsePeerstore } from '@cluster/peerstore'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import type { LoadedConfig } from '../config/load.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import { peerstorePath } from '../peer/settings.ts'
import { wasUsed } from './format-marker.ts'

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

/** Like `findFormerData`, but only if the peer has nothing else: its own pinset would wrongly seem to be empty. */
export async function findStrandedData(configFolder: string, peer: Configured): Promise<FormerData | undefined> {
  return (await wasUsed(modeOf(peer.config).folder)) ? undefined : findFormerData(configFolder, peer)
}

/** Throws FORMER_DATA if the only pinset in the directory is one that the peer cannot read. */
export async function rejectStrandedData(configFolder: string, peer: Configured): Promise<void> {
  const stranded = await findStrandedData(configFolder, peer)
  if (stranded !== undefined) throw new ClusterError('FORMER_DATA', stranded)
}

/**
 * Returns a warning if the peer's first start must fetch the pinset from other peers although the directory has one.
 * Throws FORMER_DATA if it knows no other peer.
 */
export async function firstStartWarning(
  configFolder: string,
  peer: Configured,
  { self, bootstrap = [] }: { self: PeerId | undefined; bootstrap?: readonly string[] },
): Promise<ConfigWarning | undefined> {
  const stranded = await findStrandedData(configFolder, peer)
  if (stranded === undefined) return undefined
  const error = new ClusterError('FORMER_DATA', stranded)
  const known = [...bootstrap, ...(await knownAddresses(configFolder, peer.config))]
  if (known.every((address) => address.endsWith(`/p2p/${self}`))) throw error
  return {
    text: `${error.message}. It stays untouched, and this peer fetches the pinset from the others`,
    fix: 'keep a peer that has the pinset running until `ipfs-cluster-service status` shows READY here',
  }
}

async function knownAddresses(configFolder: string, config: ServiceConfig): Promise<readonly string[]> {
  const { addresses } = parsePeerstore(await readFile(peerstorePath(configFolder, config)).catch(() => ''))
  return [...config.cluster.peer_addresses, ...addresses.map(({ address }) => address)]
}

/** Logs or throws what `firstStartWarning` finds, and returns the former data, if any. */
export async function checkFormerData(
  { folder, logger }: Session,
  peer: Configured & { identity: { id: PeerId } },
  bootstrap: readonly string[],
): Promise<FormerData | undefined> {
  const warning = await firstStartWarning(folder, peer, { self: peer.identity.id, bootstrap })
  if (warning !== undefined) logger.child('cluster').warn(warningLine(warning))
  return findFormerData(folder, peer)
}

/** For a peer that has found no pins at the others, as when all peers were switched at the same time. */
export function emptyPinsetWarning(former: FormerData): ConfigWarning {
  const { message, fix } = new ClusterError('FORMER_DATA', former)
  return { text: `THE PINSET IS EMPTY, but ${message}`, fix }
}

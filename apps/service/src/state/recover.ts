import { UsageError } from '@cluster/cli'
import { quarantineFiles, RaftFolder, typedPeerId } from '@cluster/core'
import { ClusterError, errorText, type Logger, type PeerId } from '@cluster/interface'
import { type Configuration, FileStorage, recover } from '@cluster/raft'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { refuseNewerData } from '../upgrade/format-note.ts'

/** Reads comma-separated peer ids, or addresses that end with one. Throws UsageError with the flag and the item. */
export function parsePeerIds(text: string, flag = '--peers'): readonly PeerId[] {
  const items = text.split(',').map((item) => item.trim())
  return items
    .filter((item) => item !== '')
    .map((item) => {
      try {
        return typedPeerId(item)
      } catch (err) {
        throw new UsageError(
          `error parsing ${flag} item "${item}": ${errorText(err)}. Fix: write peer ids, with commas`,
        )
      }
    })
}

/** The new peerset, without this peer. */
export interface Recovery {
  /** The other peers that still have their data. */
  readonly left: readonly PeerId[]
  /** Peers that have lost their data. They cannot vote until they have received the log again. */
  readonly readmitted: readonly PeerId[]
}

/**
 * Lets the peers that are left continue as a cluster, with the data of this one. It is for a cluster that has lost its
 * majority for ever. Run it on each peer that is left, with the same lists, while all of them are stopped. Afterwards
 * it is another cluster, so that former members with old data cannot come back.
 */
export async function recoverPeerset(
  { config, identity }: LoadedPeer,
  { left, readmitted }: Recovery,
  logger: Logger,
): Promise<Configuration> {
  const voters = [...new Set([...left, identity.id])].sort()
  const both = readmitted.find((id) => voters.includes(id))
  if (both !== undefined)
    throw new UsageError(`--readmit names ${both}, which is left with its data. Fix: name peers there that have none`)
  const configuration: Configuration = {
    servers: [
      ...voters.map((id) => ({ id, suffrage: 'voter' }) as const),
      ...[...new Set(readmitted)].sort().map((id) => ({ id, suffrage: 'non-voter' }) as const),
    ],
  }
  const folder = new RaftFolder(config.consensus.raft.data_folder)
  folder.refuseGoData()
  await refuseNewerData(folder)
  // Check this first, because opening the log would create one.
  if (!(await folder.hasContent()))
    throw new ClusterError('BAD_REQUEST', { why: `there is nothing to recover: ${folder.path} has no state` })
  await recover(new FileStorage({ folder: folder.path, nodeId: identity.id, logger }), configuration)
  await folder.forgetName()
  // The operator has chosen this pinset.
  await quarantineFiles(folder.path).forget()
  return configuration
}

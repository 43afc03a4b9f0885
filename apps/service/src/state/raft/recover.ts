import { UsageError } from '@cluster/cli'
import { leftOutFile, quarantineFiles } from '@cluster/core'
import { ClusterError, errorText, type Logger, type PeerId } from '@cluster/interface'
import { type Configuration, FileStorage, recover } from '@cluster/raft'
import { silentLogger } from '@cluster/runtime'
import { raftOf } from '../../config/consensus.ts'
import type { LoadedPeer } from '../../daemon/load-peer.ts'
import { type DialResult, dialPeers } from '../../doctor/dial.ts'
import { rejectNewerData } from '../../upgrade/format-marker.ts'
import { peerIdsIn } from '../peer-ids.ts'

export const parsePeerIds = (text: string, flag: string, { config }: LoadedPeer, logger: Logger) =>
  peerIdsIn(text, { config, logger }, (item, err) => `error parsing ${flag} item "${item}": ${errorText(err)}`)

/** The new peerset, excluding this peer. */
export interface Recovery {
  /** The other peers that still have their data. */
  readonly survivors: readonly PeerId[]
  /** Peers that have lost their data. They cannot vote until they have received the log again. */
  readonly readmitted: readonly PeerId[]
  /** The known addresses of the other peers, whether or not they survived. */
  readonly addresses?: readonly string[] | undefined
  /** Recovers even if this peer has exited as a second cluster. */
  readonly keepsSecondCluster?: boolean
}

/**
 * Recovers from a permanent loss of quorum by forming a new cluster from the surviving peers. This peer keeps its data.
 * Stop all surviving peers, and run this on each of them with the same survivors and readmitted peers. The new cluster
 * gets a new cluster id, so that former members with old data cannot rejoin. Throws RECOVERY_REFUSED if a
 * running peer shows that this would split the cluster, and SECOND_CLUSTER if this peer knows of an older cluster.
 */
export async function recoverPeerset(
  { config, identity }: LoadedPeer,
  { survivors, readmitted, addresses = [], keepsSecondCluster }: Recovery,
  logger: Logger,
): Promise<Configuration> {
  const voters = [...new Set([...survivors, identity.id])].sort()
  const both = readmitted.find((id) => voters.includes(id))
  if (both !== undefined)
    throw new UsageError(
      `--readmit lists ${both}, which is a surviving peer. Fix: only list peers that have lost their data`,
    )
  const configuration: Configuration = {
    servers: [
      ...voters.map((id) => ({ id, suffrage: 'voter' }) as const),
      ...[...new Set(readmitted)].sort().map((id) => ({ id, suffrage: 'non-voter' }) as const),
    ],
  }
  const { folder } = raftOf(config)
  folder.refuseGoData()
  await rejectNewerData(folder)
  // Check for existing state first, because opening the raft log would create an empty one.
  if (!(await folder.hasContent()))
    throw new ClusterError('BAD_REQUEST', { why: `there is nothing to recover: ${folder.path} has no state` })
  // A recovery would make a second cluster the operator's choice, so that it no longer yields to the older one. An
  // unreadable file must not prevent the recovery, which rewrites it.
  const older = (await folder.origin().catch(() => undefined))?.older
  if (older !== undefined && !keepsSecondCluster)
    throw new ClusterError('SECOND_CLUSTER', { peer: older.peer, hasPins: true })
  const leftOut = leftOutFile(folder.path)
  // If this repeats a recovery, the peerstore file may no longer have the peers that it left out.
  const known = new Set([...addresses, ...(await leftOut.read()).map(({ address }) => address)])
  const dials = await dialPeers([...known], config, silentLogger)
  for (const dial of dials) refuseSplit(configuration, dial)
  const isLeftOut = ({ peer }: DialResult) => !configuration.servers.some(({ id }) => id === peer)
  await leftOut.write(dials.filter(isLeftOut).map(({ address }) => address))
  await recover(new FileStorage({ folder: folder.path, nodeId: identity.id, logger }), configuration)
  await folder.forgetName()
  // Remove the marker, if any, that flags this peer's pinset as diverged. By recovering, the operator has chosen to
  // keep this pinset.
  await quarantineFiles(folder.path).forget()
  return configuration
}

/**
 * Only two kinds of peer may be running: one that waits to be readmitted, and a survivor that waits for the first
 * election of the same recovery. Any other may belong to a cluster that has a leader, or that can still elect one.
 */
function refuseSplit({ servers }: Configuration, { peer, error, view }: DialResult): void {
  if (error !== undefined) return
  const suffrage = servers.find(({ id }) => id === peer)?.suffrage
  const { members = [], cluster } = view ?? {}
  const hasSameList = members.length === servers.length && servers.every(({ id }) => members.includes(id))
  if (suffrage === 'non-voter' && view?.members.length === 0) return
  if (suffrage === 'voter' && hasSameList && cluster === undefined) return
  const listed = suffrage === undefined ? 'nowhere' : suffrage === 'voter' ? 'peers' : 'readmit'
  throw new ClusterError('RECOVERY_REFUSED', { peer, listed })
}

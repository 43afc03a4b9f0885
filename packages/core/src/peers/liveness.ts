import type { PeerId } from '@cluster/interface'
import type { ClusterDeps } from '../cluster/deps.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import { decodePing } from './identity.ts'

/** Returns the live members: this peer and those with a valid ping. */
export const livePeers = ({ consensus, monitor, self }: ClusterDeps): readonly PeerId[] => {
  const pinged = new Set(monitor.latest('ping').map(({ peer }) => peer))
  return consensus.peers().filter((peer) => peer === self || pinged.has(peer))
}

/** A task that one peer performs for the whole cluster. Only earlier releases still use `repinning`. */
export type Task = 'expiry' | 'repinning'

/**
 * Returns the cluster-wide tasks that a peer with these settings does not perform. The peer lists those tasks in its
 * pings, so that other peers do not expect it to perform them.
 */
export const skippedTasksOf = ({ followerMode, disableRepinning }: ClusterSettings): readonly Task[] => [
  ...(followerMode ? (['expiry'] as const) : []),
  ...(followerMode || disableRepinning ? (['repinning'] as const) : []),
]

/** Returns the peers that have not opted out of a task. */
export const participantsOf = (task: Task, peers: readonly PeerId[], { monitor }: ClusterDeps): readonly PeerId[] =>
  peers.filter((peer) => !decodePing(monitor.latestOf('ping', peer)?.value).leavesToOthers.includes(task))

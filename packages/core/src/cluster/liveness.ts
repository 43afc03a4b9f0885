import type { PeerId } from '@cluster/interface'
import type { ClusterSettings } from './config.ts'
import type { ClusterDeps } from './deps.ts'
import { decodePing } from './identity.ts'

/** The members that live: this peer, and those with a valid ping. */
export const livePeers = ({ consensus, monitor, self }: ClusterDeps): readonly PeerId[] => {
  const heard = new Set(monitor.latest('ping').map(({ peer }) => peer))
  return consensus.peers().filter((peer) => peer === self || heard.has(peer))
}

/** Work that one peer does for the whole cluster. Only earlier releases still choose that peer by `repinning`. */
export type Task = 'expiry' | 'repinning'

/** The tasks in which a peer with these settings does not take part. Its pings say so, or the others would rely on it. */
export const tasksLeft = ({ followerMode, disableRepinning }: ClusterSettings): readonly Task[] => [
  ...(followerMode ? (['expiry'] as const) : []),
  ...(followerMode || disableRepinning ? (['repinning'] as const) : []),
]

/** The peers that take part in a task. */
export const doersOf = (task: Task, peers: readonly PeerId[], { monitor }: ClusterDeps): readonly PeerId[] =>
  peers.filter((peer) => !decodePing(monitor.latestOf('ping', peer)?.value).leavesToOthers.includes(task))

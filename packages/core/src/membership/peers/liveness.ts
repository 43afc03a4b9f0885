import { type Monitor, millisOf, type PeerId } from '@cluster/interface'
import type { ConsensusPolicy, LivenessDeps } from '@cluster/peer-kit'
import { decodePing } from './identity.ts'

/** The TTL of a ping: two ping intervals. */
export const pingLifetimeMs = (intervalMs: number): number => 2 * intervalMs

/** When a peer's latest ping arrived, in Unix milliseconds. It may have expired. */
export function lastPingAt(monitor: Pick<Monitor, 'latestOf'>, peer: PeerId): number | undefined {
  const ping = monitor.latestOf('ping', peer)
  return ping && millisOf(ping.receivedAt)
}

/** A task that one peer performs for the whole cluster. */
export type Task = 'expiry'

/**
 * Returns the cluster-wide tasks that a peer does not perform. The peer lists those tasks in its
 * pings, so that other peers do not expect it to perform them.
 */
export const skippedTasksOf = ({ mayWrite }: ConsensusPolicy): readonly Task[] => (mayWrite ? [] : ['expiry'])

/** Returns the peers that have not opted out of a task. */
export const participantsOf = (task: Task, peers: readonly PeerId[], { monitor }: LivenessDeps): readonly PeerId[] =>
  peers.filter((peer) => !decodePing(monitor.latestOf('ping', peer)?.value).leavesToOthers.includes(task))

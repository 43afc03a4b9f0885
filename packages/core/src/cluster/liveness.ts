import type { PeerId } from '@cluster/interface'
import type { ClusterSettings } from './config.ts'
import { decodePing } from './identity.ts'
import type { ClusterParts } from './parts.ts'

/** The members that live: this peer, and those with a valid ping. */
export const livePeers = ({ consensus, monitor, self }: ClusterParts): readonly PeerId[] => {
  const heard = new Set(monitor.latest('ping').map(({ peer }) => peer))
  return consensus.peers().filter((peer) => peer === self || heard.has(peer))
}

/** The members that live, and those in maintenance: their pins stay with them. */
export const expectedPeers = (parts: ClusterParts): readonly PeerId[] => {
  const expected = new Set([...livePeers(parts), ...parts.upkeep.peers('maintenance')])
  return parts.consensus.peers().filter((peer) => expected.has(peer))
}

/** Work that one peer does for the whole cluster. */
export type Task = 'expiry' | 'repinning'

/** The tasks in which a peer with these settings does not take part. Its pings say so, or the others would rely on it. */
export const tasksLeft = ({ followerMode, disableRepinning }: ClusterSettings): readonly Task[] => [
  ...(followerMode ? (['expiry'] as const) : []),
  ...(followerMode || disableRepinning ? (['repinning'] as const) : []),
]

/** The peers that take part in a task. */
export const doersOf = (task: Task, peers: readonly PeerId[], { monitor }: ClusterParts): readonly PeerId[] =>
  peers.filter((peer) => !decodePing(monitor.latestOf('ping', peer)?.value).leavesToOthers.includes(task))

/** Remembers since when each member is silent, unless its absence is expected. */
export class Absences {
  readonly #since = new Map<PeerId, number>()

  /** The members that are silent for `graceMs` or longer. To be called often: it only notices silence when it is called. */
  longerThan(graceMs: number, parts: ClusterParts): readonly PeerId[] {
    const { clock, consensus } = parts
    const now = clock.monotonic()
    const live = new Set(expectedPeers(parts))
    const members = new Set(consensus.peers())
    for (const peer of this.#since.keys()) if (live.has(peer) || !members.has(peer)) this.#since.delete(peer)
    for (const peer of members) if (!live.has(peer) && !this.#since.has(peer)) this.#since.set(peer, now)
    return [...this.#since].filter(([, since]) => now - since >= graceMs).map(([peer]) => peer)
  }
}

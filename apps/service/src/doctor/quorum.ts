import { DEFAULT_MAX_VOTERS } from '@cluster/core'
import { ClusterError, type PeerId, type PeerStatus } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import type { DialResult } from './dial.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'

/**
 * Never a `state recover` command: a peer cannot tell a lost peer from one that is stopped or cut off, so each survivor
 * would print its own list, and each list makes a cluster.
 */
const START_FIX =
  'start these peers: nothing can be pinned without them. If their data is permanently lost, follow docs/operations/majority-lost.md'

const OUTSIDER_FIX =
  'if this peer is still joining, wait. Otherwise start all other members, and check the log to see what it is waiting for. If most of them have lost their data, follow docs/operations/majority-lost.md'

export interface LocalPeerInfo {
  readonly id: PeerId
  readonly isMember: boolean
  /** The cluster ID in the local data. */
  readonly cluster?: string | undefined
  /** The status of the local peer, if it is running and responds. */
  readonly status?: PeerStatus | undefined
}

export const quorumOf = (voters: readonly PeerId[]): number => Math.floor(voters.length / 2) + 1

/** The voters that the running peer knows to be up. Without a leader it knows none. */
export const votersUp = (status: PeerStatus | undefined): readonly PeerId[] =>
  status?.leader === undefined
    ? []
    : (status.quorum?.voters.filter((id) => !status.quorum?.down.includes(id)) ?? [status.leader])

/**
 * With raft, checks that there is a quorum, or that there will be one when this peer starts. The running peer is asked
 * first, because dials also fail if only new connections are dropped, or are slow.
 */
export function checkQuorum(
  { consensus: { raft } }: ServiceConfig,
  local: LocalPeerInfo,
  dials: readonly DialResult[],
): readonly Finding[] {
  if (raft === undefined) return []
  const { id: self, isMember, status } = local
  if (status?.leader !== undefined && status.role !== 'outsider') return [withLeader(status)]
  if (isMember && wasRemoved(local, dials)) return [failed('membership', new ClusterError('REMOVED', {}))]
  if (status?.role === 'outsider')
    return [(status.leader === undefined ? fail : warn)('majority', 'this peer is not in the peerset', OUTSIDER_FIX)]
  const peers = [...new Set([...(isMember ? dials.map(({ peer }) => peer) : raft.init_peerset), self])]
  if (peers.length === 1 && status === undefined) return []
  const voters = status?.quorum?.voters ?? peers
  const usable = dials.filter((dial) => dial.error === undefined && (!isMember || sharesCluster(local, dial)))
  const missing = voters.filter((id) => id !== self && !usable.some(({ peer }) => peer === id))
  const up = voters.length - missing.length
  const list = isMember ? 'the peerstore' : 'init_peerset'
  const who = status?.quorum === undefined ? `peers in ${list} are up, including this one` : 'voters are up'
  const text = `${up} of ${voters.length} ${who}; a quorum needs ${quorumOf(voters)}`
  if (up >= quorumOf(voters))
    return [
      status === undefined
        ? pass('majority', text)
        : fail('majority', `${text}, but this peer knows no leader`, 'check the log to see what it is waiting for'),
    ]
  const without = `; unreachable, or without this cluster's log: ${missing.join(', ')}`
  if (!isMember) return [warn('majority', `${text}${without}`, 'start these peers within wait_for_leader_timeout')]
  // Only a running peer knows who votes. In a larger cluster, the unreachable peers may all be non-voters.
  if (status === undefined && usable.length > 0 && peers.length > (raft.max_voters || DEFAULT_MAX_VOTERS))
    return [warn('majority', `${text} if all of them vote${without}`, 'start this peer, and run `doctor` again')]
  return [fail('majority', `${text}${without}`, START_FIX)]
}

/** A leader steps down without a quorum, but a peer may still name it for a moment. */
function withLeader(status: PeerStatus): Finding {
  if (status.quorum === undefined)
    return pass('majority', `the running peer has a leader, ${status.leader}, so a quorum is up`)
  const { voters, down } = status.quorum
  const up = votersUp(status).length
  const text = `${up} of ${voters.length} voters are up; a quorum needs ${quorumOf(voters)}`
  return up >= quorumOf(voters)
    ? pass('majority', text)
    : fail('majority', `${text}; unreachable: ${down.join(', ')}`, START_FIX)
}

const sharesCluster = ({ id, cluster }: LocalPeerInfo, { view }: DialResult): boolean =>
  view === undefined || (view.members.includes(id) && (view.cluster ?? cluster) === (cluster ?? view.cluster))

/** Whether most of the peers that answer for this peer's cluster omit it. A single one may just be behind. */
function wasRemoved({ id, cluster }: LocalPeerInfo, dials: readonly DialResult[]): boolean {
  const isListedBy = new Map<PeerId, boolean>()
  for (const { peer, view } of dials)
    if (view !== undefined && view.members.length > 0 && view.cluster === cluster)
      isListedBy.set(peer, view.members.includes(id))
  return [...isListedBy.values()].filter((isListed) => !isListed).length > isListedBy.size / 2
}

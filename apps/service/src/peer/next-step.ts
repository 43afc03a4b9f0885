import { initialVoters } from '@cluster/core'
import { ClusterError, isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import { parsePeerAddress } from '@cluster/peerstore'
import { isNamesake, type Target } from './join.ts'
import type { LogContent } from './own-log.ts'

/** The input of `nextStep`. Facts that only other peers know are added when these peers have answered. */
export interface StartInput {
  readonly self: PeerId
  readonly disk: DiskFacts
  /** Set if the peer was told to join a cluster. */
  readonly order: JoinOrder | undefined
  /** `init_peerset`, as it is configured. */
  readonly initPeerset: readonly string[]
  /** The answer of the cluster to join, if it comes at once. Only a peer that may be a member already asks for it. */
  readonly briefReply?: Reply
  /** The answer of the cluster to join. */
  readonly reply?: Reply
  /** Whether a majority of that cluster says that this peer was removed from it. */
  readonly wasRemoved?: boolean
  /**
   * The log entry after which this peer has other pins than that cluster. One of its members is back at an old copy of its
   * folder, and has gone on without this peer.
   */
  readonly differsSince?: number | undefined
  /** For a peer without a log: the result of asking other peers about their logs. */
  readonly withoutLog?: WithoutLog
}

export interface DiskFacts extends LogContent {
  readonly folder: string
  /** The folder has the log of a Go peer, which cannot be read. */
  readonly isGo: boolean
  /** The id of the cluster. Only a peer that was told to join looks at it here. */
  readonly group: string | undefined
}

export interface JoinOrder {
  /** Empty for a peer that has left its cluster or was removed. */
  readonly addresses: readonly MultiaddrText[]
  /** The request to join comes from the note of an earlier start, not from `--bootstrap`. */
  readonly isResumed: boolean
  /** An earlier start has tried this join already. */
  readonly isRepeated: boolean
  /** The addresses through which this peer has joined the cluster of its log. */
  readonly joinedThrough: readonly MultiaddrText[]
}

/** The error PEER_UNREACHABLE if no peer has answered. */
export type Reply = Target | ClusterError

export type WithoutLog =
  /** No peer has a log: this peer founds a cluster with `voters`. */
  | { readonly type: 'found'; readonly voters: readonly PeerId[] }
  /** A cluster lists this peer, which has lost its log. The leader lets it in again. */
  | { readonly type: 'come-back'; readonly target: Target }

/** A question that other peers must answer before the decision. */
export type Question =
  | { readonly type: 'ask-target-briefly' | 'ask-target'; readonly addresses: readonly MultiaddrText[] }
  | { readonly type: 'ask-whether-removed'; readonly target: Target }
  | { readonly type: 'ask-who-has-a-log' }

/** How the peer gets into a cluster. */
export type Decision =
  /** The peer does not start. */
  | { readonly type: 'refuse'; readonly error: ClusterError }
  /** The peer goes on with its log. */
  | { readonly type: 'go-on' }
  /**
   * The peer was told to join a cluster, but goes on with its log: it is a member already, or no peer has answered at
   * the addresses in `silent`.
   */
  | { readonly type: 'stay'; readonly silent: readonly MultiaddrText[] }
  /** A first start that never had a leader goes on with the same peers. */
  | { readonly type: 'found-again' }
  | WithoutLog
  | Join

export interface Join {
  readonly type: 'join'
  readonly target: Target
  /** The addresses that the peer was told to join through. */
  readonly addresses: readonly MultiaddrText[]
  /** Whether the log here is of that cluster, from an earlier attempt to join it. */
  readonly keepsLog: boolean
  /** The cluster lists this peer, whose log is gone. The loss is logged once, and not at each attempt. */
  readonly isLossNews: boolean
}

/** Decides how a peer starts, or what it has to ask first. It changes nothing itself. */
export const nextStep = (facts: StartInput): Question | Decision =>
  facts.order === undefined ? byItself(facts) : toldToJoin(facts, facts.order)

function byItself({ self, disk, initPeerset, withoutLog }: StartInput): Question | Decision {
  if (disk.isGo) return goData(disk)
  if (disk.log === 'member') return { type: 'go-on' }
  if (disk.log === 'founding' && isMeant(disk.members, initPeerset, self)) return { type: 'found-again' }
  return withoutLog ?? { type: 'ask-who-has-a-log' }
}

/**
 * Whether a first start that never had a leader used the `init_peerset` that is configured now. A different list
 * replaces the old one. An empty list does not: the old list may have come from a variable that only the first start
 * had, and the peer must not found a cluster of its own because of that.
 */
function isMeant(members: readonly PeerId[], initPeerset: readonly string[], self: PeerId): boolean {
  if (initPeerset.length === 0) return members.includes(self)
  const listed = initialVoters(initPeerset, self)
  return members.length === listed.length && listed.every((id) => members.includes(id))
}

function toldToJoin(
  facts: StartInput,
  { addresses, isResumed, isRepeated, joinedThrough }: JoinOrder,
): Question | Decision {
  const { self, disk, briefReply, reply, wasRemoved, differsSince } = facts
  const { members, group } = disk
  if (addresses.length === 0) return refuse(new ClusterError('REMOVED', {}))

  // The flag may be in a systemd unit for ever. Then it must have no effect once the peer is a member.
  const isListedHere = members.includes(self)
  const known = new Set([...members, ...joinedThrough.map(peerOf)])
  if (isListedHere && addresses.some((address) => known.has(peerOf(address)))) {
    if (briefReply === undefined) return { type: 'ask-target-briefly', addresses }
    if (isSameCluster(briefReply, disk, self)) return STAY
  }

  if (reply === undefined) return { type: 'ask-target', addresses }
  if (isClusterError(reply)) {
    if (!isResumed) return refuse(reply)
    // A member of a cluster with others continues there. It was started without the flag, and this founds nothing new.
    if (isListedHere && members.length > 1) return { type: 'stay', silent: addresses }
    return refuse(new ClusterError('JOIN_INTENT', { addresses: [...addresses] }, { cause: reply }))
  }

  const hasName = isNamesake(group, reply.clusterId)
  if (listEachOther(members, reply, self))
    return hasName ? STAY : refuse(new ClusterError('JOIN_REFUSED', { address: reply.address, why: RECOVERED }))
  if (hasName && isListedHere && members.some((id) => id !== self && reply.cluster.has(id))) {
    if (wasRemoved === undefined) return { type: 'ask-whether-removed', target: reply }
    if (!wasRemoved) return STAY
    if (differsSince !== undefined)
      return refuse(new ClusterError('TWO_HISTORIES', { index: differsSince, leader: reply.peer }))
  }
  // The cluster still counts on the votes in this log. The error says to remove the peer first: then it can join
  // without a log.
  const isListedThere = reply.info.clusterPeers.includes(self)
  if (disk.isGo && isListedThere) return goData(disk)
  return {
    type: 'join',
    target: reply,
    addresses,
    keepsLog: hasName && isFromEarlierJoin(members, reply, self),
    isLossNews: isListedThere && members.length === 0 && !isRepeated,
  }
}

/** Whether the cluster that has answered at once is the one in the log. */
function isSameCluster(reply: Reply, { members, group }: DiskFacts, self: PeerId): boolean {
  // The other peer may be off, too, or wait for this one. By the log here, both are in the same cluster.
  if (isClusterError(reply)) return true
  if (!isNamesake(group, reply.clusterId)) return false
  return reply.info.clusterPeers.length === 0 || listEachOther(members, reply, self)
}

/**
 * Whether this peer and the peer that has answered are members of the same cluster, by their peersets. Then the log
 * must not be replaced: a voter must never lose its log.
 */
const listEachOther = (ours: readonly PeerId[], { info }: Target, self: PeerId): boolean =>
  ours.includes(self) &&
  info.clusterPeers.includes(self) &&
  ours.some((id) => id !== self && info.clusterPeers.includes(id))

/**
 * Whether the log here comes from an earlier attempt to join the same cluster. Only such a log can be used. The log of
 * a former member must be kept as a backup: it may have pins that the cluster has lost.
 */
const isFromEarlierJoin = (ours: readonly PeerId[], { peer, info }: Target, self: PeerId): boolean =>
  !ours.includes(self) && ours.includes(peer) && ours.every((id) => info.clusterPeers.includes(id))

/**
 * The cluster was recovered without the log of this peer. But the log is still here, and may have pins that were lost
 * there.
 */
const RECOVERED =
  'its cluster was recovered, and expects this peer without its log, which is here. Keep its pins with `state export`, then run ' +
  '`state cleanup`: docs/operations/split-brain.md says how to bring them over'

const STAY: Decision = { type: 'stay', silent: [] }
const refuse = (error: ClusterError): Decision => ({ type: 'refuse', error })
const goData = ({ folder }: DiskFacts): Decision => refuse(new ClusterError('GO_DATA', { folder }))
const peerOf = (address: MultiaddrText): PeerId => parsePeerAddress(address).peer

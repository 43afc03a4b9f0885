import { ClusterError, ERRORS, isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import { parsePeerAddress } from '@cluster/peerstore'
import { initialVoters } from '../config/init-peerset.ts'
import { isSameClusterId } from '../membership/cluster-id.ts'
import { isSecondTo } from '../membership/log-status.ts'
import type { OlderCluster } from '../storage/origin.ts'
import type { LogContent } from '../storage/own-log.ts'
import type { Target } from './join.ts'

/**
 * The facts from which `nextStep` decides how this peer starts. The optional fields are filled in as other peers reply.
 */
export interface StartInput {
  readonly self: PeerId
  readonly disk: DiskFacts
  /** Set if the peer was told to join a cluster. */
  readonly order: JoinOrder | undefined
  /** The cluster for which this peer has given up a second one. */
  readonly older?: OlderCluster | undefined
  /** `init_peerset` as configured. */
  readonly initPeerset: readonly string[]
  /** Whether the peer waits until a member adds it, instead of bootstrapping a cluster. */
  readonly waitsToBeAdded?: boolean | undefined
  /**
   * The result of contacting the `--bootstrap` addresses with a short timeout. This quick attempt is only made if this
   * peer may already be a member of the cluster at those addresses.
   */
  readonly briefReply?: Reply
  /** The result of contacting the `--bootstrap` addresses with the full timeout. */
  readonly reply?: Reply
  /** Whether a majority of the cluster at the `--bootstrap` addresses confirms that this peer was removed. */
  readonly wasRemoved?: boolean
  /** For a peer without a log: the outcome of polling other peers for their log status. */
  readonly withoutLog?: WithoutLog
}

export interface DiskFacts extends LogContent {
  readonly folder: string
  /** Whether the raft directory contains the log of a Go peer, which this program cannot read. */
  readonly isGo: boolean
  /** The id of the cluster, as stored on disk. It is loaded only if this peer was told to join a cluster. */
  readonly group: string | undefined
  /** Whether an operator has imported, restored or recovered the log. */
  readonly isRestored?: boolean
}

export interface JoinOrder {
  /** The addresses of the peers to join through. Empty if this peer has left its cluster or was removed from it. */
  readonly addresses: readonly MultiaddrText[]
  /**
   * True if the peer was started without `--bootstrap`, but continues an unfinished join whose addresses were saved on
   * disk.
   */
  readonly isResumed: boolean
  /** True if an earlier start of this peer has already tried to join a cluster and did not finish. */
  readonly isRepeated: boolean
  /** The cluster that a join token named. Peers of other clusters count as unreachable. */
  readonly clusterId?: string | undefined
  /** The addresses through which this peer joined its cluster, and those of its members before a restore or recovery. */
  readonly joinedThrough: readonly MultiaddrText[]
}

/** The result of contacting a cluster to join: the member that responded, or a PEER_UNREACHABLE error if none did. */
export type Reply = Target | ClusterError

export type WithoutLog =
  /** No peer has a log: this peer bootstraps a cluster with `voters`. */
  | { readonly type: 'bootstrap'; readonly voters: readonly PeerId[] }
  /**
   * This peer has lost its log, but a cluster still lists it as a member. The leader of that cluster will readmit it.
   */
  | { readonly type: 'rejoin'; readonly target: Target }

/** A query that other peers must answer before a decision is possible. */
export type StartQuery =
  | { readonly type: 'ask-target-briefly' | 'ask-target'; readonly addresses: readonly MultiaddrText[] }
  | { readonly type: 'ask-whether-removed'; readonly target: Target }
  | { readonly type: 'ask-who-has-a-log' }

/** How the peer gets into a cluster. */
export type Decision =
  /** The peer does not start. */
  | { readonly type: 'refuse'; readonly error: ClusterError }
  /** The peer resumes with its existing log. */
  | { readonly type: 'resume' }
  /** The peer has no log, and waits until a leader sends it one. */
  | { readonly type: 'wait' }
  /**
   * The peer was told to join a cluster, but resumes with its existing log instead. Either it is already a member, or
   * no peer responded at the addresses in `unreachable`, or the peer `elsewhere` is no longer in its cluster.
   */
  | { readonly type: 'stay'; readonly unreachable: readonly MultiaddrText[]; readonly elsewhere?: Target }
  /** Retries a bootstrap that never elected a leader, with the same peers. */
  | { readonly type: 'bootstrap-again' }
  | WithoutLog
  | Join

export interface Join {
  readonly type: 'join'
  readonly target: Target
  /** The addresses that the peer was told to join through. */
  readonly addresses: readonly MultiaddrText[]
  /**
   * Whether to keep the local log. True if the log was written during an earlier attempt to join the cluster of
   * `target`.
   */
  readonly keepsLog: boolean
  /**
   * Whether to warn that the cluster lists this peer although this peer has no log. Only true on the first join
   * attempt, so that the warning is logged once.
   */
  readonly shouldReportLoss: boolean
}

/** Decides how a peer starts, or what it must ask other peers first. A pure function. */
export const nextStep = (facts: StartInput): StartQuery | Decision =>
  facts.order === undefined ? withoutJoin(facts) : withJoin(facts, facts.order)

function withoutJoin({ self, disk, initPeerset, waitsToBeAdded, withoutLog }: StartInput): StartQuery | Decision {
  if (disk.isGo) return goData(disk)
  if (disk.log === 'member') return { type: 'resume' }
  if (waitsToBeAdded) return { type: disk.log === 'none' ? 'wait' : 'resume' }
  if (disk.log === 'founding' && matchesInitPeerset(disk.members, initPeerset, self)) return { type: 'bootstrap-again' }
  return withoutLog ?? { type: 'ask-who-has-a-log' }
}

/**
 * Whether to retry an earlier cluster bootstrap that never elected a leader. `members` are the peers of that attempt.
 * Returns true if `init_peerset` still lists the same peers, or is now empty. It can be empty because it came from an
 * environment variable that was set only for the first start. That must not make this peer form a cluster of its own.
 */
function matchesInitPeerset(members: readonly PeerId[], initPeerset: readonly string[], self: PeerId): boolean {
  if (initPeerset.length === 0) return members.includes(self)
  const listed = initialVoters(initPeerset, self)
  return members.length === listed.length && listed.every((id) => members.includes(id))
}

/**
 * Whether a log may be the only good one of its cluster. A start sets such a log aside only for a cluster that provably
 * continues it. The log of a peer that was always alone is exempt, so that such a peer can be bootstrapped, as with Go.
 */
export const mustKeep = ({ log, wasAlwaysAlone, isRestored }: DiskFacts): boolean =>
  log === 'member' && (!wasAlwaysAlone || isRestored === true)

function withJoin(facts: StartInput, order: JoinOrder): StartQuery | Decision {
  const { self, disk, briefReply, older } = facts
  const { addresses, isResumed } = order
  const { members } = disk
  if (addresses.length === 0) return refuse(new ClusterError('REMOVED', {}))

  // `--bootstrap` may stay in a systemd unit forever, so it must have no effect once the peer is a member.
  const isListedHere = members.includes(self)
  let { reply } = facts
  if (older !== undefined && disk.log === 'none') {
    // The flag may name the cluster that this peer has given up. Unless it leads to a log that this peer may take, the
    // peer looks for the older cluster as it would without the flag.
    if (briefReply === undefined) return { type: 'ask-target-briefly', addresses }
    if (!offersLog(briefReply, older)) return facts.withoutLog ?? { type: 'ask-who-has-a-log' }
    reply = briefReply
  } else if (namesOwnCluster(facts, order)) {
    if (briefReply === undefined) return { type: 'ask-target-briefly', addresses }
    if (isSameCluster(briefReply, disk, self)) return STAY
    if (mustKeep(disk)) reply ??= briefReply
  } else if (mustKeep(disk) && isListedHere && members.length === 1) {
    // Nobody can have removed the only member, so no reply would change this.
    return isResumed ? STAY : otherCluster(addresses.join(', '))
  }

  if (reply === undefined) return { type: 'ask-target', addresses }
  if (!isClusterError(reply)) return withReply(facts, order, reply)
  if (!isResumed) return refuse(reply)
  // No peer responded at the saved join addresses. If the local log shows that this peer belongs to a cluster with
  // other members, resume as a member of that cluster. This is safe, because `--bootstrap` was not given this time,
  // and resuming creates no new cluster.
  if (isListedHere && members.length > 1) return { type: 'stay', unreachable: addresses }
  const fix = `${reply.fix}. Otherwise, ${ERRORS.JOIN_INTENT.fix}`
  return refuse(new ClusterError('JOIN_INTENT', { addresses: [...addresses] }, { cause: reply, fix }))
}

function withReply(facts: StartInput, order: JoinOrder, reply: Target): StartQuery | Decision {
  const { self, disk, wasRemoved } = facts
  const { members, group } = disk
  const isListedHere = members.includes(self)
  const hasSameId = isSameClusterId(group, reply.clusterId)
  const elsewhere: Decision = { type: 'stay', unreachable: [], elsewhere: reply }
  if (listEachOther(members, reply, self)) {
    if (hasSameId) return STAY
    return awaitsEmpty(reply, self)
      ? refuse(new ClusterError('JOIN_REFUSED', { address: reply.address, why: RECOVERED }, { fix: RECOVERED_FIX }))
      : elsewhere
  }
  // Go peers report no ID, so a common member has to do.
  const isRelated =
    hasSameId &&
    (members.some((id) => id !== self && reply.cluster.has(id)) ||
      (mustKeep(disk) && group !== undefined && group === reply.clusterId))
  if (isRelated && isListedHere) {
    if (wasRemoved === undefined) return { type: 'ask-whether-removed', target: reply }
    if (!wasRemoved) return STAY
  }
  if (!isRelated && mustKeep(disk)) {
    if (isListedHere && reply.info.clusterPeers.length === 0) return STAY
    return namesOwnCluster(facts, order) || (isListedHere && order.isResumed) ? elsewhere : otherCluster(reply.address)
  }
  // If the local log was written by Go and the cluster still lists this peer, refuse to discard the log. The cluster
  // relies on the votes recorded in it. The error tells the operator to remove this peer from the cluster first. The
  // peer can then join without a log.
  const isListedThere = reply.info.clusterPeers.includes(self)
  if (disk.isGo && isListedThere) return goData(disk)
  return {
    type: 'join',
    target: reply,
    addresses: order.addresses,
    keepsLog: hasSameId && isFromEarlierJoin(members, reply, self),
    shouldReportLoss: isListedThere && members.length === 0 && !order.isRepeated,
  }
}

/** Go peers report no status, and answer only if they have a log. */
const offersLog = (reply: Reply, older: OlderCluster): boolean =>
  !isClusterError(reply) &&
  (reply.status === undefined || (reply.status.log === 'member' && !isSecondTo(older, reply.status)))

/** Whether this peer is a member, and is told to join another member or the peer that it once joined through. */
function namesOwnCluster({ self, disk: { members } }: StartInput, { addresses, joinedThrough }: JoinOrder): boolean {
  const known = new Set([...members, ...joinedThrough.map(peerOf)])
  return members.includes(self) && addresses.some((address) => known.has(peerOf(address)))
}

/**
 * Whether a cluster with another ID is what `state recover --readmit` leaves: it works, and lists this peer without a
 * vote. Otherwise it may be the responding peer that was left behind.
 */
const awaitsEmpty = ({ status }: Target, self: PeerId): boolean =>
  status === undefined ||
  (status.hasLeader !== false && status.members.some(({ id, suffrage }) => id === self && suffrage === 'non-voter'))

/**
 * Whether the peer at the `--bootstrap` address, judging by its `reply`, belongs to the cluster recorded in the local
 * log.
 */
function isSameCluster(reply: Reply, { members, group }: DiskFacts, self: PeerId): boolean {
  // Without a reply, trust the local log, which places both peers in the same cluster. The remote peer may be down, or
  // may be waiting for this peer to start.
  if (isClusterError(reply)) return true
  if (!isSameClusterId(group, reply.clusterId)) return false
  return reply.info.clusterPeers.length === 0 || listEachOther(members, reply, self)
}

/**
 * Whether the peersets show that this peer and the responding peer are members of the same cluster. If so, the log must
 * not be replaced: a voter must never lose its log.
 */
const listEachOther = (ours: readonly PeerId[], { info }: Target, self: PeerId): boolean =>
  ours.includes(self) &&
  info.clusterPeers.includes(self) &&
  ours.some((id) => id !== self && info.clusterPeers.includes(id))

/**
 * Whether the local log was written during an earlier attempt to join the same cluster. Only such a log can be reused.
 * If this peer was once a member, its log must instead be moved to a backup, because the log may have pins that the
 * cluster has lost.
 */
const isFromEarlierJoin = (ours: readonly PeerId[], { peer, info }: Target, self: PeerId): boolean =>
  !ours.includes(self) && ours.includes(peer) && ours.every((id) => info.clusterPeers.includes(id))

/**
 * The reason given when a join is refused after a recovery. The other peers ran `state recover` on the assumption that
 * this peer had lost its log. But the log still exists, and it may have pins that the recovered cluster lacks.
 */
const RECOVERED = 'its cluster was recovered and expects this peer to have no log, but the log still exists'
const RECOVERED_FIX =
  'save its pins with `state export --backup`, run `state cleanup`, and start it with --bootstrap. docs/operations/split-brain.md explains how to merge the saved pins back'

const STAY: Decision = { type: 'stay', unreachable: [] }
const refuse = (error: ClusterError): Decision => ({ type: 'refuse', error })
const otherCluster = (address: string): Decision => refuse(new ClusterError('OTHER_CLUSTER', { address }))
const goData = ({ folder }: DiskFacts): Decision => refuse(new ClusterError('GO_DATA', { folder }))
const peerOf = (address: MultiaddrText): PeerId => parsePeerAddress(address).peer

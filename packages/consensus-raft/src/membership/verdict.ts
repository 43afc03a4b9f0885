import type { ErrorData, PeerId, PinsetPoint } from '@cluster/interface'
import { type LogStatus, logAvailabilityOf } from '@cluster/raft'
import { decisionText, olderText, separationText } from './advice.ts'
import { isSameClusterId } from './cluster-id.ts'
import { isSecondTo, type PeerLogStatus } from './log-status.ts'

/** What a peer has answered: its peerset or its log status. */
export interface Answer {
  /** Never empty: a peer that has not started raft has no peerset to report. */
  readonly peerset?: readonly PeerId[]
  readonly status?: PeerLogStatus
  /** False if `status` was inferred, as for a Go peer. */
  readonly supportsLogStatus?: boolean
}

export type Answers = ReadonlyMap<PeerId, Answer>

/** The cluster according to this peer's log. */
export interface OwnView {
  readonly self: PeerId
  readonly members: readonly PeerId[]
  readonly nonVoters?: readonly PeerId[] | undefined
  readonly clusterId?: string | undefined
  /** The digest of the pinset at the last applied entry, if it is known. */
  readonly pinset?: PinsetPoint | undefined
  /** The index of the last write in the log. After a crash, the pinset may be behind it. */
  readonly lastWrite?: number | undefined
}

/** One peer's report that this peer was removed: its peerset omits this peer. */
export interface RemovalReport {
  readonly peer: PeerId
  readonly peerset: readonly PeerId[]
  readonly clusterId?: string | undefined
  /** How `peer` has answered the comparison of pinsets, once it has been asked. */
  readonly pinset?: PinsetPoint | 'unsupported'
  /** Peers outside `peerset` that may know a newer one. */
  readonly others?: readonly PeerId[]
}

export interface Facts extends OwnView {
  /** The answers of the latest poll, in the order of their arrival. */
  readonly answers: Answers
  /** The voters that remain, if this peer's own log has its removal. */
  readonly successors?: readonly PeerId[]
  readonly report?: RemovalReport
  /** How often the other peers have been polled about `report`. */
  readonly polls?: number
}

export interface Mismatch {
  readonly type: 'mismatch'
  readonly peerset: readonly PeerId[]
  readonly difference: Omit<ErrorData<'PEERSET_MISMATCH'>, 'address'>
}

export type Verdict =
  /** Another peer lists this peer, and nothing proves a removal. */
  | { readonly type: 'member' }
  | { readonly type: 'removed' }
  /** A member has another peerset. That alone proves nothing, since either log may be stale. */
  | Mismatch
  /** A peer has a log that does not continue the local one: it belongs to another cluster, or was rolled back. */
  | { readonly type: 'foreign'; readonly advice?: string }
  /** The members that still have a log are too few for a quorum. */
  | { readonly type: 'quorum-lost'; readonly advice: string }
  | { readonly type: 'unknown' }

/** What must be asked before a report can be judged. */
export type Query =
  | { readonly type: 'ask-pinset'; readonly ours: PinsetPoint }
  | { readonly type: 'ask-peers'; readonly peers: readonly PeerId[] }

/**
 * Decides whether this peer is still a member of a working cluster (docs/internals/raft.md#the-membership-check). A pure function.
 *
 * Only `removed` makes a peer give up its log. It takes a majority of the voters of a peerset without this peer: either
 * of the one in this peer's own log, or of one whose log continues this peer's. Silence never counts towards a majority.
 */
export function verdictOf(facts: Facts): Verdict | Query {
  const { self, answers, successors, report } = facts
  if (successors !== undefined) {
    // The entry that removes this peer is committed once a majority of the remaining voters have it.
    const hasEntry = (peer: PeerId) => answers.get(peer)?.peerset?.includes(self) === false
    return { type: isMajority(successors, hasEntry) ? 'removed' : 'unknown' }
  }
  if (report !== undefined) return doubtAbout(report, facts) ?? confirmationOf(report, facts)
  return mismatchIn(facts) ?? lostQuorumIn(facts) ?? { type: isListed(facts) ? 'member' : 'unknown' }
}

/**
 * Returns undefined if the log behind a report can be a continuation of this peer's log. A cluster that has removed this
 * peer has all its writes, unlike a member that was rolled back or has lost its volume.
 */
function doubtAbout(report: RemovalReport, own: OwnView): Verdict | Query | undefined {
  const { members, nonVoters = [], pinset: ours, lastWrite = 0 } = own
  const theirs = report.pinset
  // A member with another cluster ID, as after `state recover` or the loss of its volume, has removed nobody.
  if (!isSameClusterId(own.clusterId, report.clusterId)) return FOREIGN
  if (ours !== undefined && theirs !== 'unsupported') {
    if (theirs === undefined) return { type: 'ask-pinset', ours }
    if (theirs.entry !== undefined && theirs.entry.index < ours.index) return FOREIGN
    if (theirs.digest !== '') {
      if (theirs.index !== ours.index || theirs.digest !== ours.digest) return FOREIGN
      if (lastWrite <= ours.index) return undefined
    }
  }
  // Digests cannot tell, as with Go peers. The peerset must then include a majority of the voters in this peer's log.
  const voters = members.filter((id) => !nonVoters.includes(id))
  return isMajority(voters, (id) => report.peerset.includes(id)) ? undefined : FOREIGN
}

/** Any log may be stale, including this peer's own, so only a peerset that is proven to be current confirms a report. */
function confirmationOf({ peerset, others = [] }: RemovalReport, facts: Facts): Verdict | Query {
  const { self, nonVoters = [], clusterId, answers, polls = 0 } = facts
  // Non-voters may be many, so they are asked only if the others cannot decide.
  if (polls === 0) return { type: 'ask-peers', peers: peerset.filter((id) => !nonVoters.includes(id)) }
  // A former member may have started a cluster of its own, and the cluster ID is not always known.
  const isOfThisCluster = (status: LogStatus) =>
    isSameClusterId(clusterId, status.group) && isMajority(peerset, (id) => lists(status, id))
  const omitting = statusesIn(answers).filter(
    ([, status]) => status.log === 'member' && !lists(status, self) && isOfThisCluster(status),
  )
  // A peerset is current if a majority of its voters still have it, because a majority took part in any later change.
  const isCurrent = (status: LogStatus) =>
    isMajority(votersOf(status), (voter) =>
      omitting.some(([peer, theirs]) => peer === voter && isSamePeerset(theirs, status, answers.get(peer))),
    )
  if (omitting.some(([, status]) => isCurrent(status))) return { type: 'removed' }
  // A peer that lists this one may be stale too, so it decides only once all peers have been asked for a proof.
  if (polls > 1 && isListed(facts)) return { type: 'member' }
  const reported = omitting.flatMap(([, status]) => votersOf(status))
  return { type: 'ask-peers', peers: [...new Set([...peerset, ...others, ...reported])].filter((id) => id !== self) }
}

/** The first peerset that omits this peer, or else the first that differs from its own. */
function mismatchIn({ self, members, answers }: Facts): Mismatch | undefined {
  const all = [...answers].flatMap(([peer, { peerset }]): Mismatch | [] => {
    if (peerset === undefined) return []
    const onlyHere = members.filter((id) => !peerset.includes(id))
    const onlyThere = peerset.filter((id) => !members.includes(id))
    return { type: 'mismatch', peerset, difference: { peer, onlyHere, onlyThere, isListed: peerset.includes(self) } }
  })
  // Equal peersets also count as a mismatch if this peer is in neither. That happens when this peer's log already
  // contains the entry that removed it.
  return (
    all.find(({ difference }) => !difference.isListed) ??
    all.find(({ difference }) => difference.onlyHere.length + difference.onlyThere.length > 0)
  )
}

/** Judges the log statuses, including this peer's own. Returns undefined if waiting for a leader may still help. */
function lostQuorumIn({ self, answers }: Facts): Verdict | undefined {
  const statuses = statusesIn(answers)
  const own = answers.get(self)?.status
  // Take the peerset from a peer that still has its log, if there is one. A peer that has lost its log only knows what
  // other peers have told it.
  const known = own?.log === 'member' ? own : (statuses.find(([, { log }]) => log === 'member')?.[1] ?? own)
  for (const [, { older }] of statuses)
    if (older !== undefined && known?.log === 'member' && isSecondTo(older, known))
      return { type: 'foreign', advice: olderText(older.peer) }
  const isInOtherCluster = ({ log, group }: LogStatus) => log === 'member' && !isSameClusterId(known?.group, group)
  const hasLog = (id: PeerId) => {
    const status = answers.get(id)?.status
    return status && (status.log === 'member' || status.log === 'founding') && !isInOtherCluster(status)
  }
  const availability = logAvailabilityOf(known?.members ?? [], hasLog)
  if (!availability.needsDecision) return undefined
  const elsewhere = statuses.find(([, status]) => isInOtherCluster(status))
  if (elsewhere !== undefined) return { type: 'foreign', advice: separationText(elsewhere, known?.group) }
  return { type: 'quorum-lost', advice: decisionText(availability) }
}

/** Go peers do not report who votes, so only the IDs count if the answer is from one of them. */
function isSamePeerset(a: LogStatus, b: LogStatus, answer: Answer | undefined): boolean {
  const textOf = ({ members }: LogStatus) =>
    members
      .map(({ id, suffrage }) => (answer?.supportsLogStatus === false ? id : `${id} ${suffrage}`))
      .sort()
      .join()
  return textOf(a) === textOf(b)
}

const FOREIGN: Verdict = { type: 'foreign' }

const isMajority = (peers: readonly PeerId[], counts: (peer: PeerId) => boolean): boolean =>
  peers.filter(counts).length > peers.length / 2

const isListed = ({ self, answers }: Facts): boolean => answers.values().some(({ peerset }) => peerset?.includes(self))

const statusesIn = (answers: Answers): readonly [PeerId, PeerLogStatus][] =>
  [...answers].flatMap(([peer, { status }]) => (status === undefined ? [] : [[peer, status]]))

const lists = ({ members }: LogStatus, peer: PeerId): boolean => members.some(({ id }) => id === peer)

const votersOf = ({ members }: LogStatus): readonly PeerId[] =>
  members.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))

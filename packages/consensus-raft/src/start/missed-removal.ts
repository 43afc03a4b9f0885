import type { PinsetPoint } from '@cluster/interface'
import { ClusterError, isClusterError, type PeerId } from '@cluster/interface'
import type { RaftRemote } from '../remote.ts'
import type { RaftSession } from '../session/session.ts'
import { lastWriteIn } from '../storage/own-log.ts'
import { clusterIdOf, isSameClusterId, type JoinDeps, type WasRemovedDeps, wasRemoved } from './join.ts'
import type { Mismatch } from './peerset-check.ts'

/** The cluster according to this peer's log. */
export interface OwnView {
  members: readonly PeerId[]
  nonVoters: readonly PeerId[]
  /** The id of the cluster, if it has one. */
  group: string | undefined
  /** The digest of the pinset at the last applied entry, or undefined if unknown. */
  pinset: PinsetPoint | undefined
  /** The index of the last write in the log. After a crash, the pinset may be behind it. */
  lastWrite?: number | undefined
  signal: AbortSignal
}

export const ownViewOf = ({ membership, raft, pinset: state }: RaftSession, signal: AbortSignal): OwnView => {
  const index = state.appliedIndex()
  const digest = state.digestAt(index)
  const pinset = digest === undefined ? undefined : { index, digest }
  const members = membership.peers()
  const nonVoters = members.filter((id) => !membership.voters().includes(id))
  const lastWrite = lastWriteIn(raft.entriesAfter(index))
  return { members, nonVoters, group: raft.status().group, pinset, lastWrite, signal }
}

export interface RemovalDeps extends JoinDeps, Pick<WasRemovedDeps, 'logStatuses'> {
  remote: JoinDeps['remote'] & Pick<RaftRemote, 'comparePinset'>
}

export interface MissedRemoval extends OwnView {
  /** Whether this peer was started with `--bootstrap`. */
  hasBootstrapFlag: boolean
}

/**
 * Checks whether this peer was removed while it was offline. No leader notifies such a peer, so without this check it
 * would wait forever. If the peerset of a credible member omits this peer, logs a warning that explains how to rejoin. If a
 * majority then confirms the removal, returns the error with which this peer must exit.
 * This check also runs for a peer that was started with `--bootstrap` but could not reach any member at first. In that
 * case, the returned error says that the peer will rejoin the cluster when it is started again.
 */
export async function missedRemoval(
  deps: RemovalDeps,
  mismatch: Mismatch,
  { hasBootstrapFlag, ...own }: MissedRemoval,
): Promise<ClusterError | undefined> {
  const { peer, isListed, address } = mismatch
  if (isListed || !(await isCredible(deps, mismatch, own))) return undefined
  deps.logger.warn(
    `${peer} reports that this peer was removed from the cluster. To rejoin: daemon --bootstrap ${address}; ` +
      'the old state is kept as a backup',
  )
  if (!(await wasRemoved(deps, othersOf(mismatch, own), own))) return undefined
  if (!hasBootstrapFlag) return new ClusterError('REMOVED', {})
  const why = 'it was removed from the cluster before this start; it will rejoin the cluster when it is started again'
  return new ClusterError('JOIN_REFUSED', { address, why })
}

/** Whether this peer was really removed, given that one member's peerset omits it. A majority must confirm that. */
export const isRemoved = async (deps: RemovalDeps, mismatch: Mismatch, own: OwnView): Promise<boolean> =>
  (await isCredible(deps, mismatch, own)) && wasRemoved(deps, othersOf(mismatch, own), own)

/** A member with another cluster ID, as after `state recover` or the loss of its volume, has removed nobody. */
const isCredible = async (deps: RemovalDeps, mismatch: Mismatch, own: OwnView): Promise<boolean> =>
  isSameClusterId(own.group, await clusterIdOf(deps, mismatch.peer, own.signal)) &&
  continuesLog(deps, { peer: mismatch.peer, cluster: othersOf(mismatch, own) }, own)

const othersOf = ({ onlyHere, onlyThere }: Mismatch, { members }: OwnView): ReadonlySet<PeerId> =>
  new Set([...members.filter((id) => !onlyHere.includes(id)), ...onlyThere])

/**
 * Whether the log of `peer`, whose peerset is `cluster`, can be a continuation of this peer's log. A cluster that has
 * removed this peer has all its writes, unlike a member that was rolled back or has lost its volume. If digests cannot
 * tell, as with Go peers, `cluster` must include a majority of the voters in this peer's log.
 */
export async function continuesLog(
  { remote }: Pick<RemovalDeps, 'remote'>,
  { peer, cluster }: { readonly peer: PeerId; readonly cluster: ReadonlySet<PeerId> },
  { members, nonVoters, pinset, lastWrite = 0, signal }: Omit<OwnView, 'group'>,
): Promise<boolean> {
  const theirs =
    pinset &&
    (await remote.comparePinset(peer, pinset, { signal }).catch((err: unknown): undefined => {
      if (!isClusterError(err, 'RPC_NOT_AUTHORIZED') && !isClusterError(err, 'RPC_FAILED')) throw err
    }))
  if (pinset !== undefined && theirs !== undefined) {
    if (theirs.entry !== undefined && theirs.entry.index < pinset.index) return false
    if (theirs.digest !== '') {
      if (theirs.index !== pinset.index || theirs.digest !== pinset.digest) return false
      if (lastWrite <= pinset.index) return true
    }
  }
  const voters = members.filter((id) => !nonVoters.includes(id))
  return voters.filter((id) => cluster.has(id)).length > voters.length / 2
}

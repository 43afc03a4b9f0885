import type { PinsetPoint } from '@cluster/interface'
import { ClusterError, isClusterError, type PeerId } from '@cluster/interface'
import type { RaftRemote } from '../remote.ts'
import type { RaftSession } from '../session/session.ts'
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
  signal: AbortSignal
}

export const ownViewOf = ({ membership, raft, pinset: state }: RaftSession, signal: AbortSignal): OwnView => {
  const index = state.appliedIndex()
  const digest = state.digestAt(index)
  const pinset = digest === undefined ? undefined : { index, digest }
  const members = membership.peers()
  const nonVoters = members.filter((id) => !membership.voters().includes(id))
  return { members, nonVoters, group: raft.status().group, pinset, signal }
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
 * would wait forever. If one member's peerset omits this peer, logs a warning that explains how to rejoin. If a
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
  if (isListed) return undefined
  deps.logger.warn(
    `${peer} reports that this peer was removed from the cluster. To rejoin: daemon --bootstrap ${address}; ` +
      'the old state is kept as a backup',
  )
  if (!hasBootstrapFlag) return (await isRemoved(deps, mismatch, own)) ? new ClusterError('REMOVED', {}) : undefined
  if (!(await wasRemoved(deps, othersOf(mismatch, own), own))) return undefined
  const why = 'it was removed from the cluster before this start; it will rejoin the cluster when it is started again'
  return new ClusterError('JOIN_REFUSED', { address, why })
}

/**
 * Whether this peer was really removed, given that one member's peerset omits it. A majority must confirm the removal.
 * Returns false without asking the majority in two cases:
 *
 * - The member has another cluster id, as after `state recover`. This peer's own cluster may still regain its quorum.
 * - The member's pinset differs, because it was rolled back to an old copy of its data. It then does not know the peers
 *   that joined since.
 */
export async function isRemoved(deps: RemovalDeps, mismatch: Mismatch, own: OwnView): Promise<boolean> {
  const { signal, group } = own
  if (!isSameClusterId(group, await clusterIdOf(deps, mismatch.peer, signal))) return false
  if ((await differenceFrom(deps, mismatch.peer, own)) !== undefined) return false
  return wasRemoved(deps, othersOf(mismatch, own), own)
}

const othersOf = ({ onlyHere, onlyThere }: Mismatch, { members }: OwnView): ReadonlySet<PeerId> =>
  new Set([...members.filter((id) => !onlyHere.includes(id)), ...onlyThere])

/**
 * Compares the digest of this peer's pinset with that of the remote `peer`, and returns the log index at which they
 * differ. Returns undefined if they match or cannot be compared, as with Go peers, which have no digests. A cluster that
 * removed this peer has all of this peer's log entries, so differing digests mean a split brain instead of a removal.
 */
export async function differenceFrom(
  { remote }: Pick<RemovalDeps, 'remote'>,
  peer: PeerId,
  { pinset, signal }: Pick<OwnView, 'pinset' | 'signal'>,
): Promise<number | undefined> {
  if (pinset === undefined) return undefined
  try {
    const theirs = await remote.comparePinset(peer, pinset, { signal })
    const isSame = theirs.index === 0 || (theirs.index === pinset.index && theirs.digest === pinset.digest)
    return isSame ? undefined : theirs.index
  } catch (err) {
    if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'RPC_FAILED')) return undefined
    throw err
  }
}

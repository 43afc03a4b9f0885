import type { ComposedPeer, PinsetPoint, RemotePeers } from '@cluster/core'
import { ClusterError, isClusterError, type PeerId } from '@cluster/interface'
import { clusterIdOf, isNamesake, type JoinDeps, wasRemoved } from './join.ts'
import type { Mismatch } from './peerset-check.ts'

/** What the log of this peer says. */
export interface OwnView {
  /** The members. */
  members: readonly PeerId[]
  /** The id of the cluster, if it has one. */
  group: string | undefined
  /** The digest of the pinset after the last entry; undefined if it is not known. */
  pinset: PinsetPoint | undefined
  signal: AbortSignal
}

export const ownViewOf = ({ membership, raft, state }: ComposedPeer, signal: AbortSignal): OwnView => {
  const index = state.appliedIndex()
  const digest = state.digestAt(index)
  const pinset = digest === undefined ? undefined : { index, digest }
  return { members: membership.peers(), group: raft.status().group, pinset, signal }
}

export interface RemovalDeps extends JoinDeps {
  remote: JoinDeps['remote'] & Pick<RemotePeers, 'comparePinset'>
}

export interface MissedRemoval extends OwnView {
  /** Whether this peer was started with `--bootstrap`. */
  isToJoin: boolean
}

/**
 * Handles a peer that was removed while it was off. No leader tells such a peer, so it would wait for ever. Here the
 * peer learns from a member that the peerset does not list it any more, and a warning says how to join again. When a
 * majority has confirmed the removal, the function gives the error to end with. If the peer was started with
 * `--bootstrap`, but reached no member at first, it has started as a member: then the next start joins the cluster.
 */
export async function missedRemoval(
  deps: RemovalDeps,
  mismatch: Mismatch,
  { isToJoin, ...own }: MissedRemoval,
): Promise<ClusterError | undefined> {
  const { peer, isListed, address } = mismatch
  if (isListed) return undefined
  deps.logger.warn(
    `${peer} says that this peer was removed from the cluster. To join again: daemon --bootstrap ${address}; ` +
      'the old state is kept, renamed',
  )
  if (!isToJoin) return (await isRemoved(deps, mismatch, own)) ? new ClusterError('REMOVED', {}) : undefined
  if (!(await wasRemoved(deps, othersOf(mismatch, own), own.signal))) return undefined
  const why = 'it was removed from the cluster before this start; the next one joins it again'
  return new ClusterError('JOIN_REFUSED', { address, why })
}

/**
 * Whether a majority confirms what one member says. Members that were recovered have another cluster now: the cluster
 * of this peer may still get its majority back. A member that is back at an old copy of its folder does not know which
 * peers have joined since.
 */
export async function isRemoved(deps: RemovalDeps, mismatch: Mismatch, own: OwnView): Promise<boolean> {
  const { signal, group } = own
  if (!isNamesake(group, await clusterIdOf(deps.remote, mismatch.peer, signal))) return false
  if ((await differenceFrom(deps, mismatch.peer, own)) !== undefined) return false
  return wasRemoved(deps, othersOf(mismatch, own), signal)
}

const othersOf = ({ onlyHere, onlyThere }: Mismatch, { members }: OwnView): ReadonlySet<PeerId> =>
  new Set([...members.filter((id) => !onlyHere.includes(id)), ...onlyThere])

/**
 * The log entry after which a member has other pins than this peer. A member that has removed this peer has all entries
 * of this peer, so the two can compare their digests. Go peers have no digests.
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

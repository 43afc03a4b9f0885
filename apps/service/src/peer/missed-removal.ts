import type { ComposedPeer, PinsetPoint, RemotePeers } from '@cluster/core'
import { ClusterError, isClusterError, type PeerId } from '@cluster/interface'
import { clusterIdOf, isSameClusterId, type JoinDeps, wasRemoved } from './join.ts'
import type { Mismatch } from './peerset-check.ts'

/** The cluster according to this peer's log. */
export interface OwnView {
  members: readonly PeerId[]
  /** The id of the cluster, if it has one. */
  group: string | undefined
  /** The digest of the pinset at the last applied entry, or undefined if unknown. */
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
  hasBootstrapFlag: boolean
}

/**
 * Handles a peer that was removed while it was offline. No leader notifies such a peer, so it would wait forever. When
 * a member's peerset no longer lists it, this logs a warning that explains how to rejoin. Once a majority has confirmed
 * the removal, returns the error to exit with. A peer that was given `--bootstrap` but initially reached no member has
 * started as a member; its next start rejoins the cluster.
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
  if (!(await wasRemoved(deps, othersOf(mismatch, own), own.signal))) return undefined
  const why = 'it was removed from the cluster before this start; the next start will rejoin it'
  return new ClusterError('JOIN_REFUSED', { address, why })
}

/**
 * Whether a majority confirms a removal that one member reports. Two kinds of report are ignored. Recovered members
 * belong to a different cluster, and this peer's cluster may still regain its quorum. A member rolled back to an old
 * copy of its data does not know about peers that joined since.
 */
export async function isRemoved(deps: RemovalDeps, mismatch: Mismatch, own: OwnView): Promise<boolean> {
  const { signal, group } = own
  if (!isSameClusterId(group, await clusterIdOf(deps.remote, mismatch.peer, signal))) return false
  if ((await differenceFrom(deps, mismatch.peer, own)) !== undefined) return false
  return wasRemoved(deps, othersOf(mismatch, own), signal)
}

const othersOf = ({ onlyHere, onlyThere }: Mismatch, { members }: OwnView): ReadonlySet<PeerId> =>
  new Set([...members.filter((id) => !onlyHere.includes(id)), ...onlyThere])

/**
 * Returns the log index at which a member's pinset differs from this peer's, if it does. A member that has removed this
 * peer has all of this peer's entries, so the two can compare digests. Go peers have no digests.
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

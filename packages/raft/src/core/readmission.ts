import { appendOwn } from './leader.ts'
import { changeConfiguration } from './membership.ts'
import type { Progress } from './progress.ts'
import type { Leadership, RaftState } from './state.ts'
import type { Configuration } from './types.ts'
import { EntryType } from './types.ts'

/**
 * Readmits servers that may have lost their stored votes or acknowledged entries (docs/internals/raft.md#readmission). The leader
 * first demotes such a server to non-voter. The other voters commit that change on their own, so no quorum depends on
 * the lost state. The server then catches up like any new server.
 */
export function readmitPeers(state: RaftState, leadership: Leadership): void {
  for (const peer of leadership.peers.values()) {
    if ((peer.counts && !peer.isReturning) || peer.removedAt !== undefined) continue
    if (state.membership.isVoter(peer.id)) demote(state, leadership, peer)
    // The peer that lost its log is already a non-voter, so no entry is needed to demote it. Append a noop instead; the
    // peer may vote again only once its log reaches that noop. This wait is needed because the peer may have been a
    // voter earlier, and entries may then have been committed with its acknowledgements.
    else if (peer.readmission)
      peer.readmission.since ??= appendOwn(state, leadership, { type: EntryType.noop, data: new Uint8Array(0) })
    peer.admitIfCommitted(state.log.commit)
  }
}

function demote(state: RaftState, leadership: Leadership, peer: Progress): void {
  const { log, membership } = state
  if (leadership.transfer !== undefined || log.commit < leadership.firstIndex) return
  const configuration = changeConfiguration(membership.latest, { type: 'demote', id: peer.id })
  if (typeof configuration === 'string') return
  // Only one membership change may be pending at a time. The exception is a pending promotion of this same peer, which
  // could wait forever for the peer's acknowledgement. Reverting that promotion is safe, since the result has the same
  // voters as the committed configuration.
  if (membership.latestIndex > log.commit && !hasSameVoters(configuration, membership.committed)) return
  const entry = { type: EntryType.configuration, data: new Uint8Array(0), configuration }
  const index = appendOwn(state, leadership, entry)
  if (peer.readmission) peer.readmission.since = index
  state.trace('demoted a voter that lost its state', { peer: peer.id, index })
}

const votersOf = ({ servers }: Configuration) => servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))

function hasSameVoters(one: Configuration, other: Configuration): boolean {
  const [ours, theirs] = [votersOf(one), votersOf(other)]
  return ours.length === theirs.length && ours.every((id) => theirs.includes(id))
}

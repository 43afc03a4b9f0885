import { appendOwn } from './leader.ts'
import { changeConfiguration } from './membership.ts'
import type { Progress } from './progress.ts'
import type { Leadership, RaftState } from './state.ts'
import type { Configuration } from './types.ts'
import { EntryType } from './types.ts'

/**
 * Lets servers in that may have forgotten what they promised (docs/raft.md#the-rule). First such a server loses its
 * vote, by a change that the others commit without it. So no majority depends on its promises any more. Then it gets
 * the log, as every new server does.
 */
export function readmitPeers(state: RaftState, leadership: Leadership): void {
  for (const peer of leadership.peers.values()) {
    if ((peer.counts && !peer.isReturning) || peer.removedAt !== undefined) continue
    if (state.membership.isVoter(peer.id)) takeVote(state, leadership, peer)
    // The peer has no vote to lose. An empty entry marks the point: entries that were committed before may have needed
    // its promises.
    else if (peer.forgot)
      peer.forgot.since ??= appendOwn(state, leadership, { type: EntryType.noop, data: new Uint8Array(0) })
    peer.mayReturn(state.log.commit)
  }
}

function takeVote(state: RaftState, leadership: Leadership, peer: Progress): void {
  const { log, membership } = state
  if (leadership.transfer !== undefined || log.commit < leadership.firstIndex) return
  const configuration = changeConfiguration(membership.latest, { type: 'demote', id: peer.id })
  if (typeof configuration === 'string') return
  // One change at a time. But if the pending one has made this peer a voter, it may wait for this peer for ever. The
  // change that takes it back is allowed, since it leads to the voters that are committed.
  if (membership.latestIndex > log.commit && !hasSameVoters(configuration, membership.committed)) return
  const entry = { type: EntryType.configuration, data: new Uint8Array(0), configuration }
  const index = appendOwn(state, leadership, entry)
  if (peer.forgot) peer.forgot.since = index
  state.trace('forgetful voter demoted', { peer: peer.id, index })
}

const votersOf = ({ servers }: Configuration) => servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))

function hasSameVoters(one: Configuration, other: Configuration): boolean {
  const [ours, theirs] = [votersOf(one), votersOf(other)]
  return ours.length === theirs.length && ours.every((id) => theirs.includes(id))
}

import type { RaftState } from './state.ts'
import type { NodeId, Term } from './types.ts'

/** Becomes a follower in `term`. A leader that steps down rejects its pending reads. */
export function stepDown(state: RaftState, term: Term, leader: NodeId | undefined, reason: string): void {
  const before = state.role
  if (term > state.term) state.saveTerm(term, undefined)
  state.role = { name: 'follower' }
  if (leader !== state.leader || before.name !== 'follower') {
    state.trace('became follower', { term, leader, reason, was: before.name })
  }
  state.leader = leader
  // Do not reset the election timer of a server that was already a follower. Otherwise a candidate that cannot win
  // could keep the other servers from campaigning.
  if (before.name !== 'follower') state.resetElectionTimer()
  if (before.name !== 'leader') return
  for (const context of before.leadership.reads.drain()) state.refuse(context, 'NOT_LEADER')
}

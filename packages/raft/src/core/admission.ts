import type { RaftState } from './state.ts'
import type { AppendRequest, Heartbeat } from './types.ts'

/**
 * If this server has no log, replies to the leader with a request for admission and returns true. A server without a
 * log may follow a leader only after that leader has admitted it (docs/internals/raft.md#readmission). This rule protects against
 * a stale leader. Before losing its log, this server may have voted for a newer leader and acknowledged entries that
 * the stale leader lacks. The reply echoes the request's term, since this server has no term of its own.
 */
export function requestsAdmission(state: RaftState, message: AppendRequest | Heartbeat): boolean {
  if (state.memory !== 'blank' || (message.type === 'append' && tryAdmit(state, message))) return false
  const { id, from: to, term } = message
  const refusal = { id, from: state.id, to, term, success: false, lastIndex: 0, blank: state.life }
  if (message.type === 'append') state.send({ type: 'append-response', ...refusal, noRetryBackoff: false })
  else state.send({ type: 'heartbeat-response', ...refusal })
  return true
}

/**
 * Returns true if the leader's append request admits this server, which has no log, into the group. Go leaders do not
 * implement admission, so any request from a Go leader is treated as an admission. In that case, this server may vote
 * again once its log reaches the Go leader's commit index.
 */
function tryAdmit(state: RaftState, { from, term, group, commit, admits }: AppendRequest): boolean {
  if (term < state.term) return false
  if (group === undefined) state.admit(from, term, Math.max(commit, 1), undefined)
  else if (admits?.life === state.life) state.admit(from, term, admits.since, admits.group)
  else return false
  return true
}

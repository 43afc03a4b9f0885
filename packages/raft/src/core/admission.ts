import type { RaftState } from './state.ts'
import type { AppendRequest, Heartbeat } from './types.ts'

/**
 * A server without a log follows a leader only after being admitted by it (docs/raft.md#readmission): before losing its
 * log, it may have helped another leader get elected and commit entries that this one lacks. Returns true if it replied
 * with a request for admission. The reply echoes the request's term, since this server has none.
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
 * Go leaders do not implement admission. They are followed without it, and this server regains its vote once its log
 * reaches their commit index.
 */
function tryAdmit(state: RaftState, { from, term, group, commit, admits }: AppendRequest): boolean {
  if (term < state.term) return false
  if (group === undefined) state.admit(from, term, Math.max(commit, 1), undefined)
  else if (admits?.life === state.life) state.admit(from, term, admits.since, admits.group)
  else return false
  return true
}

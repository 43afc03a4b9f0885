import type { RaftState } from './state.ts'
import type { AppendRequest, Heartbeat } from './types.ts'

/**
 * A server without a log follows only a leader that has let it in (docs/raft.md#the-rule). Before it lost its log, it
 * may have helped to elect another leader, and to commit entries that this one lacks. Gives true if the sender was
 * asked to let it in. The answer has the term of the request, since the server has none of its own.
 */
export function asksToBeLetIn(state: RaftState, message: AppendRequest | Heartbeat): boolean {
  if (state.memory !== 'blank' || (message.type === 'append' && isLetIn(state, message))) return false
  const { id, from: to, term } = message
  const refusal = { id, from: state.id, to, term, success: false, lastIndex: 0, blank: state.life }
  if (message.type === 'append') state.send({ type: 'append-response', ...refusal, noRetryBackoff: false })
  else state.send({ type: 'heartbeat-response', ...refusal })
  return true
}

/**
 * A Go leader cannot let a server in. It is followed without that, and this server votes when it has what that leader
 * called committed.
 */
function isLetIn(state: RaftState, { from, term, group, commit, admits }: AppendRequest): boolean {
  if (term < state.term) return false
  if (group === undefined) state.admit(from, term, Math.max(commit, 1), undefined)
  else if (admits?.life === state.life) state.admit(from, term, admits.since, admits.group)
  else return false
  return true
}

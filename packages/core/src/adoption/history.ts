import { type Clock, isClusterError, type PeerId } from '@cluster/interface'
import { askAll } from '../cluster/fan-out.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { PinState } from '../state/pin-state.ts'
import type { FormerState } from './store.ts'

export interface HistoryDeps {
  /** The other members. */
  readonly others: () => readonly PeerId[]
  readonly clusterId: () => string | undefined
  readonly state: Pick<PinState, 'appliedIndex' | 'digestAt'>
  readonly remote: Pick<RemotePeers, 'comparePinset'>
  readonly clock: Clock
}

const OTHER_HISTORY = 'the cluster has not continued from the pinset that this peer had before'

/**
 * Why it is not certain that this cluster once had exactly the former pinset; undefined if it is certain. Then a pin of
 * that pinset which is gone was unpinned, and not lost. The identity alone does not prove this: a cluster keeps it when
 * a copy of its folders is put back. Throws if the members that could tell do not answer.
 */
export async function doubtAbout(
  { clusterId, point }: Pick<FormerState, 'clusterId' | 'point'>,
  deps: HistoryDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { state, remote, clock } = deps
  if (clusterId !== deps.clusterId())
    return 'this peer belonged to another cluster before, or to one that was recovered'
  if (point === undefined || point.index === 0) return 'the pinset that this peer had before cannot be read'
  if (point.index > state.appliedIndex()) return OTHER_HISTORY
  const own = state.digestAt(point.index)
  if (own !== undefined) return own === point.digest ? undefined : OTHER_HISTORY

  // This peer has got a snapshot. Others may remember the digest.
  const ask = (peer: PeerId, options: { signal: AbortSignal }) => remote.comparePinset(peer, point, options)
  let failure: unknown
  let hasAnswer = false
  for await (const answer of askAll(deps.others(), ask, { clock, signal })) {
    if ('value' in answer && answer.value.index === point.index)
      return answer.value.digest === point.digest ? undefined : OTHER_HISTORY
    // Go peers do not know the call.
    if ('value' in answer || isClusterError(answer.error, 'RPC_FAILED')) hasAnswer = true
    else failure = answer.error
  }
  signal.throwIfAborted()
  if (failure !== undefined && !hasAnswer) throw failure
  return `no member remembers the pinset at log entry ${point.index}, where this peer left`
}

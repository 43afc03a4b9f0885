import { type Clock, isClusterError, type PeerId } from '@cluster/interface'
import { callAll } from '../cluster/fan-out.ts'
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

const OTHER_HISTORY = 'the history of the cluster does not include the former pinset of this peer'

/**
 * Returns undefined if this cluster provably once had exactly the former pinset, and otherwise the reason for doubt.
 * With that proof, a former pin that is now missing was unpinned rather than lost. The cluster ID alone proves nothing,
 * since it survives a restore from a copy of the data directories. Throws if the members that could know are
 * unreachable.
 */
export async function doubtAbout(
  { clusterId, point }: Pick<FormerState, 'clusterId' | 'point'>,
  deps: HistoryDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { state, remote, clock } = deps
  if (clusterId !== deps.clusterId())
    return 'this peer used to belong to another cluster, or the cluster has been recovered since'
  if (point === undefined || point.index === 0) return 'the former pinset of this peer cannot be read'
  if (point.index > state.appliedIndex()) return OTHER_HISTORY
  const own = state.digestAt(point.index)
  if (own !== undefined) return own === point.digest ? undefined : OTHER_HISTORY

  // This peer caught up from a snapshot, so it lacks the digest. Other members may still have it.
  const compare = (peer: PeerId, options: { signal: AbortSignal }) => remote.comparePinset(peer, point, options)
  let failure: unknown
  let hasReply = false
  for await (const reply of callAll(deps.others(), compare, { clock, signal })) {
    if ('value' in reply && reply.value.index === point.index)
      return reply.value.digest === point.digest ? undefined : OTHER_HISTORY
    // Go peers do not implement this RPC.
    if ('value' in reply || isClusterError(reply.error, 'RPC_FAILED')) hasReply = true
    else failure = reply.error
  }
  signal.throwIfAborted()
  if (failure !== undefined && !hasReply) throw failure
  return `no member has the pinset digest for log entry ${point.index}, where this peer left`
}

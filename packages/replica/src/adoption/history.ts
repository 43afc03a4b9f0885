import type { Pinset } from '@cluster/interface'
import { type Clock, isClusterError, type PeerId } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { callAll } from '@cluster/runtime'
import type { FormerState } from './store.ts'

export interface HistoryDeps {
  /** The other members. */
  readonly others: () => readonly PeerId[]
  readonly clusterId: () => string | undefined
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'startsUnsynced' | 'provesFormerPinsets'>
  readonly state: Pick<Pinset, 'appliedIndex' | 'digestAt'>
  readonly remote: Pick<RemotePeers, 'comparePinset'>
  readonly clock: Clock
}

const OTHER_HISTORY = 'the current cluster never had the pinset that this peer had before it rejoined'

/**
 * Checks whether the current cluster once had exactly the pinset that this peer had before it left. If so, any pin that
 * has disappeared since then was unpinned on purpose, not lost. Returns undefined if the pinsets are proven to match,
 * and otherwise the reason for doubt. A matching cluster ID is no proof, because a cluster that is restored from copies
 * of its data directories keeps its ID. Throws if the members that could confirm the match are unreachable.
 */
export async function doubtAbout(
  { clusterId, point }: Pick<FormerState, 'clusterId' | 'point'>,
  deps: HistoryDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { state, remote, clock } = deps
  if (!deps.policy.provesFormerPinsets)
    return 'without a log, this peer cannot prove that the cluster ever had its former pinset'
  if (clusterId !== deps.clusterId())
    return 'this peer used to belong to another cluster, or the cluster has been recovered since'
  if (point === undefined || point.index === 0) return 'this peer cannot read the pinset that it had before it rejoined'
  if (point.index > state.appliedIndex()) return OTHER_HISTORY
  const own = state.digestAt(point.index)
  if (own !== undefined) return own === point.digest ? undefined : OTHER_HISTORY

  // This peer lacks the pinset digest for that log index, because it caught up from a snapshot. Ask the other members.
  const compare = (peer: PeerId, options: { signal: AbortSignal }) => remote.comparePinset(peer, point, options)
  let failure: unknown
  let hasReply = false
  for await (const reply of callAll(deps.others(), compare, { clock, signal })) {
    if ('value' in reply && reply.value.index === point.index)
      return reply.value.digest === point.digest ? undefined : OTHER_HISTORY
    // Count RPC_FAILED as a reply too. Go peers return that error because they do not implement this RPC.
    if ('value' in reply || isClusterError(reply.error, 'RPC_FAILED')) hasReply = true
    else failure = reply.error
  }
  signal.throwIfAborted()
  if (failure !== undefined && !hasReply) throw failure
  return `no member still has the pinset digest for log entry ${point.index}, the last that this peer applied before it left`
}

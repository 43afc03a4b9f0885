import { type AbortOptions, type Clock, ClusterError } from '@cluster/interface'
import { isQuorum } from '../core/quorum.ts'
import type { ConfChange, NodeId, RaftStatus } from '../core/types.ts'
import type { Group } from './joining.ts'
import { notLeader } from './refusals.ts'

/** Returns an error if the reachable voters would not form a quorum after removing `peer`. */
export function quorumRefusal(
  voters: readonly NodeId[],
  peer: NodeId,
  isReachable: (id: NodeId) => boolean,
): ClusterError<'QUORUM_NEEDED'> | undefined {
  const remaining = voters.filter((id) => id !== peer)
  // Removing a non-voter cannot affect the quorum, and removing the last voter has its own error.
  if (!voters.includes(peer) || remaining.length === 0 || isQuorum(remaining, isReachable)) return undefined
  const unreachable = remaining.filter((id) => !isReachable(id))
  return new ClusterError('QUORUM_NEEDED', { peer, voters: remaining.length, unreachable })
}

interface GuardedChangesDeps {
  readonly node: Group
  readonly clock: Clock
  /** How long to wait for the voters to respond. */
  readonly timeoutMs: number
}

/**
 * Changes the voters without losing the quorum. A configuration takes effect as soon as it is appended to the log. If a
 * quorum of its voters is not reachable, that configuration can be neither committed nor reverted.
 */
export class GuardedChanges {
  readonly #deps: GuardedChangesDeps
  #isBusy = false

  constructor(deps: GuardedChangesDeps) {
    this.#deps = deps
  }

  async apply(change: ConfChange, options: AbortOptions): Promise<void> {
    const { node } = this.#deps
    // Run one change at a time. Two concurrent changes could together leave too few reachable voters for a quorum, even
    // if each is safe alone.
    while (this.#isBusy) await node.nextTick(options)
    this.#isBusy = true
    try {
      await this.#awaitQuorumAfter(change, options)
      await node.changeMembership(change, options)
    } finally {
      this.#isBusy = false
    }
  }

  /**
   * Waits until a quorum of the voters that the change leads to has responded. Only responses received after this call
   * count, since a voter that responded a moment ago may have just been stopped.
   */
  async #awaitQuorumAfter(change: ConfChange, options: AbortOptions): Promise<void> {
    const { node, clock, timeoutMs } = this.#deps
    const before = node.status()
    const end = clock.monotonic() + timeoutMs
    for (let now = before; ; now = node.status()) {
      if (now.role !== 'leader' || now.term !== before.term) throw notLeader(now.leader)
      const refusal = refusalOf(change, before, now)
      if (refusal === undefined) return
      if (clock.monotonic() >= end) throw refusal
      await node.nextTick(options)
    }
  }
}

function refusalOf({ type, id: peer }: ConfChange, before: RaftStatus, now: RaftStatus): ClusterError | undefined {
  const { servers } = now.configuration
  const voters = servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))
  const hasResponded = (id: NodeId) => id === now.id || ackOf(now, id) > ackOf(before, id)
  if (type !== 'add-voter') return quorumRefusal(voters, peer, hasResponded)
  // Without this check, a promotion would undo a removal that went first.
  if (!servers.some(({ id }) => id === peer)) throw new ClusterError('NOT_A_MEMBER', { peer })
  // A response from the last tick is recent enough here. A join would otherwise wait for the next heartbeat.
  const isReachable = (id: NodeId) =>
    hasResponded(id) || now.progress.some((one) => one.id === id && one.ackedId > 0 && one.silentTicks <= 1)
  const isSafe = isReachable(peer) && isQuorum([...new Set([...voters, peer])], isReachable)
  return isSafe ? undefined : new ClusterError('PROPOSAL_DROPPED', {})
}

const ackOf = ({ progress }: RaftStatus, peer: NodeId): number => progress.find(({ id }) => id === peer)?.ackedId ?? 0

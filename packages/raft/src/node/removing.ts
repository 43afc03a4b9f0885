import { type AbortOptions, type Clock, ClusterError } from '@cluster/interface'
import { isQuorum } from '../core/quorum.ts'
import type { NodeId, RaftStatus } from '../core/types.ts'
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

interface RemovalsDeps {
  readonly node: Group
  readonly clock: Clock
  /** How long to wait for the voters to respond. */
  readonly timeoutMs: number
}

/**
 * Removes members without losing the quorum. A configuration takes effect as soon as it is appended to the log. If a
 * quorum of its voters is not reachable, that configuration can be neither committed nor reverted.
 */
export class Removals {
  readonly #deps: RemovalsDeps
  #isBusy = false

  constructor(deps: RemovalsDeps) {
    this.#deps = deps
  }

  async remove(id: NodeId, options: AbortOptions): Promise<void> {
    const { node } = this.#deps
    // Run one removal at a time. Two concurrent removals could together leave too few reachable voters for a quorum,
    // even if each is safe alone.
    while (this.#isBusy) await node.nextTick(options)
    this.#isBusy = true
    try {
      await this.#awaitQuorumWithout(id, options)
      await node.changeMembership({ type: 'remove', id }, options)
    } finally {
      this.#isBusy = false
    }
  }

  /**
   * Waits until a quorum of the voters other than `removed` has responded. Only responses received after this call
   * count, since a voter that responded a moment ago may have just been stopped.
   */
  async #awaitQuorumWithout(removed: NodeId, options: AbortOptions): Promise<void> {
    const { node, clock, timeoutMs } = this.#deps
    const before = node.status()
    const end = clock.monotonic() + timeoutMs
    for (let now = before; ; now = node.status()) {
      if (now.role !== 'leader' || now.term !== before.term) throw notLeader(now.leader)
      const voters = now.configuration.servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? id : []))
      const refusal = quorumRefusal(voters, removed, (id) => id === now.id || ackOf(now, id) > ackOf(before, id))
      if (refusal === undefined) return
      if (clock.monotonic() >= end) throw refusal
      await node.nextTick(options)
    }
  }
}

const ackOf = ({ progress }: RaftStatus, peer: NodeId): number => progress.find(({ id }) => id === peer)?.ackedId ?? 0

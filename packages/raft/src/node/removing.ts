import { type AbortOptions, type Clock, ClusterError } from '@cluster/interface'
import { isQuorum } from '../core/quorum.ts'
import type { NodeId, RaftStatus } from '../core/types.ts'
import type { RaftNode } from './raft-node.ts'
import { notLeader } from './refusals.ts'

/** The error for a removal after which the reachable voters would be no majority; undefined if they would be one. */
export function quorumRefusal(
  voters: readonly NodeId[],
  peer: NodeId,
  isReachable: (id: NodeId) => boolean,
): ClusterError<'QUORUM_NEEDED'> | undefined {
  const remaining = voters.filter((id) => id !== peer)
  // A non-voter counts for no quorum, and the last voter gets an error of its own.
  if (!voters.includes(peer) || remaining.length === 0 || isQuorum(remaining, isReachable)) return undefined
  const unreachable = remaining.filter((id) => !isReachable(id))
  return new ClusterError('QUORUM_NEEDED', { peer, voters: remaining.length, unreachable })
}

interface RemovalsDeps {
  readonly node: Pick<RaftNode, 'status' | 'changeMembership' | 'nextTick'>
  readonly clock: Clock
  /** How long the voters get to answer. */
  readonly patienceMs: number
}

/**
 * Removes members without losing the quorum. A configuration counts as soon as it is in the log, so one whose majority
 * is down can neither be committed nor taken back.
 */
export class Removals {
  readonly #deps: RemovalsDeps
  #isBusy = false

  constructor(deps: RemovalsDeps) {
    this.#deps = deps
  }

  async remove(id: NodeId, options: AbortOptions): Promise<void> {
    const { node } = this.#deps
    // One at a time: two removals that are each safe may not be safe together.
    while (this.#isBusy) await node.nextTick(options)
    this.#isBusy = true
    try {
      await this.#awaitQuorumWithout(id, options)
      await node.changeMembership({ type: 'remove', id }, options)
    } finally {
      this.#isBusy = false
    }
  }

  /** Only answers from now on count: a voter that was heard a moment ago may just have been stopped. */
  async #awaitQuorumWithout(removed: NodeId, options: AbortOptions): Promise<void> {
    const { node, clock, patienceMs } = this.#deps
    const before = node.status()
    const end = clock.monotonic() + patienceMs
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

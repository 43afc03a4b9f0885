import { isClusterError, type Logger, type PeerId } from '@cluster/interface'
import type { RaftChange, RaftNode } from '@cluster/raft'

type Raft = Pick<RaftNode, 'id' | 'addMember' | 'onChange'>

/**
 * While this peer is the leader, promotes each non-voter to a voter once the non-voter has caught up with the log. A
 * join therefore completes even if the leader, or the peer that requested the join, fails midway. A new peer that
 * disappears before it has caught up never counts towards the quorum.
 */
export class Promotion {
  readonly #raft: Raft
  readonly #logger: Logger
  readonly #running = new Map<PeerId, AbortController>()
  readonly #unsubscribe: () => void
  #latest: RaftChange | undefined

  constructor(raft: Raft, logger: Logger) {
    this.#raft = raft
    this.#logger = logger
    this.#unsubscribe = raft.onChange((change) => this.#update(change))
  }

  stop(): void {
    this.#unsubscribe()
    this.#latest = undefined
    for (const abort of this.#running.values()) abort.abort()
  }

  #update(change: RaftChange): void {
    this.#latest = change
    const { role, configuration } = change
    const waiting = new Set<PeerId>()
    if (role === 'leader') {
      for (const { id, suffrage } of configuration.servers) if (suffrage === 'non-voter') waiting.add(id)
    }
    // Cancel the pending promotion of each peer that has been removed or is already a voter. Cancel all pending
    // promotions if this peer is no longer the leader.
    for (const [id, abort] of this.#running) if (!waiting.has(id)) abort.abort()
    for (const id of waiting) if (!this.#running.has(id)) void this.#promote(id)
  }

  async #promote(peer: PeerId): Promise<void> {
    const abort = new AbortController()
    this.#running.set(peer, abort)
    try {
      await this.#raft.addMember(peer, { signal: abort.signal })
      this.#logger.info('a peer has caught up and is now a voter', { peer })
    } catch (err) {
      const isCancelled = abort.signal.aborted || isClusterError(err, 'NOT_LEADER') || isClusterError(err, 'STOPPED')
      if (!isCancelled) this.#logger.warn('cannot promote a peer to voter', { peer, err })
    }
    this.#running.delete(peer)
    // After a cancelled promotion, check the latest peerset again: the peer may have been re-added in the meantime, and
    // the next change event may be a long way off.
    if (abort.signal.aborted && this.#latest !== undefined) this.#update(this.#latest)
  }
}

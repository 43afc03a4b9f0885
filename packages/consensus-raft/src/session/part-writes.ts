import { type AbortOptions, ClusterError, type Pin, type StateReader } from '@cluster/interface'
import { isUpToDate } from '@cluster/pinset'
import type { RaftNode } from '@cluster/raft'

/**
 * Makes the leader write the pins of shards and cluster DAG nodes one at a time. The metadata of such a pin says
 * whether a root needs the pin, and which running uploads need it. Each write is a compare-and-swap against the stored
 * pin, so that concurrent updates of that metadata are not lost.
 */
export class PartWrites {
  readonly #raft: Pick<RaftNode, 'readIndex'>
  readonly #state: Pick<StateReader, 'get'>
  #last: Promise<unknown> = Promise.resolve()

  constructor(raft: Pick<RaftNode, 'readIndex'>, state: Pick<StateReader, 'get'>) {
    this.#raft = raft
    this.#state = state
  }

  /**
   * Queues `write`. Throws PROPOSAL_DROPPED if the stored pin has changed since the caller read it, in which case the
   * caller must recompute the write. Aborting the signal does not cancel the write.
   */
  async run<T>(pin: Pin, write: () => Promise<T>, { signal }: AbortOptions): Promise<T> {
    signal?.throwIfAborted()
    const queued = this.#last.then(async () => {
      // Ensures that all writes of earlier leaders are applied.
      await this.#raft.readIndex()
      if (!isUpToDate(pin, await this.#state.get(pin.cid))) throw new ClusterError('PROPOSAL_DROPPED', {})
      return write()
    })
    // An error is reported only to the caller of this write. The next write waits for this one to finish, and ignores
    // its outcome.
    this.#last = queued.catch(() => undefined)
    const { promise: aborted, reject } = Promise.withResolvers<never>()
    const onAbort = () => reject(new ClusterError('UNKNOWN_OUTCOME', {}, { cause: signal?.reason }))
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      return await Promise.race([queued, aborted])
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }
}

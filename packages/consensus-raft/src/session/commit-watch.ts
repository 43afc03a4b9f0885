import type { Index, NodeId, RaftTransport, Request, Term } from '@cluster/raft'

export interface HeardCommit {
  readonly from: NodeId
  readonly term: Term
  /**
   * The commit index that the leader announced. Every write that was acknowledged before the announcement is at or
   * below this index.
   */
  readonly index: Index
}

/**
 * Tracks the commit index that leaders announce. The local raft node caps its commit index at the end of its own log,
 * which may be far behind on a starting peer. The announced index tells a starting peer how much it still has to apply.
 */
export class CommitWatch {
  /** Pass this to the raft node instead of the original transport. */
  readonly transport: RaftTransport
  readonly #listeners = new Set<() => void>()
  readonly #commitListeners = new Set<(index: Index) => void>()
  #isTracked: (from: NodeId) => boolean = () => true
  #highest: Index = 0
  #heard: HeardCommit | undefined
  /** The first log entry that this peer knows to be from the current leader's term. */
  #own: { readonly term: Term; readonly index: Index } | undefined

  /**
   * If `admits` returns false for a raft request, the request is dropped without a reply and its commit index is
   * ignored.
   */
  constructor(transport: RaftTransport, admits: (request: Request) => boolean = () => true) {
    this.transport = {
      onRequest: (handler) =>
        transport.onRequest((request, payload) => {
          if (!admits(request)) return Promise.resolve(undefined)
          this.#observe(request)
          return handler(request, payload)
        }),
      onResponse: (listener) => transport.onResponse(listener),
      onUnreachable: (listener) => transport.onUnreachable(listener),
      onDisconnected: (listener) => transport.onDisconnected(listener),
      start: () => transport.start(),
      send: (request) => transport.send(request),
      sendSnapshot: (request, source, options) => transport.sendSnapshot(request, source, options),
      stop: () => transport.stop(),
    }
  }

  /**
   * From now on, tracks only the commit indexes of leaders for which `isTracked` returns true. The filter is needed
   * because the leader of another cluster may still send requests to this peer. That leader's indexes refer to a
   * different log.
   */
  heed(isTracked: (from: NodeId) => boolean): void {
    this.#isTracked = isTracked
  }

  /** The highest commit index that any leader has announced. */
  get highest(): Index {
    return this.#highest
  }

  /**
   * The commit index that the latest leader has announced. Undefined until that index is known to include everything
   * that earlier leaders committed.
   */
  get heard(): HeardCommit | undefined {
    return this.#heard
  }

  /**
   * Calls `listener` once per term, when the commit index of that term's leader first becomes available in `heard`.
   * Returns an unsubscribe function.
   */
  onHeard(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /**
   * Calls `listener` with each commit index from the latest leader, even if unchanged. Returns an unsubscribe function.
   */
  onCommit(listener: (index: Index) => void): () => void {
    this.#commitListeners.add(listener)
    return () => void this.#commitListeners.delete(listener)
  }

  #observe(request: Request): void {
    if (request.type !== 'append' || !this.#isTracked(request.from)) return
    const { from, term, commit } = request
    this.#highest = Math.max(this.#highest, commit)
    if (this.#own === undefined || this.#own.term < term) {
      const index = firstOfTerm(request)
      if (index !== undefined) this.#own = { term, index }
    }
    // Until an entry of its own term is committed, a leader may not know what its predecessors committed (Raft 5.4.2).
    if (this.#own?.term !== term || commit < this.#own.index) return
    const isNew = this.#heard === undefined || this.#heard.term < term
    if (!isNew && this.#heard?.term !== term) return
    this.#heard = { from, term, index: Math.max(commit, isNew ? 0 : (this.#heard?.index ?? 0)) }
    if (isNew) for (const listener of this.#listeners) listener()
    for (const listener of this.#commitListeners) listener(commit)
  }
}

/** Returns the lowest index in the request whose entry is from the leader's own term. */
const firstOfTerm = ({
  term,
  prevIndex,
  prevTerm,
  entries,
}: Extract<Request, { type: 'append' }>): Index | undefined =>
  prevTerm === term ? prevIndex : entries.find((entry) => entry.term === term)?.index

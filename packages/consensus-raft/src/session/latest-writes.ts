import type { CidText } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'

/**
 * Maximum number of recently written pins to track. A write only has to be remembered for as long as another peer's
 * read-modify-write can take, which is a few seconds at most.
 */
const TRACKED_MAX = 10_000
/**
 * Entries are evicted in batches of this size. Evicting them one by one would be slow, because V8 walks over all
 * deleted entries of a Map to find the oldest remaining one.
 */
const EVICTION_BATCH = 1_000

interface Write {
  /** Number of writes to the pin that are in flight. */
  inFlight: number
  /** The index of the last log entry that wrote the pin. */
  index: number
}

/**
 * Tracks, on the leader, the last log entry that wrote each pin. This makes conditional writes possible. When another
 * peer reads a pin and sends back a change, the leader rejects the change if the pin was written in between.
 */
export class LatestWrites {
  readonly #raft: Pick<RaftNode, 'status' | 'isLeader'>
  /** Ordered by last write. */
  readonly #writes = new Map<CidText, Write>()
  /**
   * Writes at or below this log index are no longer tracked, so any pin must be assumed to have been written at this
   * index.
   */
  #forgotten = 0
  #term = 0

  constructor(raft: Pick<RaftNode, 'status' | 'isLeader'>) {
    this.#raft = raft
  }

  /**
   * Whether a pin is unchanged since log entry `index`. The caller must start its write in the same event-loop
   * iteration as this check.
   */
  isUnchanged(cid: CidText, index: number): boolean {
    const { term, lastIndex } = this.#raft.status()
    // If the term has changed, another leader may have written any pin in the meantime, so treat all earlier writes as
    // untracked.
    if (term !== this.#term) this.#forgotten = lastIndex
    this.#term = term
    const { inFlight, index: last } = this.#writes.get(cid) ?? { inFlight: 0, index: 0 }
    return inFlight === 0 && index >= Math.max(last, this.#forgotten)
  }

  /** Runs and tracks a write of one or more pins. `write` returns the index of its last log entry. */
  async note<T extends { readonly index: number }>(cids: readonly CidText[], write: () => Promise<T>): Promise<T> {
    const all = cids.map((cid) => {
      const tracked = this.#writes.get(cid) ?? { inFlight: 0, index: 0 }
      tracked.inFlight++
      this.#writes.delete(cid)
      this.#writes.set(cid, tracked)
      return tracked
    })
    try {
      const done = await write()
      for (const tracked of all) tracked.index = Math.max(tracked.index, done.index)
      return done
    } catch (err) {
      // The entries may have been appended despite the error. A node that has stopped has no status, and that error must
      // not replace an unknown outcome.
      const lastIndex = this.#raft.isLeader ? this.#raft.status().lastIndex : 0
      for (const tracked of all) tracked.index = Math.max(tracked.index, lastIndex)
      throw err
    } finally {
      for (const tracked of all) tracked.inFlight--
      this.#forget()
    }
  }

  #forget(): void {
    if (this.#writes.size <= TRACKED_MAX) return
    for (const [cid, { inFlight, index }] of this.#writes) {
      if (this.#writes.size <= TRACKED_MAX - EVICTION_BATCH || inFlight > 0) return
      this.#writes.delete(cid)
      this.#forgotten = Math.max(this.#forgotten, index)
    }
  }
}

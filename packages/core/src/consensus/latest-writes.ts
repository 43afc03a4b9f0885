import type { CidText } from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'

/** So many pins are remembered. A peer takes milliseconds to decide on one, and a few seconds at most. */
const REMEMBERED = 10_000
/** So many are forgotten at once: to find the oldest entry of a Map, V8 walks over all that were deleted before it. */
const FORGOTTEN_AT_ONCE = 1_000

interface Write {
  /** Writes of the pin that are under way. */
  open: number
  /** The index of the last entry that has written the pin. */
  index: number
}

/**
 * Remembers, on the leader, which entry has written each pin last. When another peer has decided to change a pin, the
 * leader can tell whether a user has changed it since. Then the decision is not written.
 */
export class LatestWrites {
  readonly #raft: Pick<RaftNode, 'status'>
  /** In the order of the last writes. */
  readonly #writes = new Map<CidText, Write>()
  /** Up to this entry it is not known which pins were written. */
  #forgotten = 0
  #term = 0

  constructor(raft: Pick<RaftNode, 'status'>) {
    this.#raft = raft
  }

  /** Whether a pin is as it was when `index` was applied. The write has to begin in the same turn of the event loop. */
  isUnchanged(cid: CidText, index: number): boolean {
    const { term, lastIndex } = this.#raft.status()
    // In between, another leader may have written any pin.
    if (term !== this.#term) this.#forgotten = lastIndex
    this.#term = term
    const { open, index: last } = this.#writes.get(cid) ?? { open: 0, index: 0 }
    return open === 0 && index >= Math.max(last, this.#forgotten)
  }

  /** `write` gives the index of its log entry. */
  async note<T extends { readonly index: number }>(cid: CidText, write: () => Promise<T>): Promise<T> {
    const noted = this.#writes.get(cid) ?? { open: 0, index: 0 }
    noted.open++
    this.#writes.delete(cid)
    this.#writes.set(cid, noted)
    try {
      const done = await write()
      noted.index = Math.max(noted.index, done.index)
      return done
    } catch (err) {
      // The entry may be in the log in spite of the error.
      noted.index = this.#raft.status().lastIndex
      throw err
    } finally {
      noted.open--
      this.#forget()
    }
  }

  #forget(): void {
    if (this.#writes.size <= REMEMBERED) return
    for (const [cid, { open, index }] of this.#writes) {
      if (this.#writes.size <= REMEMBERED - FORGOTTEN_AT_ONCE || open > 0) return
      this.#writes.delete(cid)
      this.#forgotten = Math.max(this.#forgotten, index)
    }
  }
}

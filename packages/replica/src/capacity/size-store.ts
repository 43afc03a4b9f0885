import type { CidText } from '@cluster/interface'

/** The size of a CID when pinned to the given depth. */
export interface StoredSize {
  readonly depth: number
  readonly bytes: number
}

/** A cache of pin sizes. No method throws: a size that cannot be read or written is simply looked up again. */
export interface SizeStore {
  getMany(cids: readonly CidText[]): Promise<readonly (StoredSize | undefined)[]>
  set(cid: CidText, size: StoredSize): void
  delete(cid: CidText): void
  clear(): void
  close(): Promise<void>
}

export class MemorySizeStore implements SizeStore {
  readonly #sizes = new Map<CidText, StoredSize>()

  async getMany(cids: readonly CidText[]): Promise<readonly (StoredSize | undefined)[]> {
    return cids.map((cid) => this.#sizes.get(cid))
  }

  set(cid: CidText, size: StoredSize): void {
    this.#sizes.set(cid, size)
  }

  delete(cid: CidText): void {
    this.#sizes.delete(cid)
  }

  clear(): void {
    this.#sizes.clear()
  }

  async close(): Promise<void> {}
}

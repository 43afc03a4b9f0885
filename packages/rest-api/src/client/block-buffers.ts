/** The largest leaf fits into one slab. */
const SLAB_BYTES = 2 * 1024 * 1024

/**
 * Reuses the memory of blocks, which it cuts from slabs in turn. With a new buffer for each, garbage collection would take
 * longer than reading and hashing them.
 */
export class BlockBuffers {
  /** For each slab, the number of its blocks that are in use. The open slab counts one more. */
  readonly #users = new WeakMap<ArrayBufferLike, number>()
  readonly #free: ArrayBufferLike[] = []
  #open: ArrayBufferLike | undefined
  #used = 0

  readonly allocate = (size: number): Uint8Array => {
    if (size > SLAB_BYTES) return Buffer.allocUnsafe(size)
    if (this.#open === undefined || this.#used + size > SLAB_BYTES) {
      if (this.#open !== undefined) this.#count(this.#open, -1)
      this.#open = this.#free.pop() ?? Buffer.allocUnsafeSlow(SLAB_BYTES).buffer
      this.#users.set(this.#open, 1)
      this.#used = 0
    }
    this.#count(this.#open, 1)
    this.#used += size
    return Buffer.from(this.#open, this.#used - size, size)
  }

  /** Takes back blocks that nothing reads any more, each once. Those that `allocate` did not return are ignored. */
  release(blocks: readonly Uint8Array[]): void {
    for (const { buffer } of blocks) this.#count(buffer, -1)
  }

  #count(slab: ArrayBufferLike, change: number): void {
    const users = this.#users.get(slab)
    if (users === undefined) return
    this.#users.set(slab, users + change)
    if (users + change === 0) this.#free.push(slab)
  }
}

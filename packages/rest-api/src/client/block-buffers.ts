/** Smaller buffers cost the garbage collector little. */
const REUSED_MIN = 64 * 1024

/**
 * Reuses the memory of large blocks. With a new buffer for each, garbage collection would take longer than reading and
 * hashing them. Only buffers of one size are kept, since most blocks of a large file have the same.
 */
export class BlockBuffers {
  readonly #lent = new WeakSet<Uint8Array>()
  #free: Uint8Array[] = []

  readonly allocate = (size: number): Uint8Array => {
    const buffer = (this.#free.at(-1)?.length === size && this.#free.pop()) || Buffer.allocUnsafe(size)
    if (size >= REUSED_MIN) this.#lent.add(buffer)
    return buffer
  }

  /** Takes back blocks that nothing reads any more. Those that `allocate` did not return are ignored. */
  release(blocks: readonly Uint8Array[]): void {
    const lent = blocks.filter((block) => this.#lent.delete(block))
    const usual = lent[lent.length >> 1]?.length
    this.#free = [...this.#free, ...lent].filter(({ length }) => length === usual)
  }
}

/** Smaller buffers cost the garbage collector little. */
const REUSED_MIN = 64 * 1024
/** Capacities are multiples of this, so that content-defined chunks find a buffer too. */
const STEP = 32 * 1024
const FREE_BYTES_MAX = 16 * 1024 * 1024

/**
 * Reuses the memory of large blocks. With a new buffer for each, garbage collection would take longer than reading and
 * hashing them.
 */
export class BlockBuffers {
  readonly #lent = new WeakSet<Uint8Array>()
  /** Oldest first. */
  readonly #free: ArrayBufferLike[] = []

  readonly allocate = (size: number): Uint8Array => {
    if (size < REUSED_MIN) return Buffer.allocUnsafe(size)
    const capacity = Math.ceil(size / STEP) * STEP
    const at = this.#free.findLastIndex(({ byteLength }) => byteLength === capacity)
    const [memory = Buffer.allocUnsafeSlow(capacity).buffer] = at < 0 ? [] : this.#free.splice(at, 1)
    const block = Buffer.from(memory, 0, size)
    this.#lent.add(block)
    return block
  }

  /** Takes back blocks that nothing reads any more. Those that `allocate` did not return are ignored. */
  release(blocks: readonly Uint8Array[]): void {
    for (const block of blocks) if (this.#lent.delete(block)) this.#free.push(block.buffer)
    let bytes = this.#free.reduce((sum, { byteLength }) => sum + byteLength, 0)
    while (bytes > FREE_BYTES_MAX) bytes -= this.#free.shift()?.byteLength ?? bytes
  }
}

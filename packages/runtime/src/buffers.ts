/**
 * Buffers that are freed by their owner (docs/internals/content.md#who-owns-a-blocks-bytes). A large buffer that is left
 * to V8 outlives the young generation, and every 64 MB of those cause a full collection.
 *
 * Releasing detaches the memory, so that every view of it becomes empty: late code cannot see another block's bytes.
 */

/** Smaller buffers are left to V8, since tracking one would cost more than collecting it. */
const TRACKED_BYTES_MIN = 32 * 1024

interface Use {
  loans: number
  isReleased: boolean
}

const uses = new WeakMap<ArrayBufferLike, Use>()

/** Returns uninitialized memory, which the caller owns. If it is never released, V8 collects it as usual. */
export function allocateBuffer(length: number): Buffer {
  const buffer = Buffer.allocUnsafeSlow(length)
  if (length >= TRACKED_BYTES_MIN) uses.set(buffer.buffer, { loans: 0, isReleased: false })
  return buffer
}

/**
 * Frees the whole buffer of which `view` is a part, as soon as no loan of it is open. Only the owner may call this. Memory
 * that is not from `allocateBuffer`, such as a library user's, is left alone.
 */
export function releaseBuffer({ buffer }: Uint8Array): void {
  const use = uses.get(buffer)
  if (use === undefined) return
  use.isReleased = true
  freeIfUnused(buffer, use)
}

/**
 * Keeps the memory of `views` until the loan is disposed of, even if their owner releases it meanwhile. Whatever keeps
 * another's bytes across an `await` takes a loan. For a system call that is vital, since it would read freed memory.
 * Throws if a view has been freed already.
 */
export function borrowBuffers(views: readonly Uint8Array[]): Disposable {
  using loans = new Loans()
  for (const view of views) loans.add(view)
  return loans.move()
}

/** Like `borrowBuffers`, for views that arrive one by one. */
export class Loans implements Disposable {
  #open: (readonly [ArrayBufferLike, Use])[] = []

  add(view: Uint8Array): void {
    assertNotFreed(view)
    const use = uses.get(view.buffer)
    if (use === undefined) return
    use.loans++
    this.#open.push([view.buffer, use])
  }

  /** Hands the loans that were taken so far over to the result. */
  move(): Disposable {
    const moved = new Loans()
    moved.#open = this.#open.splice(0)
    return moved
  }

  [Symbol.dispose](): void {
    for (const [buffer, use] of this.#open.splice(0)) {
      use.loans--
      freeIfUnused(buffer, use)
    }
  }
}

/** A freed view has the length 0, and would otherwise pass for an empty block. */
export function assertNotFreed({ buffer, length }: Uint8Array): void {
  if (length === 0 && buffer instanceof ArrayBuffer && buffer.detached)
    throw new Error('a buffer was used after its owner had released it. This is a bug: please report it')
}

/** Returns bytes that may be kept for ever: a copy if their owner can free them. Throws if it has done so. */
export function keepable(view: Uint8Array): Uint8Array {
  assertNotFreed(view)
  return uses.has(view.buffer) ? new Uint8Array(view) : view
}

function freeIfUnused(buffer: ArrayBufferLike, { loans, isReleased }: Use): void {
  if (!isReleased || loans > 0 || !(buffer instanceof ArrayBuffer)) return
  uses.delete(buffer)
  buffer.transfer(0)
}

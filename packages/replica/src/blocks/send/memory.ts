import { SMALL_BYTES } from '@cluster/peer-kit/rpc'

/** Enough for six uploads at full speed. */
export const UPLOAD_MEMORY_BYTES = 192 << 20

/** The blocks that one holder has in memory. Set them to 0 when it ends. */
export interface MemoryShare {
  set(bytes: number): void
  /** Whether the holder must get its blocks stored before it takes more. */
  readonly isExcessive: boolean
}

/**
 * Counts the blocks that a peer's uploads have in memory (docs/internals/content.md#how-an-upload-travels). It has no
 * queue: an upload only ever waits for its own destinations, so neither a client nor a peer can block another.
 */
export class UploadMemory {
  readonly #limit: number
  #total = 0

  constructor(limit = UPLOAD_MEMORY_BYTES) {
    this.#limit = limit
  }

  share(): MemoryShare {
    let held = 0
    const isFull = () => this.#total > this.#limit
    return {
      set: (bytes) => {
        this.#total += bytes - held
        held = bytes
      },
      get isExcessive() {
        return held > SMALL_BYTES && isFull()
      },
    }
  }
}

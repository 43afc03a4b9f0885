import type { Stream } from '@libp2p/interface'

export const PARTIAL_BYTES_MAX = 32 * 2 ** 20

type Abortable = Pick<Stream, 'abort'>

/**
 * Bounds the memory for incomplete messages across many streams. The message that began first gives way, so a node that
 * never finishes its messages cannot keep others from sending theirs.
 */
export class PartialMessages {
  readonly #bytes = new Map<Abortable, number>()
  #total = 0

  add(stream: Abortable, bytes: number): void {
    this.#bytes.set(stream, (this.#bytes.get(stream) ?? 0) + bytes)
    this.#total += bytes
    for (const oldest of this.#bytes.keys()) {
      if (this.#total <= PARTIAL_BYTES_MAX) return
      this.end(oldest)
      oldest.abort(new Error('too many incomplete bitswap messages'))
    }
  }

  end(stream: Abortable): void {
    this.#total -= this.#bytes.get(stream) ?? 0
    this.#bytes.delete(stream)
  }
}

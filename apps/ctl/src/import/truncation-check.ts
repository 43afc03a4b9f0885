import { type ClusterError, isClusterError } from '@cluster/interface'
import { checked } from '@cluster/runtime/backup'
import { endsWithCid } from './cid-search.ts'
import type { Layout } from './layout.ts'

/**
 * Number of bytes to keep from the end of the file. This is far more than the length of a backup's last line (its
 * trailer).
 */
const TAIL = 4_096

/** Watches a UTF-8 file for signs of truncation or corruption. */
export class TruncationCheck {
  #tail: Uint8Array = new Uint8Array()
  #corruption: ClusterError | undefined

  async *watch(chunks: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
    for await (const chunk of chunks) yield this.#observe(chunk)
  }

  /** Like `watch`, but also verifies the checksum of a backup. */
  async *watchWithChecksum(chunks: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
    const read: Uint8Array[] = []
    const next = async () => {
      const result = await chunks.next()
      if (!result.done) read.push(this.#observe(result.value))
      return result
    }
    // Only the last line reveals whether the file is a backup, so treat every file as a backup and verify it. If that
    // fails, keep reading, and save the error for the `verify` method.
    const rest = { [Symbol.asyncIterator]: () => ({ next }) }
    try {
      for await (const _ of checked(rest, 'the file')) yield* read.splice(0)
    } catch (err) {
      if (!isClusterError(err, 'BACKUP_DAMAGED')) throw err
      this.#corruption = err
      for await (const _ of rest) yield* read.splice(0)
    }
    yield* read
  }

  /**
   * Call this at the end of the file. Returns whether the last line of a list or table may be truncated. Throws
   * BACKUP_DAMAGED for a corrupt backup.
   */
  verify(layout: Layout): boolean {
    const tail = Buffer.from(this.#tail).toString()
    if (this.#corruption !== undefined && /^\{"backup":/m.test(tail)) throw this.#corruption
    // Truncated JSON or a truncated CID fails to parse. A truncated name or number, or a missing cell, would go
    // unnoticed. Therefore, require a final line break unless the file ends with a CID in its last column.
    if (layout.formats.has('JSON') || /[\r\n][ \t]*$/.test(tail)) return false
    return layout.isRowShort || !endsWithCid(tail)
  }

  #observe(chunk: Uint8Array): Uint8Array {
    this.#tail = Buffer.concat([this.#tail, chunk.subarray(-TAIL)]).subarray(-TAIL)
    return chunk
  }
}

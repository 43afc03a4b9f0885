import { type ClusterError, isClusterError } from '@cluster/interface'
import { checked } from '@cluster/runtime/backup'
import { isCid } from './listed-cids.ts'

/** Bytes. The last line of a backup is much shorter. */
const TAIL = 4_096

/** Watches the UTF-8 text of a file for the signs that it is cut off or damaged. */
export class FileEnd {
  #start = ''
  #tail: Uint8Array = new Uint8Array()
  #damage: ClusterError | undefined

  async *watch(chunks: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
    const read: Uint8Array[] = []
    const next = async () => {
      const result = await chunks.next()
      if (!result.done) read.push(this.#note(result.value))
      return result
    }
    // Only the end shows whether it is a backup. So every file is checked, and is read on if the check gives up.
    const rest = { [Symbol.asyncIterator]: () => ({ next }) }
    try {
      for await (const _ of checked(rest, 'it')) yield* read.splice(0)
    } catch (err) {
      if (!isClusterError(err, 'BACKUP_DAMAGED')) throw err
      this.#damage = err
      for await (const _ of rest) yield* read.splice(0)
    }
    yield* read
  }

  /** Call this at the end. Returns why the file seems to be cut off. Throws BACKUP_DAMAGED for a damaged backup. */
  verify(): string | undefined {
    const tail = Buffer.from(this.#tail).toString()
    if (this.#damage !== undefined && /^\{"backup":/m.test(tail)) throw this.#damage
    if (this.#start === '[') return tail.trimEnd().endsWith(']') ? undefined : 'its JSON array has no end'
    // An object or a CID that is cut off cannot be read. A name or a number can.
    const lastCell = /[^\s,;"]*(?="?[ \t]*$)/.exec(tail)?.[0] ?? ''
    if (this.#start === '{' || /[\r\n][ \t]*$/.test(tail) || isCid(lastCell)) return undefined
    return 'its last line has no line break, and may be cut off: add one if the file is complete'
  }

  #note(chunk: Uint8Array): Uint8Array {
    this.#start ||= Buffer.from(chunk).toString().trim().charAt(0)
    this.#tail = Buffer.concat([this.#tail, chunk.subarray(-TAIL)]).subarray(-TAIL)
    return chunk
  }
}

import { addAbortListener } from 'node:events'
import type { ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Clock, Logger } from '@cluster/interface'
import { borrowBuffers, Loans } from '@cluster/runtime/buffers'
import { resetConnection } from '../http/list-format.ts'
import { yieldFairly } from '../http/request-scheduler.ts'
import { writable } from '../http/stream.ts'

/** Smaller chunks are joined, since an archive of small files has three for each. */
const WRITE_BYTES = 64 << 10
/** Bounds the queue of a body that consists of tiny chunks. */
const QUEUED_MAX = 512

export interface DownloadDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts on shutdown. */
  readonly ended: AbortSignal
}

interface Body {
  /** For the log. */
  readonly name: string
  /** Undefined for a response without a body. A chunk may be freed once the next is asked for. */
  readonly chunks: AsyncIterable<Uint8Array> | undefined
  readonly hasLength: boolean
  /** The response starts once a chunk, and at least this much, has been read. Default: 0. */
  readonly bufferBytes?: number
  readonly onWrite?: (bytes: number) => void
}

/** The chunks that have been read and not yet written. */
class Queue implements Disposable {
  readonly #chunks: Uint8Array[] = []
  readonly #loans = new Loans()
  #bytes = 0

  add(chunk: Uint8Array): void {
    this.#loans.add(chunk)
    if (chunk.length > 0) this.#chunks.push(chunk)
    this.#bytes += chunk.length
  }

  has(bytes: number): boolean {
    return this.#bytes >= bytes || this.#chunks.length >= QUEUED_MAX
  }

  /** Writes all but the last `kept` bytes, and returns the number that it has written. */
  writeTo(res: ServerResponse, kept: 0 | 1): number {
    using _ = this.#loans.move()
    const chunks = this.#chunks.splice(0)
    const last = chunks.pop()
    if (last === undefined) return 0
    const bytes = this.#bytes - kept
    const sent = last.subarray(0, last.length - kept)
    this.#bytes = 0
    this.add(new Uint8Array(last.subarray(sent.length)))
    const isLarge = sent.length >= WRITE_BYTES
    const joined = Buffer.concat(isLarge ? chunks : [...chunks, sent])
    if (joined.length > 0) res.write(joined)
    if (isLarge) {
      const loan = borrowBuffers([sent])
      // Other streams, such as libp2p's, still have the bytes in a queue when they call back.
      res.write(sent, res.socket instanceof Socket ? () => loan[Symbol.dispose]() : undefined)
    }
    return bytes
  }

  [Symbol.dispose](): void {
    this.#loans[Symbol.dispose]()
  }
}

/**
 * Streams a body with backpressure. `start` writes the headers. A failure before that is thrown, to become a normal error
 * response. A later one is logged and breaks the connection, so that the client cannot mistake a part for the whole.
 * `isWhole` tells `start` that the body has ended within the buffer.
 */
export async function sendBody(
  { clock, logger, ended }: DownloadDeps,
  { name, chunks, hasLength, bufferBytes = 0, onWrite }: Body,
  start: (isWhole: boolean) => ServerResponse,
): Promise<void> {
  const iterator = chunks?.[Symbol.asyncIterator]()
  await using _chunks = { [Symbol.asyncDispose]: async () => void (await iterator?.return?.()) }
  using queue = new Queue()
  let isWhole = false
  const add = (next: IteratorResult<Uint8Array> | undefined) => {
    if (next === undefined || next.done) isWhole = true
    else queue.add(next.value)
  }
  do add(await iterator?.next())
  while (!isWhole && !queue.has(Math.max(bufferBytes, 1)))
  const res = start(isWhole)
  // In HTTP/1.0, which nginx uses by default, a normal close marks the end of a complete archive. A reset does not.
  const endsWithClose = !hasLength && !res.chunkedEncoding
  const cutShort = () => (endsWithClose ? resetConnection(res) : res.destroy())
  // A server that stops closes its remaining connections normally, so reset this one first.
  using _ = endsWithClose ? addAbortListener(ended, cutShort) : undefined
  let soon: NodeJS.Immediate | undefined
  const write = () => {
    clearImmediate(soon)
    soon = undefined
    // The last byte waits, so that an archive that is cut short does not end between two blocks. A CAR has no end marker:
    // it would be valid for a reader that cannot see the broken connection, such as the next command in a pipe.
    const bytes = res.destroyed ? 0 : queue.writeTo(res, hasLength || isWhole ? 0 : 1)
    if (bytes > 0) onWrite?.(bytes)
  }
  try {
    while (!res.destroyed) {
      const isDue = isWhole || queue.has(WRITE_BYTES)
      if (isDue) write()
      else soon ??= setImmediate(write)
      if (res.writableNeedDrain) await writable(res, clock, cutShort)
      if (isWhole) break
      if (isDue) await yieldFairly()
      add(await iterator?.next())
    }
    res.end()
  } catch (err) {
    // A client that disconnects cancels the read, which is not a failure.
    if (!res.destroyed) logger.warn('a download failed after it had started', { name, err })
    // A client can resume after what has been read.
    write()
    await yieldFairly()
    cutShort()
  }
}

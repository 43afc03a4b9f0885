import type { ServerResponse } from 'node:http'
import type { Clock } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { NDJSON } from '../contract/in-band-error.ts'
import { sendNothing } from './api-scope.ts'
import { type ListFormat, listFormatOf, resetConnection } from './list-format.ts'
import { hijackReply, STREAM_TRAILER, writeError } from './raw-response.ts'
import { isTurnOver, yieldFairly } from './request-scheduler.ts'

/** Chunk size in characters. Writing one chunk per record would take three times as long. */
const CHUNK = 32 * 1024
/**
 * Maximum number of lines per chunk. Producing lines can take longer than writing them, so the writer lets other work
 * run between chunks.
 */
const LINES = 50
/**
 * If a client reads nothing for this long, its connection is closed. Otherwise the unfinished response would keep an
 * old snapshot of the pinset open forever.
 */
const STALLED_MS = 10 * 60_000

/** Resolves when the response has drained or the client has disconnected. Closes the connection of a stalled client. */
export const writable = (res: ServerResponse, clock: Clock, close: () => void = () => res.destroy()): Promise<void> =>
  new Promise((resolve) => {
    if (res.destroyed) return resolve()
    const done = () => {
      stalled.cancel()
      res.off('drain', done).off('close', done)
      resolve()
    }
    const stalled = clock.schedule(STALLED_MS, close)
    res.on('drain', done).on('close', done)
  })

/** Batches lines into chunks. A partial chunk is written at the end of the event-loop iteration. */
export class LineWriter {
  readonly #res: ServerResponse
  readonly #clock: Clock
  #pending = ''
  #lines = 0
  #idleCheck = false

  constructor(res: ServerResponse, clock: Clock) {
    this.#res = res
    this.#clock = clock
  }

  /** Buffers a line. Returns true if the caller must `flush` now. */
  push(line: string): boolean {
    this.#pending += line
    this.#lines++
    if (!this.#idleCheck) {
      this.#idleCheck = true
      setImmediate(() => {
        this.#idleCheck = false
        if (!this.#res.writableNeedDrain) this.#write()
      })
    }
    return this.#pending.length >= CHUNK || this.#lines >= LINES
  }

  /** Writes the chunk. Yields at the end of its turn, so that other requests and heartbeats are not starved. */
  async flush(): Promise<void> {
    this.#lines = 0
    this.#write()
    if (this.#res.writableNeedDrain) await writable(this.#res, this.#clock)
    if (isTurnOver()) await yieldFairly()
  }

  #write(): void {
    if (this.#pending === '' || this.#res.writableEnded || this.#res.destroyed) return
    const chunk = Buffer.from(this.#pending)
    this.#pending = ''
    this.#res.write(chunk)
  }

  /** Writes the remaining lines. The writer must not be used afterwards. */
  end(): void {
    this.#write()
  }
}

/**
 * Streams a list as one JSON object per line (docs/internals/go/rest.md#lists), or responds with 204 if it is empty. An error
 * before the first line becomes a normal error response; a later one is sent as a trailer or as the last line. Stops
 * reading `items` if the client disconnects.
 */
export const sendStream = async <T>(
  reply: FastifyReply,
  clock: Clock,
  items: AsyncIterable<readonly T[]>,
  encode: (item: T) => string,
  form: ListFormat = listFormatOf(reply.raw, true),
): Promise<unknown> => {
  const res = reply.raw
  const writer = new LineWriter(res, clock)
  await yieldFairly()
  try {
    for await (const chunk of items) {
      for (const item of chunk) {
        if (!res.headersSent) form.start(hijackReply(reply))
        if (writer.push(`${encode(item)}\n`)) await writer.flush()
      }
      if (res.destroyed) return
    }
  } catch (err) {
    if (!res.headersSent) return writeError(hijackReply(reply), err, res.req.httpVersionMinor > 0 ? STREAM_TRAILER : [])
    writer.end()
    return form.end(res, [err])
  }
  if (!res.headersSent) return sendNothing(reply)
  writer.end()
  form.end(res, [])
}

/**
 * Streams text. On an error the connection is reset, so that the client cannot mistake a partial body for the whole.
 */
export const sendText = async (reply: FastifyReply, clock: Clock, texts: AsyncIterable<string>): Promise<void> => {
  const res = reply.raw
  const writer = new LineWriter(res, clock)
  try {
    for await (const text of texts) {
      if (!res.headersSent) hijackReply(reply).writeHead(200, ['Content-Type', NDJSON])
      if (writer.push(text)) await writer.flush()
      if (res.destroyed) return
    }
  } catch (err) {
    if (!res.headersSent) throw err
    return resetConnection(res)
  }
  writer.end()
  res.end()
}

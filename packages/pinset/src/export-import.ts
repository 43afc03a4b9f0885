import { on } from 'node:events'
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { ClusterError } from '@cluster/interface'
import type { Answer } from './import-thread.ts'
import { type PinTextOptions, pinLines } from './pin-text.ts'

/**
 * The script of the import worker thread. It has the same extension as this file, which differs between source, build
 * and bundle.
 */
const IMPORT_THREAD = new URL(`./import-thread${extname(import.meta.url)}`, import.meta.url)

/** Streams the records from `PinState.records` as JSON lines. */
export async function* exportPins(records: AsyncIterable<readonly Uint8Array[]>): AsyncGenerator<string> {
  for await (const some of records) yield pinLines(some)
}

/**
 * Parses pins from JSON, and yields records for `PinState.replaceWith`. The input may have the layout that `exportPins`
 * writes, or any other. A worker thread parses while the main thread fills the store, which halves the time and does
 * not block the event loop. Throws DATA_DAMAGED with the file, position and cause.
 */
export async function* importPins(
  input: AsyncIterable<Uint8Array>,
  options: PinTextOptions,
): AsyncGenerator<readonly Uint8Array[]> {
  const thread = new Worker(IMPORT_THREAD, { workerData: options })
  const replies = on(thread, 'message')
  try {
    let records: readonly Uint8Array[] = []
    for await (const chunk of withEnd(input)) {
      // Copy the chunk: it may be a small view of a large buffer, and the message would carry the whole buffer.
      const copy = chunk && new Uint8Array(chunk)
      thread.postMessage(copy, copy ? [copy.buffer] : [])
      // Yield the records of the previous chunk now, so that the caller stores them while the worker parses the new
      // chunk.
      yield records
      const reply: Answer = (await replies.next()).value?.[0]
      if ('damage' in reply) throw new ClusterError('DATA_DAMAGED', reply.damage)
      records = reply.records
    }
    yield records
  } finally {
    await thread.terminate()
  }
}

async function* withEnd(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array | undefined> {
  yield* input
  yield undefined
}

import { Readable } from 'node:stream'
import { keepable } from '@cluster/runtime/buffers'

async function* copiesOf(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) yield keepable(chunk)
}

/** Like `Readable.from`, for chunks that may be freed once the next is asked for, which a stream does early. */
export const streamOf = (chunks: AsyncIterable<Uint8Array>): Readable =>
  Readable.from(copiesOf(chunks), { objectMode: false })

import { backupTrailerOf, errorText, ObjectReader, type Pin, pinReader } from '@cluster/interface'
import { canonicalCid } from '@cluster/interface/forms'
import { cidArgument, peerArgument } from '../arguments.ts'

/** An item of a source, or the reason why it is not valid. `at` says where it stands, such as `line 3`. */
export type Read<T> = { at: string; value: T } | { at: string; cid: string | undefined; why: string }

export const toPin = pinReader({
  cid: (text) => canonicalCid(cidArgument(text)),
  peer: peerArgument,
  // The server checks the rest.
  address: (text) => {
    if (!text.startsWith('/')) throw new TypeError('a multiaddress begins with /')
  },
})

const cidIn = (value: unknown): string | undefined =>
  typeof value === 'object' && value !== null && 'cid' in value && typeof value.cid === 'string' ? value.cid : undefined

/** Yields the pins of a text in the format of `state export` or of the REST API. */
export const exportedPins = (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Read<Pin>> => jsonObjects(chunks, toPin)

/** Reads each object of a text. If `read` throws, its error is the reason why the object is not valid. */
export async function* jsonObjects<T>(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  read: (value: unknown) => T,
): AsyncGenerator<Read<T>> {
  const reader = new ObjectReader()
  for await (const chunk of chunks) {
    reader.push(chunk)
    yield* objectsIn(reader, read)
  }
  reader.end()
  yield* objectsIn(reader, read)
}

function* objectsIn<T>(reader: ObjectReader, read: (value: unknown) => T): Generator<Read<T>> {
  for (;;) {
    let value: unknown
    let next: Read<T>
    try {
      value = reader.next()
      if (value === undefined) return
      // The last line of a backup is no pin.
      if (backupTrailerOf(value) !== undefined) continue
      next = { at: `line ${reader.line}`, value: read(value) }
    } catch (err) {
      // The error quotes the text, which may have several lines.
      next = { at: `line ${reader.line}`, cid: cidIn(value), why: errorText(err).replaceAll(/\s+/g, ' ') }
    }
    yield next
  }
}

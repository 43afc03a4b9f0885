import { backupTrailerOf, errorText, ObjectReader, type Pin, pinReader } from '@cluster/interface'
import { canonicalCid } from '@cluster/interface/forms'
import { cidArgument, peerArgument } from '../arguments.ts'

/** An item read from a source, or the reason why it is invalid. `at` is its location, such as `line 3`. */
export type Read<T> = { at: string; value: T } | { at: string; cid: string | undefined; why: string }

export const toPin = pinReader({
  cid: (text) => canonicalCid(cidArgument(text)),
  peer: peerArgument,
  // Check only the leading slash of a multiaddress. The server validates the rest.
  address: (text) => {
    if (!text.startsWith('/')) throw new TypeError('a multiaddress must start with /')
  },
})

const cidIn = (value: unknown): string | undefined =>
  typeof value === 'object' && value !== null && 'cid' in value && typeof value.cid === 'string' ? value.cid : undefined

/** Yields the pins from input in the format of `state export` or of the REST API. */
export const exportedPins = (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Read<Pin>> => jsonObjects(chunks, toPin)

/** Converts each JSON object with `read`. If `read` throws, the item is yielded as invalid, with that error. */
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
      // Skip the trailer (the last line of a backup), which is not a pin.
      if (backupTrailerOf(value) !== undefined) continue
      next = { at: `line ${reader.line}`, value: read(value) }
    } catch (err) {
      // Collapse whitespace, because the error message quotes the input, which may span several lines.
      next = { at: `line ${reader.line}`, cid: cidIn(value), why: errorText(err).replaceAll(/\s+/g, ' ') }
    }
    yield next
  }
}

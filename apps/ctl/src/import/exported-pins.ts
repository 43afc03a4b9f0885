import { errorText, isObject, type Pin, pinReader } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { backupTrailerOf } from '@cluster/runtime/backup-format'
import { canonicalCid } from '@cluster/runtime/forms'
import { ObjectReader, type ReadObject } from '@cluster/runtime/text'
import { cidArgument } from '../arguments.ts'
import { peerArgument } from '../peer-arguments.ts'

export const toPin = pinReader({
  cid: (text) => canonicalCid(cidArgument(text)),
  peer: peerArgument,
  // Check only the leading slash of a multiaddress. The server validates the rest.
  address: (text) => {
    if (!text.startsWith('/')) throw new TypeError('a multiaddress must start with /')
  },
})

/** Converts the values of metadata to text, because services also store numbers, `null` and objects. */
export const textValues = (metadata: unknown): unknown =>
  isObject(metadata)
    ? Object.fromEntries(
        Object.entries(metadata).map(([key, value]) => [
          key,
          typeof value === 'string' ? value : JSON.stringify(value),
        ]),
      )
    : metadata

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
  for await (const chunk of chunks) yield* converted(reader.push(chunk), read)
  yield* converted(reader.end(), read)
}

function* converted<T>(objects: Iterable<ReadObject>, read: (value: unknown) => T): Generator<Read<T>> {
  for (const object of objects) {
    const at = `line ${object.line}`
    if ('error' in object) yield { at, cid: undefined, why: object.error }
    // The trailer (the last line of a backup) is not a pin.
    else if (backupTrailerOf(object.value) === undefined) {
      let next: Read<T>
      try {
        next = { at, value: read(object.value) }
      } catch (err) {
        // The message quotes the input, which may span several lines.
        next = { at, cid: cidIn(object.value), why: errorText(err).replaceAll(/\s+/g, ' ') }
      }
      yield next
    }
  }
}

/** The mark on the broadcast of a replica that is itself waiting to be synced (docs/internals/crdt.md#the-wire). */

import { reader, writer } from 'protons-runtime'

/** Field 1000 with the value 1. It ends the entry of the first head, where Go and releases before 1.1.0 ignore it. */
const MARK = Buffer.from([0xc0, 0x3e, 1])

/** `message` must be a valid broadcast with at least one head. */
export function withWaitingMark(message: Uint8Array): Uint8Array {
  const input = reader(message)
  const entry = writer()
    .uint32(input.uint32())
    .bytes(Buffer.concat([input.bytes(), MARK]))
  return Buffer.concat([entry.finish(), message.subarray(input.pos)])
}

/** `message` must be a valid broadcast with at least one head. */
export function hasWaitingMark(message: Uint8Array): boolean {
  const entry = firstValueOf(message).value
  return MARK.equals(firstValueOf(entry).rest)
}

function firstValueOf(bytes: Uint8Array) {
  const input = reader(bytes)
  const value = (input.uint32() & 7) === 2 ? input.bytes() : bytes
  return { value, rest: bytes.subarray(input.pos) }
}

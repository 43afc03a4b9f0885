import { type Codec, codec } from '@cluster/msgpack'

/**
 * The first bytes of an OpenCensus tag map (version 0) that has one string tag. They are followed by the length of the
 * tag's value, and the value itself.
 */
const PREFIX = Buffer.from('\0\0\x09operation', 'latin1')
const VALUE = /^[ -~]{1,255}$/

/** Whether a msgpack type byte starts a string or a binary value. */
const isRaw = (code: number): boolean => code >> 5 === 5 || [0xc4, 0xc5, 0xc6, 0xd9, 0xda, 0xdb].includes(code)

/**
 * The codec for a command's operation ID, which identifies the request in the history of pinset changes. The ID is
 * stored in Go's field for tracing tags, because Go peers drop commands with unknown keys (docs/go/raft.md#commands).
 * The decoder skips any other content of that field, so that the field never prevents a command from being applied.
 */
export const operationTag: Codec<string | undefined> = codec<string | undefined>({
  write: (writer, text) => {
    if (text === undefined || !VALUE.test(text)) return writer.nil()
    const varint = text.length < 0x80 ? [text.length] : [0x80 | (text.length & 0x7f), 1]
    writer.bytes(Buffer.concat([PREFIX, Buffer.from(varint), Buffer.from(text, 'latin1')]))
  },
  read: (reader) => {
    if (!isRaw(reader.peek())) return void reader.skip()
    const view = reader.view()
    const tags = Buffer.from(view.buffer, view.byteOffset, view.length)
    if (!tags.subarray(0, PREFIX.length).equals(PREFIX)) return undefined
    return tags.toString('latin1', PREFIX.length + ((tags[PREFIX.length] ?? 0) < 0x80 ? 1 : 2))
  },
  zero: () => undefined,
  isZero: (text) => text === undefined,
})

import { type Codec, codec } from '@cluster/msgpack'

/**
 * The first bytes of an OpenCensus tag map (version 0) that has one string tag. They are followed by the length of the
 * tag's value, and the value itself.
 */
const PREFIX = Buffer.from('\0\0\x09operation', 'latin1')
const VALUE = /^[ -~]{1,255}$/

/** Whether a msgpack type byte starts a string or a binary value. */
const isRaw = (code: number): boolean => code >> 5 === 5 || [0xc4, 0xc5, 0xc6, 0xd9, 0xda, 0xdb].includes(code)

/** The entries of a bulk change share one tag, so each direction keeps its last result. */
let written: { readonly text: string; readonly tags: Uint8Array } | undefined
let read: { readonly text: string; readonly tags: Buffer } | undefined

/**
 * The codec for a command's operation ID, which identifies the request in the history of pinset changes. The ID is
 * stored in Go's field for tracing tags, because Go peers drop commands with unknown keys (docs/internals/go/raft.md#commands).
 * The decoder skips any other content of that field, so that the field never prevents a command from being applied.
 */
export const operationTag: Codec<string | undefined> = codec<string | undefined>({
  write: (writer, text) => {
    if (text === undefined) return writer.nil()
    if (written?.text !== text) {
      if (!VALUE.test(text)) return writer.nil()
      const varint = text.length < 0x80 ? [text.length] : [0x80 | (text.length & 0x7f), 1]
      written = { text, tags: Buffer.concat([PREFIX, Buffer.from(varint), Buffer.from(text, 'latin1')]) }
    }
    writer.bytes(written.tags)
  },
  read: (reader) => {
    if (!isRaw(reader.peek())) return void reader.skip()
    const view = reader.view()
    if (read?.tags.equals(view)) return read.text
    const tags = Buffer.from(view)
    if (!tags.subarray(0, PREFIX.length).equals(PREFIX)) return undefined
    read = { tags, text: tags.toString('latin1', PREFIX.length + ((tags[PREFIX.length] ?? 0) < 0x80 ? 1 : 2)) }
    return read.text
  },
  zero: () => undefined,
  isZero: (text) => text === undefined,
})

/**
 * File names and symlink targets are bytes, and need not be UTF-8. As in Python (PEP 383), a string holds each byte that
 * is not part of a UTF-8 sequence as a lone surrogate, U+DC80 to U+DCFF.
 */

const ESCAPE_BASE = 0xdc00
const ESCAPED_BYTE = /([\udc80-\udcff])/u
/** A well-formed UTF-8 sequence of several bytes (RFC 3629), or else one byte that is not ASCII. */
const NON_ASCII =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const encoder = new TextEncoder()

/** Decodes a file name without loss: `encodeFileName` returns the same bytes. */
export function decodeFileName(bytes: Uint8Array): string {
  const text = decoder.decode(bytes)
  if (!text.includes('\ufffd')) return text
  return Array.from(bytes, (byte) => String.fromCharCode(byte))
    .join('')
    .replace(NON_ASCII, (found) =>
      found.length === 1
        ? String.fromCharCode(ESCAPE_BASE + found.charCodeAt(0))
        : decoder.decode(Uint8Array.from(found, (byte) => byte.charCodeAt(0))),
    )
}

/** The bytes of a file name: UTF-8, except for the bytes that `decodeFileName` has escaped. */
export function encodeFileName(name: string): Uint8Array {
  if (!ESCAPED_BYTE.test(name)) return encoder.encode(name)
  return Uint8Array.from(
    name
      .split(ESCAPED_BYTE)
      .flatMap((part, i) => (i % 2 === 0 ? [...encoder.encode(part)] : [part.charCodeAt(0) - ESCAPE_BASE])),
  )
}

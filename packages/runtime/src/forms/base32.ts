/** Base32 (RFC 4648, section 6) without padding. */

const LOWER = 'abcdefghijklmnopqrstuvwxyz234567'
const NONE = 255

/** An alphabet: the character code of each value, and the value of each character code. */
export interface Alphabet {
  readonly codes: Uint8Array
  readonly values: Uint8Array
}

const alphabetOf = (letters: string): Alphabet => {
  const values = new Uint8Array(128).fill(NONE)
  for (let i = 0; i < letters.length; i++) values[letters.charCodeAt(i)] = i
  return { codes: Buffer.from(letters), values }
}
export const BASE32_LOWER = alphabetOf(LOWER)
export const BASE32_UPPER = alphabetOf(LOWER.toUpperCase())

export const base32Length = (size: number): number => Math.ceil((size * 8) / 5)

/**
 * Writes `bytes` as base32 into `out` at `start`, and returns the index after the last character. Encodes five bytes at
 * a time, which is twice as fast as byte by byte.
 */
export const writeBase32 = (bytes: Uint8Array, { codes }: Alphabet, out: Uint8Array, start: number): number => {
  const aligned = bytes.length - (bytes.length % 5)
  let at = start
  for (let i = 0; i < aligned; i += 5) {
    const middle = bytes[i + 2] ?? 0
    const high = ((bytes[i] ?? 0) << 12) | ((bytes[i + 1] ?? 0) << 4) | (middle >> 4)
    const low = ((middle & 15) << 16) | ((bytes[i + 3] ?? 0) << 8) | (bytes[i + 4] ?? 0)
    out[at] = codes[high >> 15] ?? 0
    out[at + 1] = codes[(high >> 10) & 31] ?? 0
    out[at + 2] = codes[(high >> 5) & 31] ?? 0
    out[at + 3] = codes[high & 31] ?? 0
    out[at + 4] = codes[low >> 15] ?? 0
    out[at + 5] = codes[(low >> 10) & 31] ?? 0
    out[at + 6] = codes[(low >> 5) & 31] ?? 0
    out[at + 7] = codes[low & 31] ?? 0
    at += 8
  }
  let buffer = 0
  let bits = 0
  for (let i = aligned; i < bytes.length; i++) {
    buffer = (buffer << 8) | (bytes[i] ?? 0)
    for (bits += 8; bits >= 5; bits -= 5) out[at++] = codes[(buffer >> (bits - 5)) & 31] ?? 0
  }
  if (bits > 0) out[at++] = codes[(buffer << (5 - bits)) & 31] ?? 0
  return at
}

/** Decodes `text` from index `start`. Returns undefined for a character outside the alphabet or for leftover bits. */
export const fromBase32 = (text: string, start: number, { values }: Alphabet): Uint8Array<ArrayBuffer> | undefined => {
  const out = new Uint8Array(((text.length - start) * 5) >> 3)
  let buffer = 0
  let bits = 0
  let at = 0
  for (let i = start; i < text.length; i++) {
    const value = values[text.charCodeAt(i)] ?? NONE
    if (value === NONE) return undefined
    buffer = ((buffer << 5) | value) & 0xffff
    bits += 5
    if (bits >= 8) {
      bits -= 8
      out[at++] = buffer >> bits
    }
  }
  return bits >= 5 || (buffer & ((1 << bits) - 1)) !== 0 ? undefined : out
}

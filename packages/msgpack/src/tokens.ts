import { MsgpackError } from './errors.ts'

/** The layout of a value: `head` header bytes, then `body` raw bytes, then `children` nested values. */
export interface TokenShape {
  head: number
  body: number
  children: number
}

const FIXED_BODY: Readonly<Record<number, number>> = {
  202: 4,
  203: 8,
  204: 1,
  205: 2,
  206: 4,
  207: 8,
  208: 1,
  209: 2,
  210: 4,
  211: 8,
  // fixext: one byte of type, then the data
  212: 2,
  213: 3,
  214: 5,
  215: 9,
  216: 17,
}

/** Width in bytes of the length field that follows each format code. */
const LENGTH_WIDTH: Readonly<Record<number, number>> = {
  196: 1,
  197: 2,
  198: 4,
  199: 1,
  200: 2,
  201: 4,
  217: 1,
  218: 2,
  219: 4,
  220: 2,
  221: 4,
  222: 2,
  223: 4,
}

const lengthAt = (bytes: Uint8Array, at: number, width: number): number => {
  let value = 0
  for (let i = 0; i < width; i++) value = value * 256 + (bytes[at + i] ?? 0)
  return value
}

/**
 * Parses the header at `at` into `shape`. Returns false if the header extends past `end`. The sizes are untrusted, so
 * never allocate memory based on them.
 */
export const readShape = (bytes: Uint8Array, at: number, end: number, shape: TokenShape): boolean => {
  const code = bytes[at]
  if (code === undefined || at >= end) return false
  shape.head = 1
  shape.body = 0
  shape.children = 0
  if (code <= 0x7f || code >= 0xe0) return true
  if (code <= 0x8f) {
    shape.children = (code & 0x0f) * 2
    return true
  }
  if (code <= 0x9f) {
    shape.children = code & 0x0f
    return true
  }
  if (code <= 0xbf) {
    shape.body = code & 0x1f
    return true
  }
  if (code === 0xc0 || code === 0xc2 || code === 0xc3) return true
  const fixed = FIXED_BODY[code]
  if (fixed !== undefined) {
    shape.body = fixed
    return true
  }
  const width = LENGTH_WIDTH[code]
  if (width === undefined) throw new MsgpackError('invalid', `invalid format code 0x${code.toString(16)}`, at)
  if (at + 1 + width > end) return false
  const length = lengthAt(bytes, at + 1, width)
  shape.head = 1 + width
  if (code === 0xdc || code === 0xdd) shape.children = length
  else if (code === 0xde || code === 0xdf) shape.children = length * 2
  else if (code >= 0xc7 && code <= 0xc9) shape.body = length + 1
  else shape.body = length
  return true
}

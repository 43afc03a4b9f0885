/** Base58 for the fixed length of a CIDv0. A general codec takes ten times as long. */

const V0_LENGTH = 34
export const V0_TEXT_LENGTH = 46
const SHA2_256 = 0x12

export const isV0 = (bytes: Uint8Array): boolean =>
  bytes.length === V0_LENGTH && bytes[0] === SHA2_256 && bytes[1] === 32

const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
const BASE58_CODES = Buffer.from(BASE58)
const NONE = 255
const BASE58_VALUES = new Uint8Array(128).fill(NONE)
for (let i = 0; i < BASE58.length; i++) BASE58_VALUES[BASE58.charCodeAt(i)] = i
/**
 * Number of base58 digits that are computed at a time. With five digits, the intermediate values (58^5 times a 16-bit
 * number) are still safe integers.
 */
const DIGITS = 5
const GROUP = 58 ** DIGITS
const LIMBS = V0_LENGTH / 2
const limbs = new Float64Array(LIMBS)
const scratch = Buffer.alloc(V0_TEXT_LENGTH)

export const v0Text = (bytes: Uint8Array): string => {
  for (let i = 0; i < LIMBS; i++) limbs[i] = ((bytes[2 * i] ?? 0) << 8) | (bytes[2 * i + 1] ?? 0)
  // Every CIDv0 starts with the bytes 0x12 0x20, so the string always has 46 characters.
  for (let end = V0_TEXT_LENGTH; end > 0; end -= DIGITS) {
    let rest = 0
    for (let i = 0; i < LIMBS; i++) {
      const value = rest * 0x10000 + (limbs[i] ?? 0)
      const quotient = Math.floor(value / GROUP)
      limbs[i] = quotient
      rest = value - quotient * GROUP
    }
    for (let at = end - 1; at >= Math.max(0, end - DIGITS); at--) {
      const quotient = Math.floor(rest / 58)
      scratch[at] = BASE58_CODES[rest - quotient * 58] ?? 0
      rest = quotient
    }
  }
  return scratch.toString('latin1')
}

/** Returns undefined unless the text, of 46 characters, is a CIDv0. */
export const v0Bytes = (text: string): Uint8Array<ArrayBuffer> | undefined => {
  limbs.fill(0)
  for (let start = 0; start < V0_TEXT_LENGTH; start += DIGITS) {
    let carry = 0
    let scale = 1
    for (let i = start; i < Math.min(start + DIGITS, V0_TEXT_LENGTH); i++) {
      const value = BASE58_VALUES[text.charCodeAt(i)] ?? NONE
      if (value === NONE) return undefined
      carry = carry * 58 + value
      scale *= 58
    }
    for (let i = LIMBS - 1; i >= 0; i--) {
      const value = (limbs[i] ?? 0) * scale + carry
      carry = Math.floor(value / 0x10000)
      limbs[i] = value - carry * 0x10000
    }
    if (carry !== 0) return undefined
  }
  const bytes = new Uint8Array(V0_LENGTH)
  for (let i = 0; i < LIMBS; i++) {
    bytes[2 * i] = (limbs[i] ?? 0) >> 8
    bytes[2 * i + 1] = (limbs[i] ?? 0) & 0xff
  }
  return isV0(bytes) ? bytes : undefined
}

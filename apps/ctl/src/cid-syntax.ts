import { hasV0Form } from '@cluster/interface'

/** Recognizes CIDs without the CID library, which would slow down the start of every command. */

/** A CIDv1 of the usual length. The first character is the multibase prefix. */
const LONG_V1 =
  /^(b[a-z2-7]{20,}|B[A-Z2-7]{20,}|k[a-z0-9]{20,}|z[1-9A-HJ-NP-Za-km-z]{20,}|f[0-9a-f]{20,}|F[0-9A-F]{20,}|[mMuU][A-Za-z0-9+/_-]{20,}=*)$/
/** The peer's limit. Decoding takes quadratic time. */
const CHARACTERS_MAX = 1_024

const LOWER = 'abcdefghijklmnopqrstuvwxyz'
const BASE36 = `0123456789${LOWER}`
const BASE62 = `${LOWER.toUpperCase()}${LOWER}0123456789`
/** The digits of the bases that the peer accepts, by multibase prefix. */
const ALPHABETS: Readonly<Record<string, string>> = {
  f: BASE36.slice(0, 16),
  F: BASE36.slice(0, 16),
  v: BASE36.slice(0, 32),
  k: BASE36,
  b: `${LOWER}234567`,
  B: `${LOWER}234567`,
  z: `123456789${BASE62.replace(/[IOl\d]/g, '')}`,
  m: `${BASE62}+/`,
  M: `${BASE62}+/`,
  u: `${BASE62}-_`,
  U: `${BASE62}-_`,
}

/** Decodes multibase text to hexadecimal, without leading zeros. */
function hexOf(text: string): string | undefined {
  const alphabet = ALPHABETS[text.charAt(0)]
  if (alphabet === undefined || text.length > CHARACTERS_MAX) return undefined
  const digits = (alphabet.length > BASE36.length ? text : text.toLowerCase()).slice(1).replace(/=+$/, '')
  let value = 0n
  for (const digit of digits) {
    if (!alphabet.includes(digit)) return undefined
    value = value * BigInt(alphabet.length) + BigInt(alphabet.indexOf(digit))
  }
  const bits = Math.log2(alphabet.length)
  const padding = Number.isInteger(bits) ? (digits.length * bits) % 8 : 0
  return (value >> BigInt(padding)).toString(16)
}

/** Version 1, the codec and the hash function as varints, the length of the digest as a varint, and the digest. */
const V1_FIELDS = /^1(?:(?:[89a-f].)*[0-7].){2}((?:[89a-f].)?[0-7].)((?:..)*)$/

function decodesAsV1(text: string): boolean {
  const [, length, digest = ''] = V1_FIELDS.exec(hexOf(text) ?? '') ?? []
  if (length === undefined) return false
  const [low = 0, high = 0] = Buffer.from(length, 'hex')
  return (low & 0x7f) + (high << 7) === digest.length / 2
}

/** Whether a string is a whole CID. Slower than `isCid`, which also accepts a CID that lacks its end. */
export const isCompleteCid = (text: string): boolean => hasV0Form(text) || decodesAsV1(text)

/**
 * Whether a string may be a CID. A short one, as `ipfs add --inline` makes them, has to be decoded to tell it from a
 * word such as `keywords`.
 */
export const isCid = (text: string): boolean => hasV0Form(text) || LONG_V1.test(text) || decodesAsV1(text)

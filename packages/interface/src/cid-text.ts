import type { CidText } from './pin.ts'

/** Functions that validate CID strings without loading the CID library. */

/**
 * CIDv1 in base32, with dag-pb, raw or dag-cbor, and sha2-256. The encoding has two padding bits that must be zero,
 * which restricts the last character.
 */
const COMMON_V1 = /^baf(?:ybei|krei|yrei)[a-h][a-z2-7]{50}[aeimquy4]$/
/** Matches a CIDv0. Base58 preserves numeric order, so two CIDv0 strings can be compared with `<`. */
const V0 = /^Qm[1-9A-HJ-NP-Za-km-z]{44}$/
const V0_FIRST = 'QmNLei78zWmzUdbeRB3CiUfAizWUrbeeZh5K1rhAQKCh51'
const V0_LAST = 'QmfZy5bvk7a3DQAjCbGNtmrPXWkyVvPrdnZMyBZ5q5ieKG'

/** Whether a string looks like a CIDv0. Peer IDs of RSA keys have the same form. */
export const hasV0Form = (text: string): boolean => V0.test(text)

/**
 * A fast check that recognizes most canonical CIDs. A string that fails it may still be a CID: decode it to find out.
 */
export const isCommonCid = (text: string): text is CidText =>
  COMMON_V1.test(text) || (hasV0Form(text) && text >= V0_FIRST && text <= V0_LAST)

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
  const [low = 0, high = 0] = (length.match(/../g) ?? []).map((byte) => Number.parseInt(byte, 16))
  return (low & 0x7f) + (high << 7) === digest.length / 2
}

/** Whether a string is a whole CID, in any base. */
export const isCompleteCid = (text: string): boolean => hasV0Form(text) || decodesAsV1(text)

const BASE58 = /[^1-9A-HJ-NP-Za-km-z]/
const BASE32 = /[^a-z2-7]/
const BASE32_UPPER = /[^A-Z2-7]/
const V0_LENGTH = 46
const V1_LENGTH = 59
/** Minimum length of a string that is treated as a mistyped CID. A shorter string is assumed to be an ordinary word. */
const LENGTH_MIN = 20

/** The character in quotes, or its code point if it is invisible. */
const visible = (character: string): string =>
  /^[\p{Cf}\p{Zs}]$/u.test(character) && character !== ' '
    ? `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
    : JSON.stringify(character)

/** Explains why a string that looks like a CID cannot be decoded. Returns undefined if the cause is unclear. */
export function cidTypoHint(text: string): string | undefined {
  if (text.length < LENGTH_MIN) return undefined
  const isV0 = text.startsWith('Qm')
  if (/^Qm/i.test(text) && !isV0 && (text === text.toUpperCase() || text === text.toLowerCase()))
    return 'a CIDv0 is case-sensitive, and this one was converted to a single case: copy it again'
  if (/^12D3KooW/.test(text)) return 'this is a peer ID'
  const [first = ''] = text
  if (/[^a-z0-9]/i.test(first)) return `a CID cannot start with ${visible(first)}`
  if (!isV0 && !/^baf/i.test(text)) return undefined
  const digits = isV0 ? BASE58 : text.startsWith('BAF') ? BASE32_UPPER : BASE32
  const wrong = digits.exec(text)
  if (wrong !== null) return `invalid character ${visible(wrong[0])} at position ${wrong.index + 1}`
  const length = isV0 ? V0_LENGTH : V1_LENGTH
  if (text.length < length) return `too short: ${text.length} characters, expected ${length}`
  return text.length > length && isV0 ? `too long: ${text.length} characters, expected ${length}` : undefined
}

/** The valid first segments of an IPFS path. */
export const PATH_NAMESPACES = ['ipfs', 'ipns', 'ipld'] as const
export const isPathNamespace = (text: string): boolean => PATH_NAMESPACES.some((each) => each === text)

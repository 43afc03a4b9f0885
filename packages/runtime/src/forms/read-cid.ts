import { ClusterError, cidTypoHint, errorText, isCommonCid } from '@cluster/interface'
import { base16, base16upper } from 'multiformats/bases/base16'
import { base32, base32hex, base32upper } from 'multiformats/bases/base32'
import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { base64, base64pad, base64url, base64urlpad } from 'multiformats/bases/base64'
import type { MultibaseCodec } from 'multiformats/bases/interface'
import { CID } from 'multiformats/cid'
import { Digest } from 'multiformats/hashes/digest'
import { BASE32_LOWER, fromBase32 } from './base32.ts'
import { isV0, V0_TEXT_LENGTH, v0Bytes } from './cid-v0.ts'

/** The bases accepted when parsing a CID. Output always uses the canonical base. */
export const CID_BASES: readonly MultibaseCodec<string>[] = [
  base32,
  base58btc,
  base36,
  base16,
  base64,
  base64url,
  base32upper,
  base32hex,
  base16upper,
  base64pad,
  base64urlpad,
]
const baseByPrefix: ReadonlyMap<string, MultibaseCodec<string>['decoder']> = new Map(
  CID_BASES.map((base) => [base.prefix, base.decoder]),
)

/**
 * Maximum length of a CID, peer ID or multiaddress as text. Real ones are much shorter. The limit is needed because
 * decoding base58 and base36 takes quadratic time. A URL can carry 16 KB, which would block the event loop for seconds.
 */
export const CHARACTERS_MAX = 1_024

export const checkLength = (text: string): void => {
  if (text.length > CHARACTERS_MAX)
    throw new RangeError(`too long: ${text.length} characters, the maximum is ${CHARACTERS_MAX}`)
}

/** Maximum number of input characters quoted in an error. */
const SHOWN_MAX = 100

const DAG_PB = 0x70
const SHA2_256 = 0x12
const DIGEST_BYTES = 32

/**
 * Throws for a CIDv0 whose digest does not have 32 bytes. The library decodes one of any length, and then takes quadratic
 * time to format it in base58. So call this for every CID that it has decoded from outside bytes.
 */
export function checkedCid<T extends CID>(cid: T): T {
  if (cid.version === 0 && cid.multihash.size !== DIGEST_BYTES)
    throw new RangeError(`a CIDv0 has a digest of ${cid.multihash.size} bytes instead of ${DIGEST_BYTES}`)
  return cid
}

/**
 * Like `CID.decode`, but the result may keep `bytes`. A CID with sha2-256 gets copies of its parts instead of views: V8
 * keeps a small array in its heap, and moves it to a buffer of its own for the first view, which is slow to make and free.
 */
export const decodeCid = (bytes: Uint8Array<ArrayBuffer>): CID => {
  const [version, codec = 0x80, hash, size] = bytes
  const isV1 = version === 1 && codec < 0x80 && hash === SHA2_256 && size === DIGEST_BYTES
  if (!(isV1 && bytes.length === 4 + DIGEST_BYTES) && !isV0(bytes)) return checkedCid(CID.decode(bytes))
  const multihash = new Digest(SHA2_256, DIGEST_BYTES, bytes.slice(-DIGEST_BYTES), isV1 ? bytes.slice(2) : bytes)
  return isV1 ? new CID(1, codec, multihash, bytes) : new CID(0, DAG_PB, multihash, bytes)
}

const commonBytes = (text: string): Uint8Array<ArrayBuffer> | undefined => {
  if (!isCommonCid(text)) return undefined
  return text.length === V0_TEXT_LENGTH ? v0Bytes(text) : fromBase32(text, 1, BASE32_LOWER)
}

const decode = (text: string): CID => {
  const bytes = commonBytes(text)
  if (bytes !== undefined) return decodeCid(bytes)
  checkLength(text)
  if (text.length < 2) throw new TypeError('cid too short')
  // The library explains what is wrong with this CIDv0.
  if (text.length === V0_TEXT_LENGTH && text.startsWith('Qm')) return CID.parse(text)
  const decoder = baseByPrefix.get(text.charAt(0))
  if (decoder === undefined) throw new TypeError('selected encoding not supported')
  try {
    // Decode the CID again from its bytes. The multiformats library caches the parsed string and would return it as the
    // canonical form, even if that string contains uppercase letters or `=`.
    return CID.decode(CID.parse(text, decoder).bytes)
  } catch (cause) {
    throw new TypeError(`${JSON.stringify(text.slice(0, SHOWN_MAX))} is not a CID`, { cause })
  }
}

/** Parses a CID in any base. Its `toString` returns the canonical form. Throws BAD_REQUEST with Go's error message. */
export const parseCid = (text: string): CID => {
  try {
    return decode(text)
  } catch (cause) {
    throw new ClusterError('BAD_REQUEST', { why: `invalid cid: ${cidTypoHint(text) ?? errorText(cause)}` }, { cause })
  }
}

/** Whether the CID itself contains the data, so that there is no block. */
export const isIdentity = (cid: CID): boolean => cid.multihash.code === 0

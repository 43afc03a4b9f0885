import { base16, base16upper } from 'multiformats/bases/base16'
import { base32, base32hex, base32upper } from 'multiformats/bases/base32'
import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { base64, base64pad, base64url, base64urlpad } from 'multiformats/bases/base64'
import type { MultibaseCodec } from 'multiformats/bases/interface'
import { CID } from 'multiformats/cid'
import { cidTypoHint, isCommonCid } from '../cid-text.ts'
import { ClusterError, errorText } from '../errors.ts'
import { V0_TEXT_LENGTH, v0Bytes } from './cid-v0.ts'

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

const isCommon = (text: string): boolean => isCommonCid(text)

/** Gets a CIDv0 behind the prefix of base58. The library's decoder explains an invalid one. */
const v0Decoder = { decode: (text: string) => v0Bytes(text.slice(1)) ?? base58btc.decode(text) }

const decode = (text: string): CID => {
  checkLength(text)
  if (text.length < 2) throw new TypeError('cid too short')
  if (text.length === V0_TEXT_LENGTH && text.startsWith('Qm')) return CID.parse(text, v0Decoder)
  if (isCommon(text)) return CID.parse(text)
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

/** The blocks of a batch pass several layers as text, and parsing a CID takes longer than hashing a small block. */
const CACHED_MAX = 4_096
const cached = new Map<string, CID>()

/** Parses a CID in any base. Its `toString` returns the canonical form. Throws BAD_REQUEST with Go's error message. */
export const parseCid = (text: string): CID => {
  const known = cached.get(text)
  if (known !== undefined) return known
  try {
    const cid = decode(text)
    if (cached.size >= CACHED_MAX) cached.clear()
    if (isCommon(text)) cached.set(text, cid)
    return cid
  } catch (cause) {
    throw new ClusterError('BAD_REQUEST', { why: `invalid cid: ${cidTypoHint(text) ?? errorText(cause)}` }, { cause })
  }
}

/** Whether the CID itself contains the data, so that there is no block. */
export const isIdentity = (cid: CID): boolean => cid.multihash.code === 0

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

/** Whitespace, and invisible characters that come along when text is copied from a web page. */
const PADDING = /^[\s\u200b-\u200f\u2060]$/
/** Surrounding quotes: straight ones from `jq`, typographic ones (“„‘‚« ”’») from word processors, and Markdown's `<>`. */
const QUOTED = /^(?:(["'`])(.*)\1|[<(\u201c\u201e\u2018\u201a\u00ab](.*)[>)\u201d\u201c\u2019\u2018\u00bb])$/s

const unquote = (input: string): string => {
  let [start, end] = [0, input.length]
  while (PADDING.test(input.charAt(start))) start++
  while (end > start && PADDING.test(input.charAt(end - 1))) end--
  const text = input.slice(start, end)
  const [, , plain, other] = QUOTED.exec(text) ?? []
  return plain ?? other ?? text
}

/**
 * Extracts the IPFS path from pasted input: a gateway URL, `ipfs://CID`, `dweb:/ipfs/CID`, `/ipfs/CID`, or a CID with
 * an optional subpath. Surrounding whitespace and quotes are ignored. Returns undefined for any other URL.
 */
export function contentPath(input: string): string | undefined {
  const text = unquote(input).replace(/^(?:dweb:|fs:|ipfs:)?\/?(?=ip[fn]s\/[^/])/i, '/')
  const [, scheme = '', rest = ''] = /^([a-z]+):\/\/(.*)$/is.exec(text) ?? []
  if (scheme === '') return text.startsWith('/') ? text : `/ipfs/${text}`
  const [plain = ''] = rest.split(/[?#]/, 1)
  if (/^ip[fn]s$/i.test(scheme)) return `/${scheme.toLowerCase()}/${plain}`
  const [, host = '', path = ''] = /^([^/]*)(.*)$/s.exec(plain) ?? []
  const [, root, space] = /^([^.]+)\.(ip[fn]s)\./.exec(host) ?? []
  if (root !== undefined) return `/${space}/${root}${path}`
  return /^\/(ipfs|ipns|ipld)\/[^/]/.test(path) ? path : undefined
}

/** Extracts the CID from pasted input, such as a gateway URL. Input without a CID is returned unchanged. */
export function cidIn(input: string): string {
  if (isCommonCid(input)) return input
  const [, cid] = /^\/ipfs\/([^/]+)\/?$/.exec(contentPath(input) ?? '') ?? []
  return cid ?? input
}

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

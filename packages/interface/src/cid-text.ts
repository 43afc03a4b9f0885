import type { CidText } from './pin.ts'

/** Checks of the text of a CID, without the library that decodes CIDs. */

/**
 * CIDs of version 1 in base32, with dag-pb, raw or dag-cbor, and sha2-256. The text has two bits more than the CID.
 * They must be zero, so that only some characters are possible at the end.
 */
const USUAL_V1 = /^baf(?:ybei|krei|yrei)[a-h][a-z2-7]{50}[aeimquy4]$/
/** CIDs of version 0. Base58 keeps the order of the numbers, so that two texts can be compared with `<`. */
const V0 = /^Qm[1-9A-HJ-NP-Za-km-z]{44}$/
const V0_FIRST = 'QmNLei78zWmzUdbeRB3CiUfAizWUrbeeZh5K1rhAQKCh51'
const V0_LAST = 'QmfZy5bvk7a3DQAjCbGNtmrPXWkyVvPrdnZMyBZ5q5ieKG'

/** Whether a text looks like a CID of version 0. The id of a peer with an RSA key has the same form. */
export const hasV0Form = (text: string): boolean => V0.test(text)

/** True for most CIDs in their canonical form. False means that the text must be decoded to find out, which is slow. */
export const isCommonCid = (text: string): text is CidText =>
  USUAL_V1.test(text) || (hasV0Form(text) && text >= V0_FIRST && text <= V0_LAST)

/** White space, and invisible characters, which come along when text is copied from a page. */
const AROUND = /^[\s\u200b-\u200f\u2060]$/
/** `jq` prints texts in quotation marks, office programs in others, and Markdown has addresses in `<>`. */
const QUOTED = /^(?:(["'`])(.*)\1|[<(“„‘‚«](.*)[>)”“’‘»])$/s

const bare = (written: string): string => {
  let [start, end] = [0, written.length]
  while (AROUND.test(written.charAt(start))) start++
  while (end > start && AROUND.test(written.charAt(end - 1))) end--
  const text = written.slice(start, end)
  const [, , plain, other] = QUOTED.exec(text) ?? []
  return plain ?? other ?? text
}

/**
 * The IPFS path in a text that somebody has copied: the URL of a gateway, `ipfs://CID`, `dweb:/ipfs/CID`, `/ipfs/CID`,
 * or a CID, which may be followed by `/` and names. White space and quotation marks around it are ignored. Undefined
 * for any other URL.
 */
export function contentPath(written: string): string | undefined {
  const text = bare(written).replace(/^(?:dweb:|fs:|ipfs:)?\/?(?=ip[fn]s\/[^/])/i, '/')
  const [, scheme = '', rest = ''] = /^([a-z]+):\/\/(.*)$/is.exec(text) ?? []
  if (scheme === '') return text.startsWith('/') ? text : `/ipfs/${text}`
  const [plain = ''] = rest.split(/[?#]/, 1)
  if (/^ip[fn]s$/i.test(scheme)) return `/${scheme.toLowerCase()}/${plain}`
  const [, host = '', path = ''] = /^([^/]*)(.*)$/s.exec(plain) ?? []
  const [, root, space] = /^([^.]+)\.(ip[fn]s)\./.exec(host) ?? []
  if (root !== undefined) return `/${space}/${root}${path}`
  return /^\/(ipfs|ipns|ipld)\/[^/]/.test(path) ? path : undefined
}

/** The CID in a text that somebody has copied, such as the URL of a gateway. A text without a CID is returned as it is. */
export function cidIn(written: string): string {
  if (isCommonCid(written)) return written
  const [, cid] = /^\/ipfs\/([^/]+)\/?$/.exec(contentPath(written) ?? '') ?? []
  return cid ?? written
}

const BASE58 = /[^1-9A-HJ-NP-Za-km-z]/
const BASE32 = /[^a-z2-7]/
const BASE32_UPPER = /[^A-Z2-7]/
const V0_LENGTH = 46
const V1_LENGTH = 59
/** A shorter text is taken for a word, not for a damaged CID. */
const LENGTH_MIN = 20

/** The character in quotation marks, or its number if it is invisible. */
const visible = (character: string): string =>
  /^[\p{Cf}\p{Zs}]$/u.test(character) && character !== ' '
    ? `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
    : JSON.stringify(character)

/** What is wrong with a text that looks like a CID but cannot be decoded. Undefined if that is not clear. */
export function cidTypoHint(text: string): string | undefined {
  if (text.length < LENGTH_MIN) return undefined
  const isV0 = text.startsWith('Qm')
  if (/^Qm/i.test(text) && !isV0 && (text === text.toUpperCase() || text === text.toLowerCase()))
    return 'its letters have lost their case, which is a part of it: copy it again'
  if (/^12D3KooW/.test(text)) return 'it is the ID of a peer'
  const [first = ''] = text
  if (/[^a-z0-9]/i.test(first)) return `it begins with ${visible(first)}, which no CID does`
  if (!isV0 && !/^baf/i.test(text)) return undefined
  const digits = isV0 ? BASE58 : text.startsWith('BAF') ? BASE32_UPPER : BASE32
  const wrong = digits.exec(text)
  if (wrong !== null) return `it has ${visible(wrong[0])} at ${wrong.index + 1}, which no such CID has`
  const length = isV0 ? V0_LENGTH : V1_LENGTH
  if (text.length < length) return `it is cut short: ${text.length} characters of ${length}`
  return text.length > length && isV0 ? `it is too long: ${text.length} characters, and not ${length}` : undefined
}

/** The first parts of the paths of IPFS. */
export const PATH_NAMESPACES = ['ipfs', 'ipns', 'ipld'] as const
export const isPathNamespace = (text: string): boolean => PATH_NAMESPACES.some((each) => each === text)

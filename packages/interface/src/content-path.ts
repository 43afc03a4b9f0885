/** Reads the paths and URLs of content that users paste (docs/reference/ctl.md#urls-of-content). */

import { isCommonCid, isCompleteCid } from './cid-text.ts'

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

/** The spellings of a native URL: `ipfs://CID`, `dweb:/ipfs/CID`, and the widespread mistake `ipfs://ipfs/CID`. */
const NATIVE_URL = /^(?:(?:dweb|fs|ipfs):\/{0,2}(ip[fn]s)\/(?=[^/])|(ipfs|ipns|ipld):\/\/)([^/?#]*)([^?#]*)/i
const HOST_URL = /^[a-z]+:\/\/(?:[^/\\?#]*@)?([^/\\?#]*)([^?#]*)/i
/** A damaged CID still counts as one, so that it is reported, and not taken for the name of a site. */
const CID_START = /^(?:baf[kyz]|qm)[a-z\d]{16}/i
const PEER_ID = /^1\w{40,}$/
/** The prefixes of base58, whose case matters although that of a host does not. */
const BASE58_START = /^(?:Qm|1|z)/

const isMeantAsCid = (text: string): boolean => CID_START.test(text) || isCompleteCid(text)

/** As in browsers, a `%` that starts no encoding of UTF-8 stands for itself. */
const decoded = (text: string): string =>
  text.replace(/(?:%[\da-f]{2})+/gi, (bytes) => {
    try {
      return decodeURIComponent(bytes)
    } catch {
      return bytes
    }
  })

/** Decodes the path of a URL, and then removes empty names and dot segments, as gateways do. */
function decodedPath(encoded: string): string {
  const names: string[] = []
  for (const name of decoded(encoded).split('/')) {
    if (name === '..') names.pop()
    else if (name !== '' && name !== '.') names.push(name)
  }
  const path = names.map((name) => `/${name}`).join('')
  // The slash keeps white space at the end of a name from being trimmed when the peer reads this path.
  return encoded.endsWith('/') || PADDING.test(path.slice(-1)) ? `${path}/` : path
}

/** To fit into one DNS label, a gateway inlines `my-site.org` as `my--site-org`. */
const uninlined = (name: string): string =>
  name.includes('.') ? name : name.replace(/--?/g, (dashes) => (dashes === '-' ? '.' : '-'))

/**
 * The root in the host of a subdomain gateway (https://specs.ipfs.tech/http-gateways/subdomain-gateway/). A label
 * `ipfs` or `ipns` alone proves nothing: `blog.ipfs.example.org` is a site.
 */
function rootInHost(host: string): string | undefined {
  const [first = '', ...others] = host.split('.')
  const label = BASE58_START.test(first) ? first : first.toLowerCase()
  const labels = [label, ...others.slice(0, -1).map((each) => each.toLowerCase())]
  if (labels[1] === 'ipfs' && isMeantAsCid(label)) return `/ipfs/${label}`
  if (labels[1] === 'ipns' && (isMeantAsCid(label) || PEER_ID.test(label))) return `/ipns/${label}`
  // Without TLS, Kubo does not inline a name.
  const end = labels.indexOf('ipns', uninlined(label).includes('.') ? 1 : 2)
  return end < 0 ? undefined : `/ipns/${uninlined(labels.slice(0, end).join('.').toLowerCase())}`
}

/** The IPFS path of a native URL, or of a URL of a subdomain gateway or a path gateway. */
function pathInUrl(url: string): string | undefined {
  const [, inPath, scheme, name = '', below = ''] = NATIVE_URL.exec(url) ?? []
  const native = (inPath ?? scheme)?.toLowerCase()
  if (native !== undefined)
    return `/${native}/${decoded(native === 'ipns' ? uninlined(name) : name)}${decodedPath(below)}`
  const [, host = '', encoded = ''] = HOST_URL.exec(url) ?? []
  const [root, path] = [rootInHost(host), decodedPath(encoded)]
  if (root !== undefined) return root + path
  const [, namespace, first = '', rest = ''] = /^\/(ipfs|ipns|ipld)\/([^/]+)(.*)$/s.exec(path) ?? []
  if (namespace === 'ipns') return `/ipns/${uninlined(first)}${rest}`
  return isMeantAsCid(first) ? path : undefined
}

/**
 * Extracts the IPFS path from pasted input: a gateway URL, `ipfs://CID`, `dweb:/ipfs/CID`, `/ipfs/CID`, or a CID with
 * an optional subpath. Only a URL is percent-decoded, so the result can be read again. Surrounding whitespace and
 * quotes are ignored. Returns undefined for any other URL.
 */
export function contentPath(input: string): string | undefined {
  const text = unquote(input)
  if (NATIVE_URL.test(text) || HOST_URL.test(text)) return pathInUrl(text)
  if (text.startsWith('/')) return text
  return /^ip[fn]s\/[^/]/i.test(text) ? `/${text}` : `/ipfs/${text}`
}

/**
 * The path that a takedown of a URL blocks: that of `contentPath`, or `/ipns/HOST/PATH` for a site. Returns undefined
 * if the input is no URL of content.
 */
export function takedownPathInUrl(input: string): string | undefined {
  // A final %2A stays encoded, or it would be read as a wildcard.
  const url = unquote(input).replace(/^([^?#]*)%2a(?=\/*(?:[?#]|$))/i, '$1%252A')
  const path = pathInUrl(url)
  if (path !== undefined || !/^https?:/i.test(url)) return path
  const [, host = '', encoded = ''] = HOST_URL.exec(url) ?? []
  const hostname = URL.parse(`http://${host}`)?.hostname
  return hostname === undefined ? undefined : `/ipns/${hostname}${decodedPath(encoded)}`
}

/** Extracts the CID from pasted input, such as a gateway URL. Input without a CID is returned unchanged. */
export function cidIn(input: string): string {
  if (isCommonCid(input)) return input
  const [, cid] = /^\/ipfs\/([^/]+)\/?$/.exec(contentPath(input) ?? '') ?? []
  return cid ?? input
}

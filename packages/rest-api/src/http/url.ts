import { cidIn, contentPath } from '@cluster/interface'
import { decodePercent } from '@cluster/runtime/text'
import { cleanPath } from '../contract/clean-path.ts'

/** The result of parsing a request URL. */
export type Target =
  /** The normalized path, with the query string. */
  | { readonly kind: 'path'; readonly target: string }
  /**
   * A redirect. The status is 307 if a trailing slash was removed, and 301 if the path was normalized
   * (docs/internals/go/rest.md#routing).
   */
  | { readonly kind: 'redirect'; readonly status: 307 | 301; readonly location: string }
  | { readonly kind: 'malformed' }

const UNCLEAN = /\/\/|\/\.{1,2}(?:\/|$)/

const encodeSegment = (segment: string): string =>
  encodeURIComponent(segment).replace(/%(24|26|2B|2C|3A|3B|3D|40)/g, (escaped) => decodeURIComponent(escaped))

/** Percent-encodes a path, but not its slashes. */
const encodePath = (path: string): string => path.split('/').map(encodeSegment).join('/')

const PLAIN_PATH = /^(?:\/[A-Za-z0-9_.~!$&'()*+,;=:@-]+)+$/

/** Removes scheme and host of a target in absolute form, such as `GET http://host/path`. */
const originForm = (target: string): string => {
  const scheme = /^https?:\/\/[^/?#]*/i.exec(target)
  return scheme === null ? target : target.slice(scheme[0].length)
}

/** Matches a decoded path segment that is either an IPFS path or a URL (such as a gateway URL). */
const ADDRESS = /^\s*(\/ip[fn]s\/|[a-z]+:\/\/)/i
/** Matches a route followed by an unescaped URL, such as `/pins/https://ipfs.io/ipfs/CID`. */
const UNESCAPED_URL = /^(\/[a-z]+)\/([a-z]+:\/\/.+)$/i

/** The CID or IPFS path in a gateway or `ipfs://` URL, encoded as a part of a request's path. */
const contentOf = (address: string): string | undefined => {
  const cid = cidIn(address)
  const path = cid === address ? contentPath(address) : cid
  return path && encodePath(path).replace(/^\/|\/$/g, '')
}

/** Replaces a path segment that is an escaped URL with its content. Other segments are returned unchanged. */
const contentOfSegment = (encoded: string): string => {
  const written = decodePercent(encoded)
  return written !== undefined && ADDRESS.test(written) ? (contentOf(written) ?? encoded) : encoded
}

/**
 * Users may paste a gateway or `ipfs://` URL, escaped or not, in place of a CID. This function replaces such a URL with
 * its CID or IPFS path. It must run before path normalization, which would mangle the URL's slashes.
 */
const withoutAddresses = (path: string): string => {
  const [, route, address] = UNESCAPED_URL.exec(path) ?? []
  if (route !== undefined && address !== undefined) return `${route}/${contentOf(address) ?? address}`
  return /%2f/i.test(path) ? path.split('/').map(contentOfSegment).join('/') : path
}

/**
 * Matches paths that consist only of plain names and CIDs. Nearly all paths do, and they need no decoding or
 * normalization.
 */
const SIMPLE = /^(?:\/\w+)+(?:\?|$)/
/**
 * Caches the last result of `parseTarget`, because each URL is parsed twice in a row: for fastify's router, then by the
 * API plugin.
 */
let lastSimple: Target & { kind: 'path' } = { kind: 'path', target: '/id' }

/** Parses a request URL before routing. */
export const parseTarget = (raw: string): Target => {
  if (raw === lastSimple.target) return lastSimple
  if (SIMPLE.test(raw)) {
    lastSimple = { kind: 'path', target: raw }
    return lastSimple
  }
  const target = originForm(raw)
  const mark = target.indexOf('?')
  const encoded = withoutAddresses(mark < 0 ? target : target.slice(0, mark)) || '/'
  const query = mark < 0 ? '' : target.slice(mark + 1)
  const withQuery = (path: string) => (mark < 0 ? path : `${path}?${query}`)
  if (PLAIN_PATH.test(encoded) && !UNCLEAN.test(encoded)) return { kind: 'path', target: withQuery(encoded) }
  // Redirect to the path without its trailing slash. Leading slashes are collapsed, or `//host/` would become a
  // redirect to another host.
  if (encoded.length > 1 && encoded.endsWith('/')) {
    const location = `/${encoded.slice(0, -1).replace(/^\/+/, '')}`
    return { kind: 'redirect', status: 307, location: withQuery(location) }
  }
  const path = decodePercent(encoded)
  if (path === undefined || !path.startsWith('/')) return { kind: 'malformed' }
  if (UNCLEAN.test(path)) return { kind: 'redirect', status: 301, location: withQuery(encodePath(cleanPath(path))) }
  return { kind: 'path', target: withQuery(encodePath(path)) }
}

/** Normalizes a path with `//`, `.` or `..`, keeping a trailing slash. Undefined if it is already normalized. */
export const cleanedTarget = (target: string): string | undefined => {
  const mark = target.indexOf('?')
  const path = decodePercent(mark < 0 ? target : target.slice(0, mark))
  if (path === undefined || !path.startsWith('/') || !UNCLEAN.test(path)) return undefined
  const clean = cleanPath(path)
  const slash = path.endsWith('/') && clean !== '/' ? '/' : ''
  return `${encodePath(clean)}${slash}${mark < 0 ? '' : target.slice(mark)}`
}

import { cidIn, contentPath } from '@cluster/interface'
import { cleanPath } from '../contract/clean-path.ts'
import { decodePercent } from './query.ts'

/** The result of reading the URL of a request. */
export type Target =
  /** The clean path with the query. */
  | { readonly kind: 'path'; readonly target: string }
  /** A redirect: 307 removes a slash at the end, 301 leads to the clean path (docs/go/rest.md#routing). */
  | { readonly kind: 'redirect'; readonly status: 307 | 301; readonly location: string }
  | { readonly kind: 'malformed' }

const UNCLEAN = /\/\/|\/\.{1,2}(?:\/|$)/

const encodeSegment = (segment: string): string =>
  encodeURIComponent(segment).replace(/%(24|26|2B|2C|3A|3B|3D|40)/g, (escaped) => decodeURIComponent(escaped))

/** Percent-encodes a path, but not its slashes. */
export const encodePath = (path: string): string => path.split('/').map(encodeSegment).join('/')

const PLAIN_PATH = /^(?:\/[A-Za-z0-9_.~!$&'()*+,;=:@-]+)+$/

/** Removes scheme and host of a target in absolute form, such as `GET http://host/path`. */
const originForm = (target: string): string => {
  const scheme = /^https?:\/\/[^/?#]*/i.exec(target)
  return scheme === null ? target : target.slice(scheme[0].length)
}

/** The start of a segment, decoded, that holds an address. */
const ADDRESS = /^\s*(\/ip[fn]s\/|[a-z]+:\/\/)/i
/** A path that goes on with an address as it is: `/pins/https://ipfs.io/ipfs/CID`. */
const WHOLE = /^(\/[a-z]+)\/([a-z]+:\/\/.+)$/i

/** The CID, or the path of content, that the address in a segment leads to. All else is returned as it is. */
const leadsTo = (encoded: string): string => {
  const written = decodePercent(encoded)
  if (written === undefined || !ADDRESS.test(written)) return encoded
  const cid = cidIn(written)
  const path = cid === written ? contentPath(written) : cid
  return path === undefined ? encoded : encodePath(path).replace(/^\//, '')
}

/**
 * A path of this API in which people have put the address of content where a CID belongs, percent-encoded or as it is. The
 * cleaning of paths would make something else of its slashes.
 */
const withoutAddresses = (path: string): string => {
  const [, route, address] = WHOLE.exec(path) ?? []
  if (route !== undefined && address !== undefined) return `${route}/${leadsTo(address)}`
  return /%2f/i.test(path) ? path.split('/').map(leadsTo).join('/') : path
}

/** Nearly all paths are made of names and CIDs, and need none of the steps above. */
const USUAL = /^(?:\/\w+)+(?:\?|$)/
/** Each URL is read twice in a row: for the router, and by the plugin. */
let lastUsual: Target & { kind: 'path' } = { kind: 'path', target: '/id' }

/** Reads the URL of a request before the router gets it. */
export const parseTarget = (raw: string): Target => {
  if (raw === lastUsual.target) return lastUsual
  if (USUAL.test(raw)) {
    lastUsual = { kind: 'path', target: raw }
    return lastUsual
  }
  const target = originForm(raw)
  const mark = target.indexOf('?')
  const encoded = withoutAddresses(mark < 0 ? target : target.slice(0, mark)) || '/'
  const query = mark < 0 ? '' : target.slice(mark + 1)
  const withQuery = (path: string) => (mark < 0 ? path : `${path}?${query}`)
  if (PLAIN_PATH.test(encoded) && !UNCLEAN.test(encoded)) return { kind: 'path', target: withQuery(encoded) }
  // Without this, `//host/` would become a redirect to another host.
  if (encoded.length > 1 && encoded.endsWith('/')) {
    const location = `/${encoded.slice(0, -1).replace(/^\/+/, '')}`
    return { kind: 'redirect', status: 307, location: withQuery(location) }
  }
  const path = decodePercent(encoded)
  if (path === undefined || !path.startsWith('/')) return { kind: 'malformed' }
  if (UNCLEAN.test(path)) return { kind: 'redirect', status: 301, location: withQuery(encodePath(cleanPath(path))) }
  return { kind: 'path', target: withQuery(encodePath(path)) }
}

/** The clean form of a path with `//`, `.` or `..`. Undefined if it is clean already. A slash at the end is kept. */
export const cleanedTarget = (target: string): string | undefined => {
  const mark = target.indexOf('?')
  const path = decodePercent(mark < 0 ? target : target.slice(0, mark))
  if (path === undefined || !path.startsWith('/') || !UNCLEAN.test(path)) return undefined
  const clean = cleanPath(path)
  const slash = path.endsWith('/') && clean !== '/' ? '/' : ''
  return `${encodePath(clean)}${slash}${mark < 0 ? '' : target.slice(mark)}`
}

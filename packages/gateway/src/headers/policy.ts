// Which headers a site may set. Sites share a parent domain, a reverse proxy and its connections.

/** The values of each header, by its name in lower case. A header without values is removed. */
export type SiteHeaders = ReadonlyMap<string, readonly string[]>

/** Takes names in lower case, separated by spaces. An asterisk stands for any text. */
const anyOf = (...names: string[]) => new RegExp(`^(${names.join(' ').replaceAll(' ', '|').replaceAll('*', '.*')})$`)

const RESERVED: readonly (readonly [names: RegExp, why: string])[] = [
  [anyOf('basic-auth'), 'is not supported: the site is public, without a password'],
  [anyOf('location'), 'is set by the gateway: use _redirects'],
  [
    anyOf(
      'connection keep-alive te trailer transfer-encoding upgrade http2-settings content-length content-range',
      'accept-ranges age allow content-location date etag last-modified server',
      'ipfs-uri x-ipfs-* x-stream-* x-chunked-output',
    ),
    'is set by the gateway',
  ],
  [
    anyOf(
      'alt-svc clear-site-data nel report-to public-key-pins* expect-ct set-cookie2',
      'sec-session-* secure-session-*',
    ),
    'could affect other sites',
  ],
  [
    anyOf(
      'x-accel-* *sendfile* x-lighttpd-* x-litespeed-* x-reproxy-* x-envoy-* x-varnish* x-esi fly-* grip-* proxy-*',
      'surrogate-* edge-control cache-tag* xkey* status',
    ),
    'would instruct a reverse proxy',
  ],
]

/** Returns why a site can neither set nor remove a header, or undefined. `name` is in lower case. */
export function whyReserved(name: string): string | undefined {
  // Some proxies read an underscore as a hyphen.
  const canonical = name.replaceAll('_', '-')
  return RESERVED.find(([names]) => names.test(canonical))?.[1]
}

/** For each header that has them, the attributes that extend it to other hosts. */
const WIDENING: ReadonlyMap<string, RegExp> = new Map([
  ['set-cookie', /^\s*domain\s*(=|$)/i],
  ['strict-transport-security', /includesubdomains|preload/i],
])

/** A placeholder could spell one of those attributes. */
export const takesPlaceholders = (name: string): boolean => !WIDENING.has(name)

/** Limits a header to the site's own host, and lists the attributes that this drops. */
export function confined(name: string, value: string): { value: string; dropped: string[] } {
  const widening = WIDENING.get(name)
  if (widening === undefined) return { value, dropped: [] }
  const { kept = [], dropped = [] } = Object.groupBy(value.split(';'), (part, index) =>
    // A cookie starts with its name, which may be `domain`.
    widening.test(part) && !(name === 'set-cookie' && index === 0) ? 'dropped' : 'kept',
  )
  return { value: kept.join(';').trim(), dropped: dropped.map((part) => part.trim()) }
}

const CACHE_CONTROL = anyOf('*cache-control')
const SINGLE_VALUED = anyOf(
  'content-type content-encoding content-disposition expires pragma refresh retry-after strict-transport-security',
  'access-control-allow-origin access-control-allow-credentials access-control-max-age cross-origin-* origin-agent-cluster',
  'referrer-policy service-worker-allowed sourcemap onion-location x-frame-options x-content-type-options',
  'x-xss-protection x-dns-prefetch-control x-download-options x-permitted-cross-domain-policies x-ua-compatible',
)

/** Whether a value replaces the earlier ones. The lines of one rule may each give a part of `Cache-Control`. */
export const replaces = (name: string, isFirstInRule: boolean): boolean =>
  SINGLE_VALUED.test(name) || (isFirstInRule && CACHE_CONTROL.test(name))

const ABOUT_FILE = anyOf('*cache-control expires content-type content-disposition')

/** Drops the headers that are meant for the requested file, and would be wrong for what is sent in its place. */
export const withoutFileHeaders = (headers: SiteHeaders): SiteHeaders =>
  new Map(headers.entries().filter(([name, values]) => !ABOUT_FILE.test(name) || /\bno-store\b/i.test(values.join())))

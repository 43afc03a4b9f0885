import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { GatewayInfo } from '@cluster/interface'

/** Safe methods. Any web page can send these, but they change nothing and the browser hides the response. */
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS'])

const isLocalName = (name: string): boolean => name === 'localhost' || name.endsWith('.localhost')

/** Removes the brackets of `[::1]`. */
const withoutBrackets = (hostname: string): string => hostname.replace(/^\[|\]$/g, '')

const urlOf = (text: string): URL | undefined => (URL.canParse(text) ? new URL(text) : undefined)

/**
 * Detects cross-site requests (CSRF). Any page in a user's browser can send requests to this server; the browser hides
 * the response, but the request would still take effect. Non-browser clients send no `Origin` header.
 *
 * A request is same-origin if its origin matches the `Host` header. Without TLS, the host must also be an IP address or
 * localhost, because an attacker could point their own domain at this server (DNS rebinding).
 */
export function isCrossSite({ headers, socket }: IncomingMessage): boolean {
  const { origin, host = '' } = headers
  if (origin === undefined) return ['cross-site', 'same-site'].includes(String(headers['sec-fetch-site']))
  const page = urlOf(origin)
  // A reverse proxy hides TLS and may rewrite `Host`, but the browser knows both. A page cannot set these two headers.
  if (page?.protocol === 'https:' && headers['sec-fetch-site'] === 'same-origin') return false
  if (page === undefined || page.host !== urlOf(`${page.protocol}//${host}`)?.host) return true
  return !('encrypted' in socket) && isIP(withoutBrackets(page.hostname)) === 0 && !isLocalName(page.hostname)
}

/**
 * Whether a browser has sent this request without saying from which page. Browsers send `Sec-Fetch-*` only to HTTPS and
 * loopback URLs, and a page cannot set those headers.
 */
export function hidesItsPage({ headers, socket }: IncomingMessage): boolean {
  if ('encrypted' in socket || headers['sec-fetch-mode'] !== undefined) return false
  // A page may change these two headers, but cannot remove `Accept-Language`.
  return headers['accept-language'] !== undefined || /^Mozilla\/(?!.*PowerShell)/.test(headers['user-agent'] ?? '')
}

/** The page that has made a request, if it may belong to another website. A link or an image has no origin. */
export function foreignPageOf(req: IncomingMessage): { readonly origin: string | undefined } | undefined {
  const { origin, host = '' } = req.headers
  if (isCrossSite(req)) return { origin }
  // After DNS rebinding, the browser takes the API for the page's own server, and sends no `Origin` with a GET.
  return hidesItsPage(req) && isDomainName(host) ? { origin: `http://${host}` } : undefined
}

/** Hostnames without a dot are LAN names, not public domains. */
export const isDomainName = (host: string): boolean => {
  const name = withoutBrackets(urlOf(`http://${host}`)?.hostname ?? '')
  return name.includes('.') && isIP(name) === 0 && !isLocalName(name)
}

/** Whether this is a cross-site request with an unsafe method. */
export const isCrossSiteWrite = (req: IncomingMessage): boolean =>
  !SAFE_METHODS.has(req.method ?? '') && isCrossSite(req)

/**
 * Whether a page may have come from the gateway, and so from any user of the cluster. Browsers may take such a page for
 * the same site as the API, or for a local one, and then send cookies or skip their checks of private networks. The
 * pages of the path gateway are sandboxed, so their origin is `null`, which any other page can take too.
 */
export function isGatewayPage(origin: string, gateway: GatewayInfo | undefined): boolean {
  const name = urlOf(origin)?.hostname.replace(/\.$/, '')
  return name === undefined || (gateway?.domains ?? []).some((domain) => name.endsWith(`.${domain}`))
}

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
 * Whether a `GET` request may be a DNS rebinding attack. That is the case if it arrives on a loopback listener without
 * TLS, but its `Host` header is a public domain name. The `Origin` header cannot be checked, because browsers do not
 * send it with such a request. A local program that legitimately uses a domain name can send a `POST` instead.
 */
export function mayBeDnsRebinding({ method, headers: { host = '' }, socket }: IncomingMessage): boolean {
  return method === 'GET' && !('encrypted' in socket) && isLoopback(socket.localAddress) && isDomainName(host)
}

/**
 * Returns the origin of a browser's request if an attacker could have pointed its domain at this server. Requests from
 * other clients, and from pages that were loaded over TLS, are accepted under any name.
 */
export function rebindableOrigin({ headers, socket }: IncomingMessage): string | undefined {
  const { host = '', 'user-agent': agent = '' } = headers
  // Browsers send `Sec-Fetch-Mode` only to HTTPS and loopback URLs, so it reveals TLS at a reverse proxy. Unlike
  // `X-Forwarded-Proto`, a page cannot set it.
  if ('encrypted' in socket || headers['sec-fetch-mode'] !== undefined || !isDomainName(host)) return undefined
  // A page may change these two headers, but cannot remove `Accept-Language`.
  const isBrowser = headers['accept-language'] !== undefined || /^Mozilla\/(?!.*PowerShell)/.test(agent)
  return isBrowser ? `http://${host}` : undefined
}

/** Hostnames without a dot are LAN names, not public domains. */
const isDomainName = (host: string): boolean => {
  const name = withoutBrackets(urlOf(`http://${host}`)?.hostname ?? '')
  return name.includes('.') && isIP(name) === 0 && !isLocalName(name)
}

const isLoopback = (address = ''): boolean => /^(::ffff:)?127\.|^::1$/.test(address)

const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip', 'via']

/** Whether the client uses loopback or a Unix socket, and nothing suggests that it is a reverse proxy. */
export function isFromThisMachine({ headers, socket }: IncomingMessage): boolean {
  if (PROXY_HEADERS.some((name) => name in headers)) return false
  // An open socket without an address is a Unix socket.
  if (socket.remoteAddress === undefined) return !socket.destroyed
  return isLoopback(socket.remoteAddress) && !isDomainName(headers.host ?? '')
}

/** Whether this is a cross-site request with an unsafe method. */
export const isCrossSiteWrite = (req: IncomingMessage): boolean =>
  !SAFE_METHODS.has(req.method ?? '') && isCrossSite(req)

/**
 * Whether a page may have come from the gateway, and so from any user of the cluster. Browsers may take such a page for
 * the same site as the API, or for a local one, and then send cookies or skip their checks of private networks. The
 * pages of the path gateway are sandboxed, so their origin is `null`.
 */
export function isGatewayPage(origin: string, gateway: GatewayInfo | undefined): boolean {
  // A gateway on a Unix socket may have no URL.
  if (gateway === undefined || (gateway.url === undefined && !gateway.hidesPins)) return false
  const name = urlOf(origin)?.hostname.replace(/\.$/, '')
  return name === undefined || (gateway.domains ?? []).some((domain) => name.endsWith(`.${domain}`))
}

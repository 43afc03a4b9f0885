import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'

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
 * A request is same-origin if its origin matches the `Host` header. Without TLS, a matching hostname is not enough,
 * because its owner could point it at this server (DNS rebinding).
 */
export function isCrossSite({ headers, socket }: IncomingMessage): boolean {
  const { origin, host = '' } = headers
  if (origin === undefined) return ['cross-site', 'same-site'].includes(String(headers['sec-fetch-site']))
  const page = urlOf(origin)
  if (page === undefined || page.host !== urlOf(`${page.protocol}//${host}`)?.host) return true
  return !('encrypted' in socket) && isIP(withoutBrackets(page.hostname)) === 0 && !isLocalName(page.hostname)
}

/**
 * Whether a `GET` may be a DNS rebinding attack on a loopback listener. Browsers send no `Origin` in that case. A local
 * program that legitimately uses such a hostname can send a `POST` instead.
 */
export function mayBeDnsRebinding({ method, headers: { host = '' }, socket }: IncomingMessage): boolean {
  if (method !== 'GET' || 'encrypted' in socket || !isLoopback(socket.localAddress)) return false
  const name = withoutBrackets(urlOf(`http://${host}`)?.hostname ?? '')
  // LAN hostnames have no dot.
  return name.includes('.') && isIP(name) === 0 && !isLocalName(name)
}

const isLoopback = (address = ''): boolean => /^(::ffff:)?127\.|^::1$/.test(address)

/** Whether this is a cross-site request with an unsafe method. */
export const isCrossSiteWrite = (req: IncomingMessage): boolean =>
  !SAFE_METHODS.has(req.method ?? '') && isCrossSite(req)

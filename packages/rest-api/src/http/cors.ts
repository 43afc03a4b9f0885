import type { IncomingMessage } from 'node:http'
import { ACCOUNT_HEADER } from '@cluster/interface/api'
import type { RestApiConfig } from './config.ts'
import { ERROR_CODE } from './raw-response.ts'

/** The methods that are allowed if the configured list is empty. Go adds POST, with which every page could write. */
const DEFAULT_METHODS = ['GET']
/** The headers that are allowed if the configured list is empty, as in Go (docs/internals/go/rest.md#cors). */
const DEFAULT_HEADERS = ['accept', 'content-type', 'x-requested-with']
/** With accounts, a listed origin may always send these, since it could not use the API otherwise. */
const ACCOUNT_HEADERS = ['authorization', ACCOUNT_HEADER]

const PLAIN_VARY = { vary: 'Origin' }
const PREFLIGHT_VARY = { vary: 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers' }

type CorsConfig = Pick<
  RestApiConfig,
  | 'cors_allowed_origins'
  | 'cors_allowed_methods'
  | 'cors_allowed_headers'
  | 'cors_exposed_headers'
  | 'cors_allow_credentials'
  | 'cors_max_age'
>

/** Builds a matcher for one entry of `cors_allowed_origins`. The entry may contain one `*` wildcard. */
const originRule = (entry: string): ((origin: string) => boolean) => {
  const star = entry.indexOf('*')
  if (star < 0) return (origin) => origin === entry
  const [start, end] = [entry.slice(0, star), entry.slice(star + 1)]
  return (origin) => origin.length >= start.length + end.length && origin.startsWith(start) && origin.endsWith(end)
}

type Headers = Readonly<Record<string, string>>

export interface Cors {
  /** Whether this is a preflight request. Preflights are handled before routing. */
  isPreflight(request: IncomingMessage): boolean
  /**
   * Whether a cross-origin write is allowed. Its origin must be listed in `cors_allowed_origins`, or the configuration
   * must allow all origins and have the request's method in `cors_allowed_methods`.
   */
  allowsWrite(request: IncomingMessage): boolean
  /** Whether an entry of `cors_allowed_origins` other than `*` matches this origin. */
  lists(origin: string): boolean
  /** The CORS headers of a preflight response. */
  preflightHeaders(request: IncomingMessage, areAccountsEnabled: boolean): Headers
  /** The CORS headers of a response to a request that is not a preflight. */
  headers(request: IncomingMessage): Headers
}

/** The rules for the route of upload tokens. It ignores what a browser sends on its own, so every page may call it. */
export const UPLOAD_CORS = {
  response: { 'access-control-allow-origin': '*', 'access-control-expose-headers': `${ERROR_CODE}, retry-after` },
  preflight: {
    'access-control-allow-origin': '*',
    'access-control-allow-methods': 'POST',
    'access-control-allow-headers': 'authorization, content-type, x-requested-with',
    'access-control-max-age': '600',
  },
} as const

/** No wildcard lists an origin for which `isUntrusted` is true, or lets it write. */
export const createCors = (config: CorsConfig, isUntrusted: (origin: string) => boolean): Cors => {
  const orDefault = (list: readonly string[], defaults: readonly string[]) => (list.length === 0 ? defaults : list)
  const origins = orDefault(config.cors_allowed_origins, ['*']).map((origin) => origin.toLowerCase())
  const everyOrigin = origins.includes('*')
  const rules = origins.filter((origin) => origin !== '*').map(originRule)
  const methods = new Set(orDefault(config.cors_allowed_methods, DEFAULT_METHODS).map((name) => name.toUpperCase()))
  const headers = new Set(orDefault(config.cors_allowed_headers, DEFAULT_HEADERS).map((name) => name.toLowerCase()))

  const credentials = config.cors_allow_credentials ? { 'access-control-allow-credentials': 'true' } : {}
  const exposed =
    config.cors_exposed_headers.length === 0
      ? {}
      : { 'access-control-expose-headers': config.cors_exposed_headers.join(', ') }
  const maxAge =
    config.cors_max_age > 0 ? { 'access-control-max-age': String(Math.floor(config.cors_max_age / 1000)) } : {}

  const lists = (origin: string) =>
    isUntrusted(origin) ? origins.includes(origin.toLowerCase()) : rules.some((rule) => rule(origin.toLowerCase()))
  const allowsOrigin = (origin: string) => everyOrigin || lists(origin)
  const allowsMethod = (method: string) => method === 'OPTIONS' || methods.has(method)
  const allowsHeaders = (list: string, more: readonly string[]) =>
    headers.has('*') ||
    list
      .split(',')
      .map((name) => name.trim().toLowerCase())
      .every((name) => name === '' || headers.has(name) || more.includes(name))
  const allowOrigin = (origin: string) => ({ 'access-control-allow-origin': everyOrigin ? '*' : origin })

  return {
    lists,
    isPreflight: (request) =>
      request.method === 'OPTIONS' && request.headers['access-control-request-method'] !== undefined,
    allowsWrite: ({ headers: { origin = '' }, method = '' }) =>
      origin !== '' && (lists(origin) || (everyOrigin && methods.has(method) && !isUntrusted(origin))),
    preflightHeaders: ({ headers: sent }, areAccountsEnabled) => {
      const origin = sent.origin ?? ''
      const method = (sent['access-control-request-method'] ?? '').toUpperCase()
      const wanted = sent['access-control-request-headers'] ?? ''
      const more = areAccountsEnabled && lists(origin) ? ACCOUNT_HEADERS : []
      if (origin === '' || !allowsOrigin(origin) || !allowsMethod(method) || !allowsHeaders(wanted, more))
        return PREFLIGHT_VARY
      const allowHeaders = wanted === '' ? {} : { 'access-control-allow-headers': wanted }
      return {
        ...credentials,
        ...allowHeaders,
        'access-control-allow-methods': method,
        ...allowOrigin(origin),
        ...maxAge,
        ...PREFLIGHT_VARY,
      }
    },
    headers: ({ headers: sent, method = '' }) => {
      const { origin } = sent
      if (origin === undefined || !allowsOrigin(origin) || !allowsMethod(method)) return PLAIN_VARY
      // A browser hides a response with `*` from a page that has sent stored credentials.
      const allowed = lists(origin) ? { 'access-control-allow-origin': origin } : allowOrigin(origin)
      return { ...credentials, ...allowed, ...exposed, ...PLAIN_VARY }
    },
  }
}

// Without a daemon whose CORS headers it could copy, the proxy follows the REST API's settings.
import type { IncomingMessage } from 'node:http'
import type { RestApiConfig } from '../http/config.ts'
import { type Cors, createCors } from '../http/cors.ts'

export type ProxyCors = Pick<
  RestApiConfig,
  | 'cors_allowed_origins'
  | 'cors_allowed_methods'
  | 'cors_allowed_headers'
  | 'cors_exposed_headers'
  | 'cors_allow_credentials'
  | 'cors_max_age'
>

interface Admission {
  readonly isPreflight: boolean
  readonly headers: Readonly<Record<string, string>>
}

/**
 * Returns the rules for an origin that is listed, and otherwise undefined. `*` does not count: it is the default, and
 * every command is a POST, so it would let any page unpin and read content. An origin that the REST API allows only to
 * read is refused for the same reason.
 */
export function corsFor(origin: string | undefined, settings: ProxyCors | undefined): Cors | undefined {
  if (origin === undefined || !settings?.cors_allowed_methods.some((method) => method.toUpperCase() === 'POST'))
    return undefined
  const cors = createCors(
    {
      ...settings,
      cors_allowed_origins: settings.cors_allowed_origins.filter((entry) => entry !== '*'),
      cors_allowed_methods: ['POST'],
    },
    // The proxy refuses the gateway's pages before it asks.
    () => false,
  )
  return cors.lists(origin) ? cors : undefined
}

/** Returns the CORS headers for a page whose origin is listed, and undefined for any other request. */
export function admissionOf(req: IncomingMessage, settings: ProxyCors | undefined): Admission | undefined {
  const cors = corsFor(req.headers.origin, settings)
  if (cors === undefined) return undefined
  const isPreflight = cors.isPreflight(req)
  return { isPreflight, headers: isPreflight ? cors.preflightHeaders(req, true) : cors.headers(req) }
}

import { goDuration } from '@cluster/interface'
import * as z from 'zod'
import type { HttpServiceSettings } from './http-service.ts'
import { type HttpTimes, httpTimes } from './http-times.ts'

/** One multiaddress, or a list of them. */
export const listenAddresses = z
  .union([z.string(), z.array(z.string())])
  .transform((value) => (Array.isArray(value) ? value : [value]))
  .refine((list) => list.every((address) => address.startsWith('/')), {
    error: 'must be a multiaddress, such as /ip4/127.0.0.1/tcp/9094 or /unix/path',
  })

const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/
const HEADER_VALUE = /^[\t -~]*$/
/** Whether a configured header is valid. An invalid header cannot be sent, and would make every response fail. */
const isHeader = ([name, values]: readonly [string, readonly string[]]): boolean =>
  HEADER_NAME.test(name) && values.every((value) => HEADER_VALUE.test(value))

/** A list of HTTP methods. The names are validated, because a malformed name would silently match no request. */
const methods = z.array(
  z
    .string()
    .trim()
    .regex(/^[A-Za-z]+$/, { error: 'must be an HTTP method, such as GET or POST' }),
)

/**
 * A list of strings that are trimmed, because they are compared literally and would never match with surrounding
 * spaces.
 */
const trimmedStrings = z.array(z.string().trim())

/**
 * The `api.restapi` and `api.pinsvcapi` sections of service.json (docs/internals/go/files.md#servicejson). Durations are Go
 * duration strings in the file, and milliseconds once parsed. Missing keys have the same defaults as in Go.
 */
export const httpApiSection = z.strictObject({
  http_listen_multiaddress: listenAddresses
    .prefault('/ip4/127.0.0.1/tcp/9094')
    .describe(
      'One or more listen addresses of the API: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. ' +
        'An empty value selects the default address. To disable the API, remove its section.',
    ),
  ssl_cert_file: z
    .string()
    .prefault('')
    .describe(
      'PEM file with the TLS certificate, relative to the configuration folder. If set, the API serves only HTTPS. ' +
        'Requires `ssl_key_file`.',
    ),
  ssl_key_file: z.string().prefault('').describe('PEM file with the unencrypted private key for `ssl_cert_file`.'),
  ...httpTimes('2m0s'),
  libp2p_listen_multiaddress: listenAddresses
    .prefault([])
    .describe(
      'Listen addresses of a dedicated libp2p host that serves the API. Clients do not need the cluster secret to connect to this host. ' +
        'Requires `id` and `private_key`.',
    ),
  id: z.string().prefault('').describe('Peer id of the dedicated libp2p host.'),
  private_key: z
    .string()
    .meta({ secret: true })
    .prefault('')
    .describe('Private key of the dedicated libp2p host, in the format of `identity.json`.'),
  basic_auth_credentials: z
    .record(z.string(), z.string())
    .nullable()
    .refine((users) => users === null || Object.keys(users).length > 0, {
      error: 'should be null or have at least one entry',
    })
    .meta({ secret: true })
    .prefault(null)
    .describe(
      "Map of usernames to passwords, or to the hashes that a token join writes. With `null`, the API takes the users of `api.restapi`. If no API has any, it serves only the peer's own user and root on this machine.",
    ),
  http_log_file: z
    .string()
    .prefault('')
    .describe(
      "Access log file, in Apache's Common Log Format, relative to the configuration folder. " +
        'If empty, requests are logged in the main log of the peer, at debug level.',
    ),
  headers: z
    .record(z.string(), z.array(z.string()))
    .refine((headers) => Object.entries(headers).every(isHeader), {
      error: 'must have valid header names, such as X-Name, and single-line ASCII values',
    })
    .meta({ secret: true })
    .prefault({})
    .describe('Extra headers for every JSON response, as a map of names to lists of values.'),
  cors_allowed_origins: trimmedStrings
    .prefault([])
    .describe(
      'Origins allowed to make cross-origin requests, such as `https://example.org`; `*` is a wildcard. ' +
        'An entry that is just `*`, or an empty list, allows all origins, but only for requests with credentials.',
    ),
  cors_allowed_methods: methods
    .prefault([])
    .describe(
      'HTTP methods allowed in cross-origin requests. Empty means GET. ' +
        'If `cors_allowed_origins` allows all origins, write requests from web pages must use one of these methods.',
    ),
  cors_allowed_headers: trimmedStrings
    .prefault([])
    .describe('Headers allowed in cross-origin requests. Empty means Accept, Content-Type and X-Requested-With.'),
  cors_exposed_headers: trimmedStrings
    .prefault([])
    .describe('Response headers that cross-origin scripts may read, besides the CORS-safelisted ones.'),
  cors_allow_credentials: z
    .boolean()
    .prefault(false)
    .describe('Whether cross-origin requests may include the credentials that the browser has stored for the API.'),
  cors_max_age: goDuration
    .prefault('0s')
    .describe(
      'How long a browser may cache a preflight response, which saves requests. `0s` uses the browser default.',
    ),
})

/** The CORS settings written to a new service.json. As in Go, they differ from the defaults for missing keys. */
export const initialCors = {
  cors_allowed_origins: ['*'],
  cors_allowed_methods: ['GET'],
  cors_exposed_headers: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
  cors_allow_credentials: true,
} satisfies z.input<typeof httpApiSection>

const { shape } = httpApiSection

/**
 * The settings of a REST server that is embedded in another program. The keys are those of `api.restapi` in
 * service.json. Missing keys default to the values that `init` writes to a new service.json.
 */
export const restApiConfig = httpApiSection
  .omit({ libp2p_listen_multiaddress: true, id: true, private_key: true })
  .extend({
    cors_allowed_origins: shape.cors_allowed_origins.prefault(initialCors.cors_allowed_origins),
    cors_allowed_methods: shape.cors_allowed_methods.prefault(initialCors.cors_allowed_methods),
    cors_exposed_headers: shape.cors_exposed_headers.prefault(initialCors.cors_exposed_headers),
    cors_allow_credentials: shape.cors_allow_credentials.prefault(initialCors.cors_allow_credentials),
  })
export type RestApiConfig = z.output<typeof restApiConfig>

/** Converts an API's section of service.json to the settings of its HTTP server. */
export const httpSettingsOf = (
  config: HttpTimes &
    Pick<RestApiConfig, 'http_listen_multiaddress' | 'ssl_cert_file' | 'ssl_key_file' | 'http_log_file'>,
  labels: Pick<HttpServiceSettings, 'section' | 'what' | 'folder' | 'isOwnerOnly'>,
): HttpServiceSettings => ({
  ...labels,
  listenKey: 'http_listen_multiaddress',
  addresses: config.http_listen_multiaddress,
  times: config,
  tls: { cert: config.ssl_cert_file, key: config.ssl_key_file },
  logFile: config.http_log_file,
})

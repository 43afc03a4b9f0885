import { goDuration } from '@cluster/interface'
import * as z from 'zod'
import type { HttpServiceSettings } from './http-service.ts'
import { httpTimes } from './http-times.ts'

const addresses = z
  .union([z.string(), z.array(z.string())])
  .transform((value) => (Array.isArray(value) ? value : [value]))
  .refine((list) => list.every((address) => address.startsWith('/')), {
    error: 'a listener is a multiaddress, as /ip4/127.0.0.1/tcp/9094 or /unix/path',
  })

const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/
const HEADER_VALUE = /^[\t -~]*$/
/** What is none cannot be sent, and would fail every answer. */
const isHeader = ([name, values]: readonly [string, readonly string[]]): boolean =>
  HEADER_NAME.test(name) && values.every((value) => HEADER_VALUE.test(value))

/** A word that is none would allow nothing, without a word. */
const methods = z.array(
  z
    .string()
    .trim()
    .regex(/^[A-Za-z]+$/, { error: 'is no HTTP method, such as GET or POST' }),
)

/** Items that are compared as they are. With a space around it, one would match nothing. */
const words = z.array(z.string().trim())

/**
 * The sections `api.restapi` and `api.pinsvcapi` of service.json (docs/go/files.md#servicejson). Durations are Go's text
 * in the file and milliseconds here. A key that is not in the file has the same default as in Go.
 */
export const httpApiSection = z.strictObject({
  http_listen_multiaddress: addresses
    .prefault('/ip4/127.0.0.1/tcp/9094')
    .describe(
      'Where the API listens: `/ip4`, `/ip6` or `/dns` with `/tcp`, or `/unix/PATH`. One address, or several. ' +
        'Empty: the default. To switch the API off, remove its section.',
    ),
  ssl_cert_file: z
    .string()
    .prefault('')
    .describe(
      'PEM file of the certificate, relative to the configuration folder. With it the API speaks HTTPS alone. ' +
        'It goes with `ssl_key_file`.',
    ),
  ssl_key_file: z.string().prefault('').describe('PEM file of the private key of `ssl_cert_file`, without a password.'),
  ...httpTimes('2m0s'),
  libp2p_listen_multiaddress: addresses
    .prefault([])
    .describe(
      'Where a libp2p host of its own listens for the API, for clients without the secret of the cluster. ' +
        'It goes with `id` and `private_key`.',
    ),
  id: z.string().prefault('').describe('Peer id of that host.'),
  private_key: z
    .string()
    .meta({ secret: true })
    .prefault('')
    .describe('Private key of that host, as in `identity.json`.'),
  basic_auth_credentials: z
    .record(z.string(), z.string())
    .nullable()
    .refine((users) => users === null || Object.keys(users).length > 0, {
      error: 'should be null or have at least one entry',
    })
    .meta({ secret: true })
    .prefault(null)
    .describe('Names of users, each with a password. `null`: whoever reaches the API may do everything.'),
  http_log_file: z
    .string()
    .prefault('')
    .describe(
      "File for a line about each request, in Apache's common format, relative to the configuration folder. " +
        'Empty: they are in the log of the peer, at the level debug.',
    ),
  headers: z
    .record(z.string(), z.array(z.string()))
    .refine((headers) => Object.entries(headers).every(isHeader), {
      error: 'must have names such as X-Name, and values of one line in ASCII',
    })
    .prefault({})
    .describe('Headers that each JSON answer gets: names, each with a list of values.'),
  cors_allowed_origins: words
    .prefault([])
    .describe(
      'Origins of the web pages that may use the API, such as `https://example.org`; `*` stands for any text. ' +
        'Empty: all may.',
    ),
  cors_allowed_methods: methods
    .prefault([])
    .describe(
      'HTTP methods that those pages may use. Empty: GET, POST and HEAD. ' +
        'Where all origins are allowed, this decides whether pages may change something.',
    ),
  cors_allowed_headers: words
    .prefault([])
    .describe('Headers that those pages may send. Empty: Accept, Content-Type and X-Requested-With.'),
  cors_exposed_headers: words
    .prefault([])
    .describe('Headers of answers that those pages may read, besides the usual ones.'),
  cors_allow_credentials: z
    .boolean()
    .prefault(false)
    .describe('Whether those pages may send the credentials that the browser has for the API.'),
  cors_max_age: goDuration
    .prefault('0s')
    .describe('How long a browser may remember what is allowed. Longer: fewer requests. `0s`: the browser decides.'),
})

/** What a new service.json has for web pages. As in Go, this is not what counts if the keys are missing. */
export const initialCors = {
  cors_allowed_origins: ['*'],
  cors_allowed_methods: ['GET'],
  cors_exposed_headers: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
  cors_allow_credentials: true,
} satisfies z.input<typeof httpApiSection>

const { shape } = httpApiSection

/**
 * The settings of a server that a program creates itself. They are the keys of the section, but a key that is missing
 * has the value of a new service.json.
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

/** The section in the words of the HTTP server. */
export const httpSettingsOf = (
  config: RestApiConfig,
  place: Pick<HttpServiceSettings, 'section' | 'what' | 'folder'>,
): HttpServiceSettings => ({
  ...place,
  listenKey: 'http_listen_multiaddress',
  addresses: config.http_listen_multiaddress,
  times: config,
  tls: { cert: config.ssl_cert_file, key: config.ssl_key_file },
  logFile: config.http_log_file,
})

import type { Recording } from './recorded-api.ts'

export interface Difference {
  /**
   * Identifies the table row in docs/reference/compatibility.md that explains the difference, by the text in its first column.
   */
  row: string
  response: Partial<Recording['response']>
}

/** The encodings of an empty list or map in a status. Clients accept all of them (docs/internals/go/rest.md#json). */
export const EMPTY_FORMS = /:(?:null|\[\]|\{\})(?=[,}])/g

const rejectedOption = (message: string): Difference => ({
  row: 'Bad pin option',
  response: { body: `${JSON.stringify({ code: 400, message })}\n` },
})

/** Describes an error response whose message is Go's message plus an explanation. */
const explained = (message: string): Difference => ({
  ...rejectedOption(message),
  row: 'Clearer messages',
})

const failedAdd = (status: number, message: string, row = 'Add that fails before its first line'): Difference => ({
  row,
  response: {
    status,
    headers: [
      ['Cache-Control', 'no-cache'],
      ['Connection', 'close'],
      ['Content-Type', 'application/json'],
      ['Vary', 'Origin'],
    ],
    body: `${JSON.stringify({ code: status, message })}\n`,
    trailers: [],
  },
})

const CORS_HEADERS: [string, string][] = [
  ['Access-Control-Allow-Credentials', 'true'],
  ['Access-Control-Allow-Origin', '*'],
  ['Access-Control-Expose-Headers', 'Content-Type, X-Stream-Output, X-Chunked-Output, X-Content-Length'],
]

const foreignPage = (headers: [string, string][]): Difference => ({
  row: 'A request that a web page of another site sends',
  response: {
    status: 403,
    headers: [...headers, ['Content-Type', 'application/json'], ['Vary', 'Origin']],
    body: `${JSON.stringify({
      code: 403,
      message:
        'requests from http://example.com are not allowed unless the origin is listed in cors_allowed_origins of this API, where "*" does not count',
    })}\n`,
    trailers: [],
  },
})

const NOT_A_TIME =
  'parsing time "tomorrow" as "2006-01-02T15:04:05Z07:00": cannot parse "tomorrow" as "2006": expected a time such as 2030-12-31T23:59:59Z'
const NO_PEERS = 'is not a number of peers, such as 2, or -1 for all'

/** The cases in which this server deliberately responds differently from Go, keyed by the name of the recording. */
export const DIFFERENCES: ReadonlyMap<string, Difference> = new Map<string, Difference>([
  ['badopt-expire-at', rejectedOption(`expire-at cannot be parsed: ${NOT_A_TIME}`)],
  [
    'badopt-expire-in',
    rejectedOption('expire-in cannot be parsed: time: invalid duration "soon": expected a duration such as 1h30m'),
  ],
  ['badopt-expire-in-negative', rejectedOption('expire-in duration too short: -1h is less than 1s')],
  ['badopt-expire-in-short', rejectedOption('expire-in duration too short: 10ms is less than 1s')],
  ['badopt-on-allocation-get', rejectedOption(`parameter replication-min invalid: "x" ${NO_PEERS}`)],
  ['badopt-on-status', rejectedOption(`parameter replication-min invalid: "x" ${NO_PEERS}`)],
  [
    'badopt-on-unpin',
    rejectedOption('expire-in cannot be parsed: time: invalid duration "x": expected a duration such as 1h30m'),
  ],
  ['badopt-origins', rejectedOption('error decoding multiaddress: failed to parse multiaddr "foo": must begin with /')],
  ['badopt-path-replication', rejectedOption(`parameter replication-min invalid: "x" ${NO_PEERS}`)],
  ['badopt-replication', rejectedOption(`parameter replication-min invalid: "x" ${NO_PEERS}`)],
  ['badopt-replication-max', rejectedOption(`parameter replication-max invalid: "1.5" ${NO_PEERS}`)],
  [
    'badopt-shard-size',
    rejectedOption('parameter shard_size is invalid: "x" is not a number of bytes, such as 104857600'),
  ],
  ['cors-post', foreignPage([])],
  ['cors-get', foreignPage(CORS_HEADERS)],
  ['cors-get-404', foreignPage(CORS_HEADERS)],
  [
    'pin-bad-cid-truncated',
    {
      row: 'Clearer messages',
      response: {
        body: '{"code":400,"message":"error decoding Cid: invalid cid: too short: 45 characters, expected 46"}\n',
      },
    },
  ],
  [
    'pins-get-ipfs-path',
    {
      row: 'More accepted input',
      response: { body: '{"code":404,"message":"pin is not part of the pinset"}\n' },
    },
  ],
  ...['hidden', 'nocopy', 'raw-leaves', 'recursive'].map((name): [string, Difference] => [
    `add-badbool-${name}`,
    explained(`parameter ${name} invalid: "x" is neither true nor false`),
  ]),
  ...['bogus', 'PIN'].map((filter): [string, Difference] => [
    `alloc-filter-${filter === 'PIN' ? 'upper' : filter}`,
    explained(`invalid filter value: "${filter}" must be one of pin, meta-pin, clusterdag-pin, shard-pin, all`),
  ]),
  [
    'filter-undefined',
    explained(
      'invalid filter value: "undefined" must be one of cluster_error, pin_error, unpin_error, pinned, pinning, unpinning, unpinned, remote, pin_queued, unpin_queued, sharded, unexpectedly_unpinned, error, queued',
    ),
  ],
  ['add-local-bad', explained('parameter local invalid: "maybe" is neither true nor false')],
  ['add-cid-version-bad', explained('parameter cid-version invalid: "x" is neither 0 nor 1')],
  ['add-format-bad', explained('format parameter is invalid: "zip" is neither unixfs nor car')],
  ['add-layout-bad', explained('layout parameter is invalid: "tower" is neither balanced nor trickle')],
  ['add-replication-bad', explained(`parameter replication-min invalid: "x" ${NO_PEERS}`)],
  ['add-body-truncated', failedAdd(400, 'multipart: NextPart: EOF', 'Truncated upload')],
  ['add-car-dir', failedAdd(400, 'expected CAR file is not of type file')],
  ['add-car-notcar', failedAdd(500, 'unexpected EOF')],
  ['add-car-truncated', failedAdd(500, 'unexpected EOF')],
  ['add-cid-version-9', failedAdd(400, 'bad CID Version: unknown CID version: 9: must be 0 or 1')],
  ['add-nocopy', failedAdd(400, "missing file path or URL, can't create filestore reference")],
  ['add-shard-toosmall', failedAdd(500, "block doesn't fit in empty shard: shard size too small?")],
  ['follower-add', failedAdd(500, 'this peer is configured to be in follower mode. Write operations are disabled')],
  [
    'path-root',
    {
      row: 'Path `/`',
      response: {
        status: 404,
        headers: [
          ['Content-Type', 'application/json'],
          ['Vary', 'Origin'],
        ],
        body: '{"code":404,"message":"not found"}\n',
      },
    },
  ],
  [
    'auth-jwt-empty-key',
    {
      row: 'Token of a user without password',
      response: {
        status: 401,
        headers: [
          ['Content-Type', 'application/json'],
          ['X-Golden', 'v1'],
          ['X-Golden', 'v2'],
          ['Www-Authenticate', 'Bearer realm="Restricted IPFS Cluster API", error="invalid_token"'],
        ],
        body: '{"code":401,"message":"unauthorized: invalid token"}\n',
      },
    },
  ],
])

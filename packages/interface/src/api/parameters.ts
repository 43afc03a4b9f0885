import { ClusterError } from '../errors.ts'

export interface Parameter {
  readonly name: string
  readonly type: 'string' | 'boolean' | 'integer' | 'list'
  readonly text: string
}

/**
 * A query parameter that stands for the option `Name` of a call. The client writes it from that option, and
 * `optionsOf` reads it on the server. `Parsed` includes undefined if the option may be absent there.
 */
export interface Option<Name extends string = string, T = unknown, Parsed = T | undefined> extends Parameter {
  readonly option: Name
  /** The parameter is required, and is an argument of its own, after those in the path. */
  readonly isArgument?: true
  /** The HTTP server acts on the option, so a handler does not get it. */
  readonly isForHttp?: true
  /** The range of an integer. The default is 0 to 2^31 - 1. */
  readonly min?: number
  readonly max?: number
  /** Replaces the usual parsing of the `type`. `text` is empty if the parameter is missing. Throws BAD_REQUEST. */
  parse?(text: string): Parsed
  /** Replaces the usual formatting, which joins a list with commas and omits `false`. */
  format?(value: T): string
}

export const isOption = (parameter: Parameter): parameter is Option => 'option' in parameter

const optionOf =
  <T, Parsed = T | undefined>(type: Parameter['type']) =>
  <Name extends string>(name: string, option: Name, text: string, range?: Pick<Option, 'min' | 'max'>) =>
    ({ name, type, text, option, ...range }) as Option<Name, T, Parsed>

export const option = {
  boolean: optionOf<boolean, boolean>('boolean'),
  integer: optionOf<number>('integer'),
  string: optionOf<string>('string'),
  list: optionOf<readonly string[]>('list'),
  /** An option with its own parser. `parse` returns undefined for invalid text, which is then not `expected`. */
  custom: <Name extends string, T>(
    { name, type, text, option }: Parameter & { readonly option: Name },
    how: { expected: string; parse(text: string): T | undefined; format?(value: T): string },
  ): Option<Name, T> => ({
    name,
    type,
    text,
    option,
    ...how,
    parse: (value) => (value === '' ? undefined : (how.parse(value) ?? invalid(name, value, how.expected))),
  }),
}

export const argument = <Name extends string, Sent, Parsed>(option: Option<Name, Sent, Parsed>) =>
  ({ ...option, isArgument: true }) as Option<Name, Sent, NonNullable<Parsed>> & { readonly isArgument: true }

export const forHttp = <O extends Option>(option: O) => ({ ...option, isForHttp: true as const })

export function invalid(name: string, text: string, expected: string): never {
  const why = `parameter ${name} invalid: ${JSON.stringify(text)} is not ${expected}`
  throw new ClusterError('BAD_REQUEST', { why })
}

const parameter =
  (type: Parameter['type']) =>
  (name: string, text: string): Parameter => ({ name, type, text })

// These parameters are only documented and checked for misspellings. The handler and the client method do the rest,
// mostly because they follow Go's rules.
export const string = parameter('string')
const integer = parameter('integer')
export const boolean = parameter('boolean')
const list = parameter('list')
export const time = (name: string, text: string): Parameter =>
  string(name, `${text}: RFC 3339, or in UTC 2026-12-01 15:04 or 2026-12-01, which is the start of that day`)

export const LOCAL = option.boolean('local', 'local', 'limit the request to the contacted peer')
export const CONFIRM = option.boolean(
  'confirm',
  'isConfirmed',
  'with `keep`: unpin the versions that only the former policy keeps, rather than fail with KEEP_UNCONFIRMED',
)
export const DRY_RUN = option.boolean('dry-run', 'isDryRun', 'report what would be done, but change nothing')
/**
 * A route that accepts `consistent` reads the peer's local copy of the pinset. Its response headers say how stale that
 * copy may be.
 */
export const CONSISTENT = forHttp(
  option.boolean(
    'consistent',
    'consistent',
    'wait until this peer has applied every previously acknowledged write; raft only',
  ),
)

export const PIN_TYPE_FILTER = list('filter', 'pin types to list: pin, meta-pin, clusterdag-pin, shard-pin, all')
export const STATUS_FILTER = list(
  'filter',
  'statuses to list. `error` matches all error statuses, and `queued` matches all queued statuses',
)
export const CIDS = list('cids', 'list only these CIDs; `filter` is then ignored, and other filters are refused')

export const UNDER_REPLICATED = boolean('under-replicated', 'only pins with fewer confirmed replicas than required')
export const UNAVAILABLE = boolean('unavailable', 'only pins without any confirmed replica')
export const DEGRADED = boolean('degraded', 'only pins that have their minimum of replicas, but not their maximum')
export const MISPLACED = boolean('misplaced', 'only pins whose replicas could span more failure domains')

export const SINCE = integer(
  'since',
  'resume after this log index; by default only new changes are sent. `Last-Event-ID` takes precedence. With crdt, an index is valid only on the peer that sent it',
)

export const RECORDS = boolean('records', 'also list the pins that store sites and takedowns; the default is true')

export const OBJECTS = boolean('objects', 'also list the pins that only objects in buckets need; the default is true')

/** Filter and pagination parameters for lists of pins. Metadata has the form `meta-KEY=value`. */
export const SELECTION: readonly Parameter[] = [
  integer('limit', 'maximum number of items'),
  string(
    'cursor',
    'CID of the last item on the previous page; when `limit` or `cursor` is set, pins are listed in a stable order',
  ),
  string('name', 'only pins with this name, and the versions of the named pin of this name'),
  string(
    'search',
    'only pins with this text in their name, their file names or metadata that a user has set, or whose CID begins with it. Case and accents are ignored. A CID needs 10 characters, or 6 if it begins with `Qm`',
  ),
  string('holder', 'only pins that are allocated to this peer: its ID, name or ID prefix'),
  time('after', 'only pins created at or after this time'),
  time('before', 'only pins created at or before this time'),
  RECORDS,
  OBJECTS,
]

export const SKIP = integer(
  'skip',
  'number of pins to skip before filters other than `records` apply; skipping is cheap',
)
export const NEWEST = boolean(
  'newest',
  'sort newest first; for the next page, set `cursor` and `before` to the CID and time of the last pin',
)
/** The response header of a list by size that counts the matching pins of unknown size, on all pages. */
export const UNKNOWN_SIZES_HEADER = 'X-Cluster-Unknown-Sizes'
export const LARGEST = boolean(
  'largest',
  `sort largest first; pins of unknown size come last, and the response header \`${UNKNOWN_SIZES_HEADER}\` counts them. Needs \`limit\`. For later pages, \`skip\` counts matching pins; the two add up to at most 10000`,
)
export const SORT = string(
  'sort',
  'sort by `name`, `name-descending`, `oldest` or `smallest`, with pages as for `largest`. Pins without a name or a size come last',
)
export const EXPIRES_BEFORE = time('expires-before', 'only pins that expire at or before this time')

/** The options of a pin (docs/internals/go/rest.md#pin-options). Metadata has the form `meta-KEY=value`. */
export const PIN_OPTIONS: readonly Parameter[] = [
  string('name', 'name of the pin'),
  string('mode', 'recursive (default) or direct'),
  integer('replication', 'sets both replication-min and replication-max'),
  integer('replication-min', 'minimum replication factor; 0 for the cluster default, -1 for all peers'),
  integer('replication-max', 'maximum replication factor; 0 for the cluster default, -1 for all peers'),
  integer('shard-size', 'shard size in bytes; only used when adding'),
  list('user-allocations', 'peers to prefer when allocating the pin: IDs, names or ID prefixes'),
  time('expire-at', 'time at which the pin is removed'),
  string('expire-in', 'duration after which the pin is removed, such as 1h30m; at least 1s'),
  string('pin-update', 'CID of an existing pin whose options and allocations are copied'),
  list('origins', 'multiaddresses of IPFS peers that have the content; each must contain /p2p/ID'),
]

/** The parameters of `POST /add`, other than the pin options (docs/internals/go/rest.md#parameters-of-an-add). */
export const ADD_OPTIONS: readonly Parameter[] = [
  string(
    'format',
    'unixfs (default) or car. unixfs-1.5 and unixfs-version mean unixfs, and car-version means car, but a Go peer refuses these instead of ignoring `preserve-mode`, `preserve-mtime` or `keep`',
  ),
  string('layout', 'balanced (default) or trickle'),
  string('chunker', 'chunking algorithm: size-N, rabin, rabin-N, rabin-MIN-AVG-MAX or buzhash'),
  string('hash', 'name of the multihash function'),
  integer('cid-version', 'CID version: 0 (default) or 1'),
  boolean('raw-leaves', 'store leaves as raw blocks; the default for CID version 1'),
  boolean('preserve-mode', 'store the mode in the field name of each part, as in `file?mode=0644`'),
  boolean(
    'preserve-mtime',
    'store the time in the field name of each part, as in `file?mtime=1700000000&mtime-nsecs=5`',
  ),
  integer('max-file-links', 'maximum links per node of a file: 2 to 16384; the default is 174'),
  string(
    'hamt-size-estimation',
    'what counts towards the 256 KiB above which a directory becomes a HAMT: links (default) or block',
  ),
  boolean(
    'local',
    'store the blocks only on the contacted peer, from which the other allocated peers then fetch them; the response waits for the minimum of copies',
  ),
  boolean('wrap-with-directory', 'wrap the upload in a directory'),
  boolean('progress', 'also report the number of bytes read so far'),
  boolean('stream-channels', 'stream the response line by line while adding; the default is true'),
  boolean('no-pin', 'store the blocks without pinning them'),
  boolean(
    'verify',
    'make the receiving peers read and repair their copies of the blocks, even those verified in the last 7 days; not with `local`',
  ),
  string(
    'keep',
    'make the root a version of the named pin `name`, and keep this many versions: 1 to 100, a policy such as 7,7d,5w,14m, or inherit',
  ),
  CONFIRM,
  boolean('incomplete', 'with `keep`: the version lacks files, and displaces no complete one'),
  boolean('accept', 'for a backup: the version is good, even if it has lost most of the last one'),
  boolean('take-over', 'for a backup: the upload may come from another machine or folder than the last one'),
  string('if-current', 'with `keep`: fail with NAME_CHANGED unless the name still stands for this CID'),
  boolean('nocopy', 'reference the files instead of copying them; not supported'),
  boolean('shard', 'split the content into shards, each with its own pin and allocations'),
  integer(
    'size-hint',
    'approximate upload size in bytes, used to pick peers with enough space; default: Content-Length',
  ),
  integer(
    'distinct-size',
    'lower bound on the bytes of the distinct blocks; a smaller peer refuses the upload at once',
  ),
  boolean('recursive', 'accepted for client compatibility; has no effect'),
  boolean('hidden', 'with `publish` or `meta-published`: allow hidden entries; otherwise it has no effect'),
]

import type { Parameter } from './route.ts'

const parameter =
  (type: Parameter['type']) =>
  (name: string, text: string): Parameter => ({ name, type, text })
const string = parameter('string')
const integer = parameter('integer')
const boolean = parameter('boolean')
const list = parameter('list')
const time = (name: string, text: string): Parameter =>
  string(name, `${text}: RFC 3339, or in UTC 2026-12-01 15:04 or 2026-12-01, which is the start of that day`)

export const LOCAL = boolean('local', 'limit the request to the contacted peer')
export const FORCE = boolean(
  'force',
  'proceed even if too few peers would remain for some pins. With this option, a peer is also removed without waiting until other peers hold its pins',
)
export const FORCE_GC = boolean('force', 'also delete the blocks of pins that have no confirmed replica')
export const FULL = boolean('full', 'read every block of every pin, instead of a random sample')
export const WHOLE = boolean('whole', 'deprecated: use full')
export const FOR = string('for', 'duration, such as 1h30m; the default is 2h')
export const TTL = string('ttl', 'time until the token expires, such as 2h; the default is 15m, and the maximum 168h')
export const USES = integer('uses', 'number of peers that can join with the token; the default is 1')
export const INVITE_ADDRESSES = list(
  'addresses',
  'multiaddresses at which the new peer reaches this one; by default, those that this peer announces',
)
export const LEVELS = string('set', 'levels to change, in the syntax of `--loglevel`: info,pintracker:debug')
export const DRY_RUN = boolean('dry-run', 'report what would be done, but change nothing')
export const RATE = integer(
  'rate',
  'maximum pins moved per second; the default is 32, or the rate of a running rebalance',
)
export const BYTES_PER_SECOND = integer('bytes-per-second', 'the limit for the whole cluster; required')
export const REMOVE = boolean('remove', 'unpin pins that are not in the backup; by default they are kept')
export const PURGE = boolean(
  'purge',
  'allow garbage collection of the content of removed pins immediately, skipping the grace period',
)
export const MAX_REMOVALS = integer(
  'max-removals',
  'fail with 409 and change nothing if more than this number of pins would be removed',
)
export const RESTORED_MIN = integer('replication-min', 'overrides the minimum replication factor of every restored pin')
export const RESTORED_MAX = integer('replication-max', 'overrides the maximum replication factor of every restored pin')
export const COMMAND = string('command', 'one-word label for the operation in the history')
export const HISTORY_CID = string('cid', 'only entries for this CID')
export const OPERATION = string('operation', 'only entries of this operation')
export const OPERATIONS_LIMIT = integer('limit', 'maximum number of operations, up to 10000; the default is 100')
/**
 * A route that accepts `consistent` reads the peer's local copy of the pinset. Its response headers say how stale that
 * copy may be.
 */
export const CONSISTENT = boolean(
  'consistent',
  'wait until this peer has applied every previously acknowledged write; raft only',
)
export const PIN_TYPE_FILTER = list('filter', 'pin types to list: pin, meta-pin, clusterdag-pin, shard-pin, all')
export const STATUS_FILTER = list(
  'filter',
  'statuses to list. `error` matches all error statuses, and `queued` matches all queued statuses',
)
export const CIDS = list('cids', 'list only these CIDs; the `filter` parameter is then ignored')

export const UNDER_REPLICATED = boolean('under-replicated', 'only pins with fewer confirmed replicas than required')
export const UNAVAILABLE = boolean('unavailable', 'only pins without any confirmed replica')
export const DEGRADED = boolean('degraded', 'only pins that have their minimum of replicas, but not their maximum')
export const MISPLACED = boolean('misplaced', 'only pins whose replicas could span more failure domains')
export const SCARCE = boolean('scarce', 'deprecated: use under-replicated')

export const SINCE = integer(
  'since',
  'resume after this log index; by default only new changes are sent. `Last-Event-ID` takes precedence. With crdt, an index is valid only on the peer that sent it',
)

/** Filter and pagination parameters for lists of pins. Metadata has the form `meta-KEY=value`. */
export const SELECTION: readonly Parameter[] = [
  integer('limit', 'maximum number of items'),
  string(
    'cursor',
    'CID of the last item on the previous page; when `limit` or `cursor` is set, pins are listed in a stable order',
  ),
  string('name', 'only pins with this name, and the versions of the named pin of this name'),
  string('search', 'only pins with this text in their name, CID or metadata (case-insensitive)'),
  string('holder', 'only pins that are allocated to this peer: its ID, name or ID prefix'),
  time('after', 'only pins created at or after this time'),
  time('before', 'only pins created at or before this time'),
]

export const SKIP = integer('skip', 'number of pins to skip before filters apply; skipping is cheap')
export const NEWEST = boolean(
  'newest',
  'sort newest first; for the next page, set `cursor` and `before` to the CID and time of the last pin',
)
export const EXPIRES_BEFORE = time('expires-before', 'only pins that expire at or before this time')

/** The options of a pin (docs/go/rest.md#pin-options). Metadata has the form `meta-KEY=value`. */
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

/** The parameters of `POST /add`, other than the pin options (docs/go/rest.md#parameters-of-an-add). */
export const ADD_OPTIONS: readonly Parameter[] = [
  string('format', 'unixfs (default) or car'),
  string('layout', 'balanced (default) or trickle'),
  string('chunker', 'chunking algorithm: size-N, rabin, rabin-N, rabin-MIN-AVG-MAX or buzhash'),
  string('hash', 'name of the multihash function'),
  integer('cid-version', 'CID version: 0 (default) or 1'),
  boolean('raw-leaves', 'store leaves as raw blocks; the default for CID version 1'),
  integer('max-file-links', 'maximum links per node of a file: 2 to 16384; the default is 174'),
  string(
    'hamt-size-estimation',
    'what counts towards the 256 KiB above which a directory becomes a HAMT: links (default) or block',
  ),
  boolean('local', 'store the blocks only on the contacted peer, from which the other allocated peers then fetch them'),
  boolean('wrap-with-directory', 'wrap the upload in a directory'),
  boolean('progress', 'also report the number of bytes read so far'),
  boolean('stream-channels', 'stream the response line by line while adding; the default is true'),
  boolean('no-pin', 'store the blocks without pinning them'),
  boolean(
    'keep-existing',
    'if the root has a pin that has not expired, keep the options of that pin, and end with a line that has `existed`; a direct pin becomes recursive',
  ),
  boolean('nocopy', 'reference the files instead of copying them; not supported'),
  boolean('shard', 'split the content into shards, each with its own pin and allocations'),
  integer(
    'size-hint',
    'approximate upload size in bytes, used to pick peers with enough space; default: Content-Length',
  ),
  boolean('recursive', 'accepted for client compatibility; has no effect'),
  boolean('hidden', 'accepted for client compatibility; has no effect'),
]

export const DOWNLOAD_OPTIONS: readonly Parameter[] = [
  { name: 'format', type: 'string', text: '`car` for the DAG, `raw` for its root block, or `tar` for its files.' },
  { name: 'dag-scope', type: 'string', text: 'The blocks in a CAR: `block`, `entity` or `all` (the default).' },
  { name: 'entity-bytes', type: 'string', text: 'Limits a CAR to a range of a file, such as `0:1023` or `-1024:*`.' },
  { name: 'car-dups', type: 'string', text: '`y` repeats a block in a CAR wherever it is linked. Default: `n`.' },
]

export const REMOVE_REQUESTS = boolean('force', "also remove the account's pin requests")
export const TOKENS_ACCOUNT = string('account', 'only tokens of this account')
export const NAMED_CID = string('cid', 'the CID of the new version')
export const NAMED_PATH = string('path', 'an IPFS path to resolve, in place of `cid`')
export const KEEP = integer(
  'keep',
  'an older version is released once this many newer ones are pinned; the default is that of the previous version, or 1',
)

/** Filter and pagination parameters for pin requests. Metadata has the form `meta-KEY=value`. */
export const REQUEST_QUERY: readonly Parameter[] = [
  list('cid', 'only requests for these CIDs'),
  string('name', 'only requests with this name'),
  string('match', 'how `name` is compared: exact (default), iexact, partial or ipartial'),
  list('status', 'statuses to list: queued, pinning, pinned, failed'),
  time('before', 'only requests created before this time'),
  time('after', 'only requests created after this time'),
  string('cursor', 'the `next` of the previous page'),
  integer('limit', 'maximum number of requests, up to 1000; the default is 100'),
  boolean('count', 'also count the matches after the cursor'),
]

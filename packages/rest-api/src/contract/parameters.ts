import type { Parameter } from './route.ts'

const parameter =
  (type: Parameter['type']) =>
  (name: string, text: string): Parameter => ({ name, type, text })
const string = parameter('string')
const integer = parameter('integer')
const boolean = parameter('boolean')
const list = parameter('list')

export const LOCAL = boolean('local', 'only this peer')
export const FORCE = boolean('force', 'even if too few peers are left; a removal then does not wait for replicas')
export const FULL = boolean('full', 'read every block of every pin, instead of a random sample')
export const WHOLE = boolean('whole', 'deprecated: use full')
export const FOR = string('for', 'how long, such as 1h30m; 2h if it is not said')
export const LEVELS = string('set', 'levels to change, as `--loglevel` takes them: info,pintracker:debug')
export const DRY_RUN = boolean('dry-run', 'only tell what would be done')
export const RATE = integer('rate', 'pins that get another peer in a second, at most; the default is 32')
export const REMOVE = boolean('remove', 'unpin what is not in the backup; otherwise it stays')
export const PURGE = boolean('purge', 'free the content of removed pins at once, without the grace period')
export const MAX_REMOVALS = integer('max-removals', 'change nothing, and answer 409, if the plan has more removals')
export const RESTORED_MIN = integer('replication-min', 'replaces the minimum replication factor of every restored pin')
export const RESTORED_MAX = integer('replication-max', 'replaces the maximum replication factor of every restored pin')
export const COMMAND = string('command', 'a word that labels the operation in the history')
export const HISTORY_CID = string('cid', 'only entries of this CID')
export const OPERATION = string('operation', 'only entries of this operation')
export const OPERATIONS_LIMIT = integer('limit', 'maximum number of operations, up to 10000; the default is 100')
/** Routes with this parameter answer from the pinset of one peer, and tell its age. */
export const CONSISTENT = boolean('consistent', 'wait until this peer has all that was acknowledged before')
export const PIN_TYPE_FILTER = list('filter', 'pin types: pin, meta-pin, clusterdag-pin, shard-pin, all')
export const STATUS_FILTER = list('filter', 'statuses to list, also error and queued')
export const CIDS = list('cids', 'only these CIDs; the filter is then ignored')

export const UNDER_REPLICATED = boolean('under-replicated', 'only pins with fewer confirmed replicas than required')
export const UNAVAILABLE = boolean('unavailable', 'only pins without any confirmed replica')
export const SCARCE = boolean('scarce', 'deprecated: use under-replicated')

export const SINCE = integer('since', 'go on behind this log index; without it from now on. `Last-Event-ID` wins')

/** Parameters that select pins of a list. Metadata has the form `meta-KEY=value`. */
export const SELECTION: readonly Parameter[] = [
  integer('limit', 'items at most'),
  string('cursor', 'CID of the last item of the page before; with limit and cursor pins come in a fixed order'),
  string('name', 'only pins of this name'),
  string('search', 'only pins with this text in their name, CID or metadata; its case does not matter'),
  string('holder', 'only pins that are allocated to this peer'),
  string('after', 'only pins made at this RFC 3339 time or later'),
  string('before', 'only pins made at this RFC 3339 time or earlier'),
]

export const SKIP = integer('skip', 'pins to leave out first, before any are selected; fast')
export const NEWEST = boolean(
  'newest',
  'newest first, in pages: the next one has CID and time of the last pin as `cursor` and `before`; reads all pins',
)
export const EXPIRES_BEFORE = string('expires-before', 'only pins that expire at this RFC 3339 time or earlier')

/** The options of a pin (docs/go/rest.md#pin-options). Metadata has the form `meta-KEY=value`. */
export const PIN_OPTIONS: readonly Parameter[] = [
  string('name', 'name of the pin'),
  string('mode', 'recursive (default) or direct'),
  integer('replication', 'sets replication-min and replication-max'),
  integer('replication-min', 'fewest peers that hold the pin; 0 the default of the cluster, -1 every peer'),
  integer('replication-max', 'most peers that hold the pin; 0 the default of the cluster, -1 every peer'),
  integer('shard-size', 'bytes of a shard, only for adding'),
  list('user-allocations', 'peers to prefer'),
  string('expire-at', 'RFC 3339 time at which the pin is removed'),
  string('expire-in', 'time after which the pin is removed (1h30m), at least 1s'),
  string('pin-update', 'CID of the pin whose options and allocations are copied'),
  list('origins', 'multiaddresses of IPFS peers that have the content; each contains /p2p/ID'),
]

/** The parameters of `POST /add` without the options of the pin (docs/go/rest.md#parameters-of-an-add). */
export const ADD_OPTIONS: readonly Parameter[] = [
  string('format', 'unixfs (default) or car'),
  string('layout', 'balanced (default) or trickle'),
  string('chunker', 'size-N, rabin, rabin-N, rabin-MIN-AVG-MAX, buzhash'),
  string('hash', 'name of the multihash function'),
  integer('cid-version', '0 or 1'),
  boolean('raw-leaves', 'leaves without a wrapping node; default for CID version 1'),
  boolean('local', 'send the blocks to this peer first'),
  boolean('wrap-with-directory', 'put everything into a folder'),
  boolean('progress', 'also report bytes while reading'),
  boolean('stream-channels', 'answer line by line while adding (default)'),
  boolean('no-pin', 'store the blocks, pin nothing'),
  boolean('nocopy', 'reference the files instead of copying them'),
  boolean('shard', 'spread the blocks over several pins'),
  integer('size-hint', 'approximate bytes of the upload, to choose peers with room; default: Content-Length'),
  boolean('recursive', 'accepted for the sake of clients'),
  boolean('hidden', 'accepted for the sake of clients'),
]

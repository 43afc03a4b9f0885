import { PEER_ROLES, PEER_STATES, STATUS_NAMES } from '@cluster/interface'
import * as z from 'zod'
import { cid, count, int64, listOf, mapOf, multiaddr, Pin, peerId, size, time, words } from './common-schemas.ts'
import { HISTORY_SCHEMAS } from './history-schemas.ts'

const ReplicaCount = z.strictObject({
  confirmed: count.meta({ description: 'members that answer and whose IPFS holds the pin' }),
  required: count.meta({ description: 'the minimum replication factor; for -1, the number of members' }),
})

const ReplicaHealth = z.strictObject({
  under_replicated: count.meta({
    description: 'pins with fewer confirmed replicas than required; includes unavailable',
  }),
  unavailable: count.meta({ description: 'pins without any confirmed replica' }),
})
const latestCounts = ReplicaHealth.optional().meta({ description: 'missing until the peer has counted once' })

const BlockedPins = z.strictObject({
  count,
  examples: z.array(z.strictObject({ cid, name: z.string(), why: z.string() })).meta({ description: 'the first few' }),
})
const stuck = BlockedPins.optional().meta({ description: 'pins that cannot move, for lack of space or of a source' })

const Verdict = z.strictObject({
  safe: z.boolean(),
  reasons: z.array(z.string()).meta({ description: 'one sentence for each obstacle' }),
  pins: BlockedPins,
})

const PinInfoShort = z.strictObject({
  peername: z.string(),
  ipfs_peer_id: peerId.optional(),
  ipfs_peer_addresses: z.array(multiaddr).optional(),
  status: words(STATUS_NAMES),
  timestamp: time,
  error: z.string(),
  attempt_count: count,
  priority_pin: z.boolean(),
})

const GlobalPinInfo = z.strictObject({
  cid,
  name: z.string(),
  allocations: listOf(peerId),
  origins: listOf(multiaddr),
  created: time,
  metadata: mapOf(z.string()).nullable(),
  peer_map: mapOf(PinInfoShort).nullable(),
  replicas: ReplicaCount.optional().meta({ description: 'not with `local`; in lists only for under-replicated pins' }),
  size,
})

const OperationExplanation = z.strictObject({
  kind: z.enum(['pin', 'unpin', 'remote']),
  status: words(STATUS_NAMES),
  attempts: count,
  since: time,
  queue: z.enum(['priority', 'normal', 'unpin']).nullable(),
  position: count.nullable().meta({ description: 'operations that go first' }),
  started_at: time.nullable(),
  blocks: count.nullable().meta({ description: 'of the attempt that runs, or of the last one' }),
  bytes: count.nullable(),
  block_rate: z.number().nullable().meta({ description: 'blocks a second since the start' }),
  last_progress_at: time.nullable(),
  stalled: z.boolean().meta({ description: 'no block came for a while' }),
  last_error: z.string(),
  last_error_code: z.string().nullable(),
  next_try_at: time.nullable(),
})

const TrackerExplanation = z.strictObject({
  cid,
  ledger: z.enum(['started', 'held']).nullable().meta({ description: 'whether the cluster pinned it in this IPFS' }),
  ipfs_unreachable: z.strictObject({ error: z.string(), since: time }).nullable(),
  ipfs_away: z
    .strictObject({ error: z.string(), since: time })
    .nullable()
    .meta({ description: 'deprecated: use ipfs_unreachable' }),
  paused: z.boolean().meta({ description: 'pins wait for a garbage collection' }),
  operation: OperationExplanation.nullable(),
})

const PeerExplanation = z.strictObject({
  peer: peerId,
  peername: z.string(),
  allocated: z.boolean(),
  allocation: z.string().meta({ description: 'why it is, or is not, allocated to this peer' }),
  status: words(STATUS_NAMES),
  error: z.string(),
  in_pinset: z.boolean().nullable().meta({
    description: 'whether that peer knows the pin; null, as the next two: it gave no answer, or is a Go peer',
  }),
  ipfs: z.string().nullable().meta({
    description: 'how IPFS of that peer pins it: recursive, direct or unpinned; or why it does not tell',
  }),
  tracker: TrackerExplanation.nullable(),
  cause: z.string().meta({ description: 'the one likely cause; empty when all is well' }),
  fix: z.string(),
})

const PinExplanation = z.strictObject({
  cid,
  pin: Pin.nullable().meta({ description: 'null: not in the pinset' }),
  peers: z.array(PeerExplanation),
})

const PinsetCheck = z.strictObject({
  peer: peerId,
  peername: z.string(),
  pins: count.meta({ description: 'pins that are allocated to this peer' }),
  pending: count.meta({ description: 'of these, how many are still being pinned' }),
  blocks: count.meta({ description: 'blocks that were read back from its disk' }),
  bytes: int64,
  faults: z
    .array(z.strictObject({ cid, name: z.string(), why: z.string() }))
    .meta({ description: 'what is wrong; the peer is at work on it' }),
  more: count.meta({ description: 'faults beyond those of `faults`, which has 1,000 at most' }),
  not_checked: z
    .strictObject({ count, examples: z.array(z.strictObject({ cid, name: z.string(), why: z.string() })) })
    .optional()
    .meta({ description: 'pins of which some blocks could not be checked, as with an unknown codec; missing if none' }),
  error: z.string().meta({ description: 'why it could not look at everything' }),
})

const ID = z.strictObject({
  id: peerId,
  addresses: listOf(multiaddr),
  cluster_peers: listOf(peerId),
  cluster_peers_addresses: listOf(multiaddr),
  version: z.string(),
  commit: z.string(),
  rpc_protocol_version: z.string(),
  error: z.string(),
  ipfs: z.strictObject({ id: peerId.optional(), addresses: listOf(multiaddr), error: z.string() }),
  peername: z.string(),
})

const metricFields = {
  name: z.string(),
  peer: peerId,
  value: z.string(),
  expire: int64,
  valid: z.boolean(),
  weight: int64,
  partitionable: z.boolean(),
  received_at: int64,
}

const Metric = z.strictObject(metricFields)
const Alert = z.strictObject({ ...metricFields, triggered_at: time })

const RepoGC = z.strictObject({
  peer: peerId,
  peername: z.string(),
  keys: listOf(z.strictObject({ key: cid.nullable(), error: z.string().optional() })),
  more: count
    .optional()
    .meta({ description: 'blocks that were removed beyond those of `keys`, which has 50,000 at most' }),
  error: z.string().optional(),
})

const Bandwidth = z.strictObject({ total_in: int64, total_out: int64, rate_in: z.number(), rate_out: z.number() })

const PeerStatus = z.strictObject({
  ready: z.boolean(),
  role: z.enum(PEER_ROLES),
  leader: peerId.nullable(),
  applied_index: count,
  commit_index: count,
  leader_contact_ms: z.number().nullable(),
  cluster: z.string().nullable(),
  differs_from: z
    .array(z.strictObject({ peer: peerId, index: count }))
    .optional()
    .meta({ description: 'peers that had other pins behind the same log entry: the cluster has two histories' }),
  diverged: z
    .strictObject({ index: count, majority: z.array(peerId), file: z.string().optional() })
    .optional()
    .meta({
      description: 'this peer is out of service: its pinset differs from that of the majority. `file` has its pins',
    }),
  replicas: latestCounts,
  scarce_pins: count.optional().meta({ deprecated: true, description: 'replicas.under_replicated; missing if 0' }),
})

const PeerOverview = z.strictObject({
  peer: peerId,
  peername: z.string(),
  version: z.string(),
  error: z.string().meta({ description: 'why it does not answer' }),
  status: PeerStatus.nullable().meta({ description: 'null, as the next ones: it does not answer, or is a Go peer' }),
  ipfs_error: z.string().meta({ description: 'why its IPFS does not answer' }),
  work: z
    .strictObject({
      queued: count,
      pinning: count,
      failed: count,
      unpinning: count,
      oldest: time.nullable().meta({ description: 'when the pin was made that waits longest' }),
    })
    .nullable()
    .meta({ description: 'copies that it has to make or to drop' }),
  used_bytes: int64.nullable().meta({ description: 'by its IPFS, as last measured' }),
  free_bytes: int64.nullable(),
  dashboards: z.array(z.string()).meta({ description: 'where its web page is; some may count on its machine only' }),
  state: z.enum(PEER_STATES).optional(),
})
const ConfigChange = z.strictObject({ key: z.string(), what: z.string() })

/**
 * The JSON schemas for the OpenAPI document, by the names of their codecs. They are not used to read or write: the
 * codecs do that. Tests check that both agree.
 */
export const SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  Pin,
  Change: z.strictObject({
    index: count.meta({ description: 'of the log entry' }),
    type: z.enum(['pin', 'unpin', 'replaced']).meta({ description: 'replaced: look at the whole pinset' }),
    cid: cid.optional(),
    pin: Pin.optional(),
  }),
  BackupLine: z.union([
    Pin,
    z.strictObject({
      backup: z.strictObject({
        format: count,
        cluster: z.string().nullable().meta({ description: 'its identity' }),
        index: count.meta({ description: 'of the last log entry that it has' }),
        pins: count,
        time: z.string().meta({ format: 'date-time' }),
        sha256: z.string().meta({ description: 'of all lines before this one, which is the last' }),
      }),
    }),
  ]),
  ...HISTORY_SCHEMAS,
  ConfigValues: z.array(
    z.strictObject({
      key: z.string().meta({ description: 'of service.json, with dots' }),
      value: z.string().meta({ description: 'as JSON, since it may be of any kind' }),
      origin: z.string().meta({ description: 'a file, a variable or a flag, or `default`' }),
    }),
  ),
  ConfigReload: z.strictObject({ changed: z.array(ConfigChange), restart: z.array(ConfigChange) }),
  GlobalPinInfo,
  PinInfoShort,
  PinExplanation,
  PeerExplanation,
  TrackerExplanation,
  OperationExplanation,
  PinsetCheck,
  ID,
  Metrics: z.array(Metric),
  Metric,
  Alerts: z.array(Alert),
  Alert,
  MetricNames: z.array(z.string()),
  LogLines: z.array(z.string()),
  Version: z.strictObject({ version: z.string() }),
  Token: z.strictObject({ token: z.string() }),
  AddedOutput: z.strictObject({
    name: z.string(),
    cid: cid.nullable(),
    bytes: int64.optional(),
    size: int64.optional(),
    allocations: z.array(peerId).optional(),
  }),
  RepoGC,
  GlobalRepoGC: z.strictObject({ peer_map: mapOf(RepoGC) }),
  ConnectGraph: z.strictObject({
    cluster_id: peerId,
    id_to_peername: mapOf(z.string()),
    ipfs_links: mapOf(listOf(peerId)),
    cluster_links: mapOf(listOf(peerId)),
    cluster_trust_links: mapOf(z.boolean()),
    cluster_to_ipfs: mapOf(peerId),
  }),
  Bandwidth,
  BandwidthByProtocol: mapOf(Bandwidth).nullable(),
  PeerStatus,
  ReplicaCount,
  ReplicaHealth,
  BlockedPins,
  Verdict,
  PeerCheck: z.strictObject({
    peer: peerId,
    stop: Verdict.meta({ description: 'the cluster keeps its quorum, and every pin a replica, without the peer' }),
    wipe: Verdict.meta({ description: 'the other peers also hold the minimum number of replicas of all its pins' }),
  }),
  Overview: z.strictObject({
    pins: count.meta({ description: 'in the pinset' }),
    replicas: latestCounts,
    scarce_pins: count.meta({ deprecated: true, description: 'replicas.under_replicated' }),
    peers: z.array(PeerOverview),
  }),
  PeerOverview,
  MetricHistories: z.array(
    z.strictObject({
      peer: peerId,
      points: z
        .array(z.array(z.number()))
        .meta({ description: 'pairs of a time, in milliseconds since 1970, and a value; oldest first' }),
    }),
  ),
  PeerRemoval: z.strictObject({
    removed: z.boolean(),
    moved: count.meta({ description: 'pins that were given to other peers' }),
    pending: count.meta({ description: 'pins that the peer must still keep' }),
    short: count.meta({ description: 'pins with fewer copies than their minimum, for which no other peer is left' }),
    why: z.string(),
    stuck,
    waiting_for: z.string().optional().meta({ description: 'what else the removal waits for, such as a quorum' }),
    was_member: z.boolean().optional().meta({ description: 'false if there was nothing to remove; missing otherwise' }),
    last_replicas: BlockedPins.optional().meta({
      description: 'for a forced removal or an unreachable peer: pins that no other peer holds',
    }),
  }),
  LogLevels: z.strictObject({ levels: z.string() }),
  PeerDrain: z.strictObject({
    moved: count.meta({ description: 'pins that were given to other peers' }),
    pending: count.meta({ description: 'pins that the peer must still keep; in a dry run, those that would move' }),
    short: count.meta({ description: 'pins that no other peer can take' }),
    why: z.string(),
    everywhere: count.meta({ description: 'pins that all peers hold, this one included' }),
    stuck,
  }),
  PeerAdminState: z.strictObject({
    peer: peerId,
    drained: z.boolean().meta({ description: 'it gets no new pins' }),
    maintenance_until: z.string().nullable().meta({ description: 'until then it may be away' }),
    leaving: z.boolean().optional().meta({ description: 'it is removed as soon as others hold its pins' }),
  }),
  Rebalance: z.strictObject({
    moved: count.meta({ description: 'pins that have got another peer' }),
    left: count.meta({ description: 'pins that still have to' }),
    peers: z.array(
      z.strictObject({
        peer: peerId,
        pins: count.meta({ description: 'without those that are on all peers' }),
        planned: count.meta({ description: 'how many it has when all is done' }),
      }),
    ),
    stuck,
  }),
  OpenApi: z.looseObject({ openapi: z.string() }),
  ContentEntry: z.strictObject({
    name: z.string(),
    cid,
    size: int64.meta({ description: 'of a folder: everything below, with what that takes in IPFS' }),
    folder: z.boolean(),
  }),
  Error: z.strictObject({ code: count, message: z.string() }),
  StreamError: z.strictObject({
    stream_error: z.strictObject({ code: count, message: z.string(), error: z.string().nullable() }),
  }),
}

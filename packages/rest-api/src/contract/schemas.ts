import { PEER_ROLES, PEER_STATES, STATUS_NAMES, SYNC_STATES } from '@cluster/interface'
import * as z from 'zod'
import { ACCOUNT_SCHEMAS } from './account-schemas.ts'
import { cid, count, enumOf, int64, listOf, mapOf, multiaddr, Pin, peerId, size, time } from './common-schemas.ts'
import { HISTORY_SCHEMAS } from './history-schemas.ts'
import { INVITATION_STATES } from './invitation-json.ts'

const ReplicaCount = z.strictObject({
  confirmed: count.meta({ description: 'reachable members whose IPFS node holds the pin' }),
  required: count.meta({
    description: 'the minimum replication factor, or the number of members if that factor is -1',
  }),
})

const ReplicaHealth = z.strictObject({
  under_replicated: count.meta({
    description: 'pins with fewer confirmed replicas than required; includes the pins counted in `unavailable`',
  }),
  unavailable: count.meta({ description: 'pins without any confirmed replica' }),
  degraded: count.optional().meta({ description: 'pins that have their minimum of replicas, but not their maximum' }),
  misplaced: count.optional().meta({ description: 'pins whose replicas could span more failure domains' }),
})
const latestCounts = ReplicaHealth.optional().meta({
  description: 'the latest replica counts; absent until the peer has counted replicas for the first time',
})

const BlockedPins = z.strictObject({
  count,
  examples: z
    .array(z.strictObject({ cid, name: z.string(), why: z.string() }))
    .meta({ description: 'a few of the affected pins, each with the reason why it is affected' }),
})
const stuck = BlockedPins.optional().meta({
  description:
    'reallocated pins that cannot be fetched, because the new peers lack space or no node provides the content',
})
const keptForUndo = BlockedPins.optional().meta({
  description: 'unpinned content that no other peer keeps for undo, and that does not move',
})

const PROGRESS = {
  bytes_left: count.meta({ description: 'bytes left to copy; pins of unknown size count with the average size' }),
  bytes_per_second: count.optional().meta({ description: 'the recent rate; absent until a pin has been copied' }),
  seconds_left: count.optional().meta({ description: 'absent while paused, and without a rate or a limit' }),
  paused: z.boolean().meta({ description: 'no further copies start until `DELETE /moves/pause`' }),
}
const progress = z.strictObject(PROGRESS).optional().meta({ description: 'absent if nothing is left to copy' })
const MoveCount = z.strictObject({ pins: count, bytes: count })

const Verdict = z.strictObject({
  safe: z.boolean(),
  reasons: z.array(z.string()).meta({ description: 'why the action is unsafe, with one sentence per reason' }),
  pins: BlockedPins,
})

const PinInfoShort = z.strictObject({
  peername: z.string(),
  ipfs_peer_id: peerId.optional(),
  ipfs_peer_addresses: z.array(multiaddr).optional(),
  status: enumOf(STATUS_NAMES),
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
  replicas: ReplicaCount.optional().meta({
    description:
      'replica count of the pin. Absent if the request sets `local`. In lists, only under-replicated pins have this field',
  }),
  size,
})

const OperationExplanation = z.strictObject({
  kind: z.enum(['pin', 'unpin', 'remote']),
  status: enumOf(STATUS_NAMES),
  attempts: count,
  since: time,
  queue: z.enum(['priority', 'normal', 'unpin']).nullable(),
  position: count.nullable().meta({ description: 'number of operations ahead in the queue' }),
  started_at: time.nullable(),
  blocks: count.nullable().meta({ description: 'blocks fetched by the current or last attempt' }),
  bytes: count.nullable(),
  block_rate: z.number().nullable().meta({ description: 'blocks per second since the attempt started' }),
  last_progress_at: time.nullable(),
  stalled: z.boolean().meta({ description: 'no block has arrived recently' }),
  last_error: z.string(),
  last_error_code: z.string().nullable(),
  next_try_at: time.nullable(),
})

const TrackerExplanation = z.strictObject({
  cid,
  ledger: z
    .enum(['started', 'held'])
    .nullable()
    .meta({ description: 'whether the cluster created the pin in this IPFS node' }),
  ipfs_unreachable: z.strictObject({ error: z.string(), since: time }).nullable(),
  ipfs_away: z
    .strictObject({ error: z.string(), since: time })
    .nullable()
    .meta({ description: 'deprecated: use ipfs_unreachable' }),
  paused: z.boolean().meta({ description: 'pinning is paused for garbage collection' }),
  operation: OperationExplanation.nullable(),
})

const PeerExplanation = z.strictObject({
  peer: peerId,
  peername: z.string(),
  allocated: z.boolean(),
  allocation: z.string().meta({ description: 'why the pin is or is not allocated to this peer' }),
  status: enumOf(STATUS_NAMES),
  error: z.string(),
  in_pinset: z.boolean().nullable().meta({
    description:
      'whether the peer has the pin in its pinset. This field, `ipfs` and `tracker` are null if the peer is unreachable or is a Go peer',
  }),
  ipfs: z.string().nullable().meta({
    description: 'pin state in the IPFS node (recursive, direct or unpinned), or the error that the IPFS node returned',
  }),
  tracker: TrackerExplanation.nullable(),
  cause: z.string().meta({ description: 'the most likely cause of the pin status; empty if there is no problem' }),
  fix: z.string(),
})

const PinExplanation = z.strictObject({
  cid,
  pin: Pin.nullable().meta({ description: 'null if the CID is not in the pinset' }),
  peers: z.array(PeerExplanation),
})

const PinsetCheck = z.strictObject({
  peer: peerId,
  peername: z.string(),
  pins: count.meta({ description: 'number of pins allocated to this peer' }),
  pending: count.meta({ description: 'how many of the allocated pins are still being pinned' }),
  blocks: count.meta({ description: 'number of blocks read back from disk' }),
  bytes: int64,
  faults: z
    .array(z.strictObject({ cid, name: z.string(), why: z.string() }))
    .meta({ description: 'problems found; the peer is repairing them' }),
  more: count.meta({ description: 'number of faults omitted from `faults`, which is capped at 1,000' }),
  not_checked: z
    .strictObject({ count, examples: z.array(z.strictObject({ cid, name: z.string(), why: z.string() })) })
    .optional()
    .meta({
      description: 'pins with blocks that could not be checked, such as those of an unknown codec; absent if none',
    }),
  error: z.string().meta({ description: 'why the check is incomplete' }),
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
    .meta({ description: 'number of removed blocks omitted from `keys`, which is capped at 50,000' }),
  forced: z.literal(true).optional().meta({ description: 'the peer has applied `force`' }),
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
  quorum: z
    .strictObject({
      voters: z.array(peerId),
      down: z.array(peerId),
      failure_tolerance: count,
      max_voters: count.optional(),
    })
    .optional()
    .meta({
      description: 'the voters, those of them that are unreachable, and how many more may fail before writes stop',
    }),
  sync: z
    .strictObject({
      state: z.enum(SYNC_STATES),
      heads: count,
      height: count,
      missing_nodes: count,
      first_sync: z.boolean().optional().meta({ description: 'the peer has never been synced' }),
      absent_peers: z
        .array(peerId)
        .optional()
        .meta({ description: 'the trusted peers that are offline and not retired' }),
      in_minority: z
        .boolean()
        .optional()
        .meta({ description: 'most trusted peers are absent, so repairs and expiry wait' }),
      distrusted: z.boolean().optional().meta({
        description:
          'the other peers ignore the writes of this one; its responses to writes then have the header `X-Cluster-Untrusted: true`',
      }),
    })
    .optional()
    .meta({
      description:
        'crdt only: whether the peer has merged all writes that it has heard of. `waiting`: it has heard from no trusted peer yet',
    }),
  differs_from: z
    .array(z.strictObject({ peer: peerId, index: count }))
    .optional()
    .meta({ description: 'peers with a different pinset at the same log index, which indicates a split brain' }),
  diverged: z
    .strictObject({ index: count, majority: z.array(peerId), file: z.string().optional() })
    .optional()
    .meta({
      description:
        'this peer is out of service: its pinset has diverged from the majority. Its pins are saved in `file`',
    }),
  replicas: latestCounts,
  scarce_pins: count.optional().meta({ deprecated: true, description: 'use replicas.under_replicated; absent if 0' }),
})

const PeerOverview = z.strictObject({
  peer: peerId,
  peername: z.string(),
  version: z.string(),
  error: z.string().meta({ description: 'why the peer is unreachable' }),
  status: PeerStatus.nullable().meta({
    description:
      'status of the peer. This field, `work` and the byte counts are null if the peer is unreachable or is a Go peer',
  }),
  ipfs_error: z.string().meta({ description: 'why the IPFS node of the peer is unreachable' }),
  work: z
    .strictObject({
      queued: count,
      pinning: count,
      failed: count,
      unpinning: count,
      oldest: time.nullable().meta({ description: 'creation time of the longest-waiting pin' }),
    })
    .nullable()
    .meta({ description: 'pending pin and unpin operations of the peer' }),
  used_bytes: int64.nullable().meta({ description: 'space used by the IPFS node, as last measured' }),
  free_bytes: int64.nullable(),
  dashboards: z
    .array(z.string())
    .meta({ description: 'dashboard URLs of the peer; some may only work on its own machine' }),
  state: z.enum(PEER_STATES).optional(),
  scrub: z
    .strictObject({
      interval_ms: z.number().meta({ description: '`scrub_interval`; 0 if the peer scrubs only after losing a block' }),
      completed_at: time.nullable().meta({ description: 'end of the last complete scrub' }),
      unverifiable_pins: count.meta({ description: 'pins with an unsupported codec or hash function' }),
      progress: z
        .number()
        .nullable()
        .meta({ description: 'fraction of the pinset that the current scrub has covered' }),
      corrupt_blocks: count.meta({ description: 'blocks that were found missing or corrupt' }),
      repaired_blocks: count,
    })
    .optional(),
  alerts: z
    .array(z.strictObject({ name: z.string(), peer: z.string(), value: z.string() }))
    .optional()
    .meta({ description: 'current alerts of the peer, except those about expired metrics' }),
})
const Invitation = z.strictObject({
  id: z.string(),
  peer: peerId.meta({ description: 'the peer that created the invitation' }),
  state: z.enum(INVITATION_STATES),
  expires_at: time,
  uses: count.meta({ description: 'number of peers that can use the token' }),
  used_by: z.array(peerId),
})

const ConfigChange = z.strictObject({ key: z.string(), what: z.string() })

/**
 * The JSON schemas of the OpenAPI document, keyed by codec name. They only document the API: the codecs do the encoding
 * and decoding. Tests check that the two agree.
 */
export const SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  Pin,
  Change: z.strictObject({
    index: count.meta({ description: 'log index of the change' }),
    type: z.enum(['pin', 'unpin', 'replaced']).meta({
      description: '`replaced` means that some changes are no longer available: the client must re-read the pinset',
    }),
    cid: cid.optional(),
    pin: Pin.optional(),
  }),
  BackupLine: z.union([
    Pin,
    z.strictObject({
      backup: z.strictObject({
        format: count,
        cluster: z.string().nullable().meta({ description: 'cluster id' }),
        index: count.meta({ description: 'index of the last log entry in the backup' }),
        pins: count,
        time: z.string().meta({ format: 'date-time' }),
        sha256: z.string().meta({ description: 'checksum of all lines before this final one' }),
      }),
    }),
  ]),
  ...HISTORY_SCHEMAS,
  ...ACCOUNT_SCHEMAS,
  ConfigValues: z.array(
    z.strictObject({
      key: z.string().meta({ description: 'dotted path in service.json' }),
      value: z.string().meta({ description: 'the value, JSON-encoded because it may have any type' }),
      origin: z
        .string()
        .meta({ description: 'source of the value: a file, an environment variable, a flag or `default`' }),
    }),
  ),
  Invitation,
  NewInvitation: Invitation.extend({
    addresses: z.array(multiaddr),
    token: z.string().meta({ description: 'the argument of `ipfs-cluster-service init --join`' }),
  }),
  InvitationList: z.strictObject({
    invitations: z.array(Invitation),
    unreachable: z.array(peerId).meta({ description: 'members whose invitations are missing' }),
  }),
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
  PeerNames: z.array(
    z.strictObject({
      id: peerId,
      peername: z.string().nullable().describe('null if the contacted peer has never received a ping from this one'),
      removed: z.boolean().describe('removed from the cluster within the last 24 hours'),
    }),
  ),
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
    existed: z.literal(true).optional(),
  }),
  RepoGC,
  GCProgress: z.strictObject({
    peer: peerId,
    peername: z.string(),
    done: z.boolean(),
    removed: count.meta({ description: 'number of blocks removed on this peer; 0 until it is done' }),
    error: z.string(),
    left: count.meta({ description: 'number of peers that are not done' }),
  }),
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
    stop: Verdict.meta({
      description:
        'whether the peer is safe to stop: without the peer, the cluster keeps its quorum and every pin has a replica',
    }),
    wipe: Verdict.meta({
      description:
        'whether the disk of the peer is safe to wipe: the peer is safe to stop, and other peers hold the minimum number of replicas of each of its pins',
    }),
    reading: count.optional().meta({ description: 'pins whose replicas on other peers have yet to be read' }),
  }),
  Overview: z.strictObject({
    pins: count.meta({ description: 'number of pins in the pinset' }),
    replicas: latestCounts,
    scarce_pins: count.meta({ deprecated: true, description: 'use replicas.under_replicated' }),
    usable_bytes: int64.optional().meta({
      description: 'new content that fits at the default replication factors; absent if the free space is unknown',
    }),
    peers: z.array(PeerOverview),
  }),
  PeerOverview,
  MetricHistories: z.array(
    z.strictObject({
      peer: peerId,
      points: z
        .array(z.array(z.number()))
        .meta({ description: '[Unix time in milliseconds, value] pairs, oldest first' }),
    }),
  ),
  PeerRemoval: z.strictObject({
    removed: z.boolean(),
    moved: count.meta({ description: 'pins reallocated to other peers' }),
    pending: count.meta({ description: 'pins that were reallocated, but are not pinned on the new peers yet' }),
    short: count.meta({
      description: 'pins left below their minimum replication factor because no other peer is available',
    }),
    why: z.string(),
    stuck,
    progress,
    reading: count.optional().meta({ description: 'pins whose replicas on other peers have yet to be read' }),
    waiting_for: z.string().optional().meta({ description: 'what else the removal waits for, such as a quorum' }),
    kept_for_undo: keptForUndo,
    was_member: z.boolean().optional().meta({ description: 'false if the peer was not a member; absent otherwise' }),
    last_replicas: BlockedPins.optional().meta({
      description:
        'pins that only the removed peer holds. Present only if the removal is forced or that peer is unreachable',
    }),
  }),
  LogLevels: z.strictObject({ levels: z.string() }),
  PeerDrain: z.strictObject({
    reading: count.optional().meta({ description: 'pins whose replicas on other peers have yet to be read' }),
    moved: count.meta({ description: 'pins reallocated to other peers' }),
    pending: count.meta({
      description:
        'pins that were reallocated, but are not pinned on the new peers yet; in a dry run, the pins that would move',
    }),
    short: count.meta({ description: 'pins that stay on the drained peer because no other peer can take them' }),
    why: z.string(),
    everywhere: count.meta({ description: 'pins that do not move because they are replicated on all peers' }),
    kept_for_undo: keptForUndo,
    stuck,
    progress,
  }),
  PeerAdminState: z.strictObject({
    peer: peerId,
    drained: z.boolean().meta({ description: 'the peer gets no new pins' }),
    maintenance_until: z
      .string()
      .nullable()
      .meta({ description: 'end of the maintenance window, during which the peer may be offline' }),
    leaving: z.boolean().optional().meta({ description: 'the peer will be removed once other peers hold its pins' }),
  }),
  Rebalance: z.strictObject({
    moved: count.meta({ description: 'pins moved so far' }),
    reverted: count
      .optional()
      .meta({ description: 'pins that stay where they were, because the new peer could not store them' }),
    left: count.meta({ description: 'pins still to be moved' }),
    peers: z.array(
      z.strictObject({
        peer: peerId,
        pins: count.meta({ description: 'pins allocated to the peer, excluding those replicated on all peers' }),
        planned: count.meta({ description: 'pins allocated to the peer after the rebalance' }),
        bytes: count.optional().meta({ description: 'the size of `pins`' }),
        planned_bytes: count.optional().meta({ description: 'the size of `planned`' }),
      }),
    ),
    stuck,
    progress,
  }),
  Moves: z.strictObject({
    copying: MoveCount.meta({ description: 'pins that one peer has and another is fetching, including new pins' }),
    waiting: MoveCount.meta({ description: 'pins that are to get another peer, but are not reallocated yet' }),
    ...PROGRESS,
    limit: count.optional().meta({ description: 'in bytes per second; absent if there is no limit' }),
    ignored_by: z.array(peerId).meta({
      description: 'peers that move pins, but run an earlier release, which ignores the pause and the limit',
    }),
  }),
  OpenApi: z.looseObject({ openapi: z.string() }),
  ContentEntry: z.strictObject({
    name: z.string(),
    cid,
    size: int64.meta({ description: 'size in bytes; for a directory, the size of all its content plus IPFS overhead' }),
    folder: z.boolean(),
  }),
  Error: z.strictObject({ code: count, message: z.string() }),
  StreamError: z.strictObject({
    stream_error: z.strictObject({ code: count, message: z.string(), error: z.string().nullable() }),
  }),
}

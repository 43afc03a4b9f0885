/** Health checks, metrics and the overview of the cluster. */

import type { Condition, PeerHealthFacts } from '../../overview.ts'
import {
  type ClusterOverview,
  type MetricHistory,
  type PeerOverview,
  type PeerWork,
  ROUTING_KINDS,
  ROUTING_STATES,
  type RoutingStatus,
  type ScrubStatus,
  type WriteCapacity,
} from '../../overview.ts'
import { type Alert, type Metric, PEER_ROLES } from '../../peer.ts'
import {
  type PeerStatus,
  type PinsetDifference,
  type PinsetDivergence,
  type QuorumStatus,
  SYNC_STATES,
  type SyncStatus,
} from '../../peer-status.ts'
import { PEER_STATES } from '../../replicas.ts'
import { nothing, one, operation, route } from '../operation.ts'
import { replicaHealth } from '../replica-json.ts'
import * as s from '../schema.ts'

const latestCounts = s.optional(
  replicaHealth,
  'the latest replica counts; absent until the peer has counted replicas for the first time',
)

const quorum = s.object<QuorumStatus>({
  voters: s.list(s.peerId),
  down: s.list(s.peerId),
  failureTolerance: s.count,
  maxVoters: s.optional(s.count),
  neededRelays: s.optional(s.list(s.peerId)),
})

const syncProgress = {
  state: s.withDefault(s.oneOf(SYNC_STATES), 'syncing'),
  heads: s.count,
  height: s.count,
  missingNodes: s.count,
}
const sync = s.object<SyncStatus>({
  ...syncProgress,
  isFirstSync: s.optional(s.boolean, 'the peer has never been synced'),
  absentPeers: s.optional(s.list(s.peerId), 'the trusted peers that are offline and not retired'),
  isInMinority: s.optional(s.boolean, 'most trusted peers are absent, so repairs and expiry wait'),
  isDistrusted: s.optional(
    s.boolean,
    'the other peers ignore the writes of this one; its responses to writes then have the header `X-Cluster-Untrusted: true`',
  ),
})

const statusFields = (): s.Fields<PeerStatus> => ({
  ready: s.boolean,
  role: s.withDefault(s.oneOf(PEER_ROLES), 'outsider'),
  leader: s.nullable(s.nonEmpty(s.peerId)),
  appliedIndex: s.count,
  commitIndex: s.count,
  leaderContactMs: s.nullable(s.float),
  cluster: s.nullable(s.nonEmpty(s.string)),
  differsFrom: s.optional(
    s.list(s.object<PinsetDifference>({ peer: s.peerId, index: s.count })),
    'peers with a different pinset at the same log index, which indicates a split brain',
  ),
  quorum: s.optional(
    quorum,
    'the voters, those of them that are unreachable, and how many more may fail before writes stop',
  ),
  undialed: s.optional(
    s.list(s.peerId),
    "up to 256 connected members that have dialed this peer, or that it reaches with a relay's help",
  ),
  sync: s.optional(
    sync,
    'crdt only: whether the peer has merged all writes that it has heard of. `waiting`: it has heard from no trusted peer yet',
  ),
  diverged: s.optional(
    s.object<PinsetDivergence>({ index: s.count, majority: s.list(s.peerId), file: s.optional(s.string) }),
    'this peer is out of service: its pinset has diverged from the majority. Its pins are saved in `file`',
  ),
  replicas: latestCounts,
})
const peerStatus = s.named('PeerStatus', () => s.object(statusFields()))

/** The status is 503 until the peer is ready, so that load balancers need not read the body. */
const READY = { ...one(peerStatus), status: ({ ready }: PeerStatus) => (ready ? 200 : 503) } as const

const work = s.object<PeerWork>({
  queued: s.count,
  pinning: s.count,
  failed: s.count,
  unpinning: s.count,
  oldest: s.nullable(s.time, 'creation time of the longest-waiting pin'),
})

const scrub = s.object<ScrubStatus>({
  intervalMs: s.doc(s.float, '`scrub_interval`; 0 if the peer scrubs only after losing a block'),
  completedAt: s.nullable(s.time, 'end of the last complete scrub'),
  unverifiablePins: s.doc(s.count, 'pins with an unsupported codec or hash function'),
  progress: s.nullable(s.float, 'fraction of the pinset that the current scrub has covered'),
  corruptBlocks: s.doc(s.count, 'blocks that were found missing or corrupt'),
  repairedBlocks: s.count,
})

const routingStatus = s.object<RoutingStatus>({
  kind: s.withDefault(s.oneOf(ROUTING_KINDS), 'router'),
  name: s.doc(s.string, 'the URL or multiaddress as configured, or the name of the DHT'),
  state: s.doc(
    s.withDefault(s.oneOf(ROUTING_STATES), 'asked'),
    'the latest outcome since the peer started; `asked` if there is none yet, and `unconfirmed` for a router that has sent nothing but 404',
  ),
  atMs: s.optional(s.float, 'its time, in Unix milliseconds'),
  error: s.optional(s.string),
})

const peerAlert = s.object({ name: s.string, peer: s.string, value: s.string })

const overviewFields = (): s.Fields<PeerOverview> => ({
  peer: s.peerId,
  peername: s.string,
  version: s.string,
  error: s.doc(s.string, 'why the peer is unreachable'),
  status: s.nullable(
    peerStatus,
    'status of the peer. This field, `work` and the byte counts are null if the peer is unreachable or is a Go peer',
  ),
  ipfsError: s.doc(s.string, 'why the IPFS node of the peer is unreachable'),
  work: s.nullable(work, 'pending pins and unpins of the peer'),
  usedBytes: s.nullable(s.bigint, 'space used by the IPFS node, as last measured'),
  freeBytes: s.nullable(s.bigint),
  dashboards: s.doc(s.strings(s.webUrl), 'dashboard URLs of the peer; some may only work on its own machine'),
  state: s.optional(s.oneOf(PEER_STATES)),
  scrub: s.optional(scrub),
  refusesStrangers: s.optional(s.boolean, 'true if the IPFS node of the peer serves no strangers'),
  routing: s.optional(
    s.list(routingStatus),
    'the routers, bootstrap peers and DHTs of an embedded node that searches; only for the contacted peer',
  ),
  alerts: s.optional(s.list(peerAlert), 'current alerts of the peer, except those about expired metrics'),
})
const peerOverview = s.named('PeerOverview', () => s.object(overviewFields()))

/** What a peer reports about itself. It leaves out what only its own `doctor` needs. */
const reportedOverview = s.named('ReportedOverview', () => {
  const { undialed: _undialed, ...status } = statusFields()
  const { routing: _routing, state: _state, ...overview } = overviewFields()
  const failure = s.object({ name: s.string, path: s.string, error: s.string })
  const timeMs = s.withDefault(s.timeMs, 0)
  return s.object<Omit<PeerHealthFacts, 'routing' | 'state'>>({
    ...overview,
    status: s.nullable(s.object<Omit<PeerStatus, 'undialed'>>({ ...status, sync: s.optional(s.object(syncProgress)) })),
    backup: s.optional(
      s.object<NonNullable<PeerHealthFacts['backup']>>({
        intervalMs: s.float,
        lastSuccessMs: s.optional(timeMs),
        error: s.optional(s.string),
      }),
    ),
    restoreAdvice: s.optional(s.string),
    certificates: s.optional(s.list(s.object({ api: s.string, expiresMs: timeMs }))),
    disabledWebhooks: s.optional(s.strings()),
    failingWorkers: s.optional(
      s.list(s.object({ name: s.string, runs: s.float, sinceMs: timeMs, lastError: s.string })),
    ),
    settings: s.optional(s.dictionary(s.string)),
    following: s.optional(s.object({ isInUse: s.boolean, failures: s.list(failure) })),
    stateShortage: s.optional(s.string),
    isLagging: s.optional(s.boolean),
  })
})

const condition = s.object<Condition>({
  name: s.doc(s.string, 'a section of the runbook'),
  severity: s.withDefault(s.oneOf(['critical', 'warning', 'info'] as const), 'warning'),
  summary: s.string,
  fix: s.string,
  peer: s.optional(s.string, 'absent if the condition concerns the whole cluster'),
  instance: s.optional(s.string),
})

const writeCapacity = s.named('WriteCapacity', () =>
  s.object<WriteCapacity>({
    replicationFactorMin: s.doc(s.count, 'the default of the contacted peer, as is the maximum'),
    replicationFactorMax: s.count,
    requiredReplicas: s.doc(s.count, 'the minimum factor; for -1 two, unless there is only one peer'),
    eligiblePeers: s.doc(
      s.count,
      'peers that are up and could take a replica; those that share an IPFS node count once',
    ),
    writers: s.optional(s.count, 'crdt only: trusted peers that are up and accept writes'),
  }),
)

const clusterOverview = s.named('Overview', () =>
  s.object<ClusterOverview>({
    pins: s.doc(s.count, 'number of pins in the pinset'),
    replicas: latestCounts,
    usableBytes: s.optional(
      s.bigint,
      'new content that fits at the default replication factors; absent if the free space is unknown',
    ),
    largestPinBytes: s.optional(s.bigint, 'how much of `usable_bytes` fits in one pin'),
    writes: s.optional(writeCapacity, 'what an upload needs, and how many peers could take it'),
    peers: s.list(peerOverview),
    conditions: s.optional(s.list(condition), 'what is wrong with the cluster now'),
  }),
)

const metricFields: s.Fields<Metric> = {
  name: s.string,
  peer: s.peerId,
  value: s.string,
  expire: s.bigint,
  valid: s.boolean,
  weight: s.bigint,
  partitionable: s.boolean,
  receivedAt: s.bigint,
}
const metrics = s.named('Metrics', () => s.list(s.named('Metric', () => s.object<Metric>(metricFields))))
const metricNames = s.named('MetricNames', () => s.strings())
const alert = s.named('Alert', () => s.object<Alert>({ ...metricFields, triggeredAt: s.withDefault(s.time, 0n) }))
const alerts = s.named('Alerts', () => s.list(alert))

type Point = MetricHistory['points'][number]
const point = s.convert(
  s.list(s.float),
  (pair: Point) => pair,
  ([time = 0, value = 0]): Point => [time, value],
)
const metricHistory = s.object<MetricHistory>({
  peer: s.peerId,
  points: s.doc(s.list(point), '[Unix time in milliseconds, value] pairs, oldest first'),
})
const metricHistories = s.named('MetricHistories', () => s.list(metricHistory))

const links = s.map(s.mayBeNull(s.strings(s.peerId)))
const connectGraph = s.named('ConnectGraph', () =>
  s.struct({
    clusterId: s.peerId,
    idToPeername: s.map(s.string),
    ipfsLinks: links,
    clusterLinks: links,
    clusterTrustLinks: s.map(s.boolean),
    clusterToIpfs: s.map(s.peerId),
  }),
)
export interface ConnectGraph extends s.Infer<typeof connectGraph> {}

const bandwidth = s.named('Bandwidth', () =>
  s.struct({ totalIn: s.bigint, totalOut: s.bigint, rateIn: s.float, rateOut: s.float }),
)
export interface Bandwidth extends s.Infer<typeof bandwidth> {}
const bandwidthByProtocol = s.named('BandwidthByProtocol', () => s.mayBeNull(s.map(bandwidth)))

export const MONITORING_OPERATIONS = {
  health: route('GET /health', 'open', 'Liveness check: succeeds while the server is running.', nothing),
  live: route('GET /health/live', 'open', 'Liveness check, the same as `GET /health`.', nothing),
  /** The client does not throw if the peer is not ready. */
  ready: operation(
    'GET /health/ready',
    'open',
    'Readiness check: whether this peer is a member and up to date.',
    READY,
    { handler: 'peerStatus', isSync: true },
  ),
  /** Does not scan the pinset. */
  overview: operation(
    'GET /overview',
    'admin',
    'Get the health of each peer and the pin counts.',
    one(clusterOverview),
    { peerCall: { name: 'Cluster.Overview', output: reportedOverview, replyBytesMax: 64 << 10 } },
  ),
  graph: operation('GET /health/graph', 'admin', 'Get the graph of connections between peers.', one(connectGraph), {
    handler: 'connectGraph',
  }),
  alerts: operation(
    'GET /health/alerts',
    'admin',
    'List alerts, which are raised when a peer metric expires.',
    one(alerts),
    { isStrict: true, isSync: true },
  ),
  bandwidth: operation(
    'GET /health/bandwidth',
    'admin',
    'Get bandwidth usage by libp2p protocol.',
    one(bandwidthByProtocol),
    { isSync: true },
  ),
  metrics: operation(
    'GET /monitor/metrics/:name',
    'admin',
    'Get the latest value of a metric on each peer.',
    one(metrics),
    { isSync: true },
  ),
  metricNames: operation('GET /monitor/metrics', 'admin', 'List metric names.', one(metricNames), {
    isStrict: true,
    isSync: true,
  }),
  metricHistory: operation(
    'GET /monitor/history/:name',
    'admin',
    'Get the time series of a numeric metric for each peer, recorded since the contacted peer started. The name `pins_completed` gives the number of pins that each peer has completed since its own start.',
    one(metricHistories),
    { isSync: true },
  ),
} as const

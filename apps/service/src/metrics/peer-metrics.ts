import type { Peer, RaftPeer } from '@cluster/core'
import type { ResponseRecord } from '@cluster/gateway'
import type { Host } from '@cluster/host'
import { type IpfsConnector, PEER_ROLES, type PeerId } from '@cluster/interface'
import type { RequestRecord } from '@cluster/rest-api'
import type { WebhookCounts } from '@cluster/webhooks'
import { Counter, collectDefaultMetrics, Histogram, Registry } from 'prom-client'
import { registerAccountGauges } from './account-gauges.ts'
import { registerAlertGauges } from './alert-gauges.ts'
import { registerConditionGauge } from './condition-gauge.ts'
import { countedIpfs, type IpfsCounts } from './counted-ipfs.ts'
import { registerFactGauges } from './fact-gauges.ts'
import type { DaemonFacts } from './facts.ts'
import { registerGatewayMetrics } from './gateway-metrics.ts'
import { gaugesIn, type ScrapeDeps } from './gauges.ts'
import { registerMemberGauges } from './member-gauges.ts'
import { registerPinGauges } from './pin-gauges.ts'
import { registerScrubMetrics } from './scrub-metrics.ts'
import { registerWebhookMetrics } from './webhook-metrics.ts'

/**
 * A peer's Prometheus metrics. They include the metrics that a Go peer exports, under the same names, and some
 * additional ones.
 */
export class PeerMetrics {
  readonly #registry = new Registry()
  readonly #gauge = gaugesIn(this.#registry)
  readonly #deps: ScrapeDeps
  #cluster: Peer['cluster'] | undefined
  #counts: IpfsCounts | undefined
  #elections = 0
  readonly #requests = new Histogram({
    name: 'ipfscluster_http_request_duration_seconds',
    help: 'HTTP request latency, by route and status',
    labelNames: ['api', 'method', 'route', 'status'],
    buckets: [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10, 60],
    registers: [this.#registry],
  })

  readonly #commits = new Histogram({
    name: 'ipfscluster_raft_commit_duration_seconds',
    help: 'Time to replicate a write to a quorum, as measured by the leader',
    buckets: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5, 2, 10],
    registers: [],
  })

  /** Registers the metrics that exist while the peer is still opening its state or joining. */
  constructor({ self, version, ...deps }: { readonly self: PeerId; readonly version: string } & ScrapeDeps) {
    this.#deps = deps
    collectDefaultMetrics({ register: this.#registry })
    const labels = { peer_id: self, version }
    this.#gauge('peer_info', 'The ID and the version of this peer', () => [[1, labels]], Object.keys(labels))
    this.#gauge('peer_ready', '1 if this peer is ready, otherwise 0', () =>
      Number(this.#cluster?.peerStatus().ready ?? false),
    )
  }

  /** Returns all metrics in the Prometheus text format. */
  text(): Promise<string> {
    return this.#registry.metrics()
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  readonly observeRequest = (api: string, { method, route, status, seconds }: RequestRecord): void =>
    this.#requests.observe({ api, method, route, status: String(status) }, seconds)

  readonly observeCommit = (ms: number): void => this.#commits.observe(ms / 1_000)

  /** Wraps the connector to count its calls. */
  count(connector: IpfsConnector): IpfsConnector {
    const { ipfs, counts } = countedIpfs(connector)
    this.#counts = counts
    return ipfs
  }

  /** Registers the metrics of the peer. Call this once, after the peer has been created. */
  follow({ cluster, session }: Peer, host: Pick<Host, 'getConnections' | 'peerId'>, facts: DaemonFacts): void {
    this.#cluster = cluster
    registerFactGauges(this.#registry, facts, this.#deps)
    registerPinGauges(this.#registry, { ...this.#deps, state: session.pinset, cluster })
    registerAccountGauges(this.#registry, cluster, this.#deps)
    registerConditionGauge(this.#registry, cluster, this.#deps)
    registerMemberGauges(this.#registry, cluster)
    registerAlertGauges(this.#registry, cluster, host.peerId.toString())
    registerScrubMetrics(this.#registry, cluster, this.#deps)
    this.#ipfs(cluster, host.peerId.toString())
    this.#gauge('network_connections', 'Connections to other peers', () => host.getConnections().length)
    this.#gauge('network_streams', 'Open streams on connections to other peers', () =>
      host.getConnections().reduce((sum, { streams }) => sum + streams.length, 0),
    )
  }

  #ipfs(cluster: Peer['cluster'], self: string): void {
    const counter = (name: string, help: string, value: (counts: IpfsCounts) => number) =>
      this.#counter(name, help, () => (this.#counts === undefined ? 0 : value(this.#counts)))
    this.#gauge('pins_ipfs_pins', 'Current number of items pinned on IPFS', () => this.#counts?.pinned ?? 0)
    counter('pins_pin_add', 'Total number of IPFS pin requests', ({ pins }) => pins)
    counter('pins_pin_add_errors', 'Total number of failed pin requests', ({ failedPins }) => failedPins)
    counter('blocks_put', 'Total number of blocks/put requests', ({ puts }) => puts)
    counter('blocks_put_errors', 'Total number of block/put errors', ({ failedPuts }) => failedPuts)
    counter('blocks_added', 'Total number of blocks added', ({ blocks }) => blocks)
    counter('blocks_added_size', 'Total size of blocks added in bytes', ({ bytes }) => bytes)
    this.#gauge(
      'informer_disk',
      'Free IPFS storage of this peer in bytes, as used to rank peers for new pins. If metric_type is reposize, the value is the repository size with a minus sign',
      () => {
        const own = ['freespace', 'reposize'].flatMap((name) => cluster.metrics(name)).find(({ peer }) => peer === self)
        return Number(own?.weight ?? 0)
      },
    )
  }

  /** Registers the metrics of the gateway, and returns the function that counts a response. */
  followGateway(): (response: ResponseRecord) => void {
    return registerGatewayMetrics(this.#registry)
  }

  followWebhooks(counts: () => readonly WebhookCounts[]): void {
    registerWebhookMetrics(this.#registry, counts)
  }

  /** Registers the metrics that only a crdt peer has. */
  followCrdt({ session }: Peer): void {
    const sync = () => session.status().sync
    this.#gauge('crdt_synced', '1 if this peer has merged all writes that it has heard of, otherwise 0', () =>
      Number(sync()?.state === 'synced'),
    )
    this.#gauge('crdt_heads', 'Number of heads of the crdt DAG', () => sync()?.heads ?? 0)
    this.#gauge('crdt_height', 'Greatest priority in the crdt DAG', () => sync()?.height ?? 0)
    this.#gauge(
      'crdt_missing_nodes',
      'Nodes of the crdt DAG that are known to be missing',
      () => sync()?.missingNodes ?? 0,
    )
  }

  /** Registers the metrics that only a raft peer has. */
  followRaft({ raft, cluster }: RaftPeer): void {
    this.#registry.registerMetric(this.#commits)
    let { term } = raft.status()
    raft.onChange((change) => {
      if (change.term > term) this.#elections++
      term = change.term
    })
    this.#gauge('raft_term', 'Current raft term', () => raft.status().term)
    this.#gauge('raft_commit_index', 'Index of the last committed log entry', () => raft.status().commit)
    this.#gauge('raft_applied_index', 'Index of the last log entry applied to the pinset', () => raft.status().applied)
    this.#gauge('raft_log_entries', 'Number of raft log entries since the last snapshot', () => {
      const { lastIndex, snapshotIndex } = raft.status()
      return lastIndex - snapshotIndex
    })
    this.#gauge('raft_peers', 'Number of peers in the peerset', () => raft.status().configuration.servers.length)
    const quorum = () => cluster.peerStatus().quorum
    this.#gauge('raft_voters', 'Number of peers that vote', () => quorum()?.voters.length ?? 0)
    this.#gauge(
      'raft_failure_tolerance',
      'Number of voters that may still fail before writes stop',
      () => quorum()?.failureTolerance ?? 0,
    )
    this.#gauge('raft_leader_contact_seconds', 'Time since this peer last heard from a leader', () => {
      const { role, leaderContactMs } = raft.status()
      return role === 'leader' ? 0 : leaderContactMs / 1000
    })
    this.#counter('raft_elections_total', 'Leader elections observed by this peer', () => this.#elections)
    const status = () => cluster.peerStatus()
    this.#gauge('raft_has_leader', '1 if this peer knows a leader, otherwise 0', () =>
      Number(status().leader !== undefined),
    )
    this.#gauge(
      'raft_role',
      'Raft role of this peer: 1 for the current role, 0 for the others',
      () => {
        const { role: current } = status()
        return PEER_ROLES.filter((role) => role !== 'peer').map((role) => [Number(role === current), { role }])
      },
      ['role'],
    )
    this.#gauge(
      'pinset_diverged',
      '1 if this peer is out of service because its pinset differs from that of the majority',
      () => Number(status().diverged !== undefined),
    )
    this.#gauge(
      'pinset_differing_peers',
      'Peers whose pinset differs from that of this peer at the same log index',
      () => status().differsFrom?.length ?? 0,
    )
  }

  #counter(name: string, help: string, value: () => number): void {
    new Counter({
      name: `ipfscluster_${name}`,
      help,
      registers: [this.#registry],
      collect() {
        this.reset()
        this.inc(value())
      },
    })
  }
}

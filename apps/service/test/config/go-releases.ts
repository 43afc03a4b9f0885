import { type Json, type JsonObject, setAt } from '../../src/config/walk.ts'

/** How the output of `init` changed from the previous Go release: new values, and `undefined` for removed keys. */
type Change = Readonly<Record<string, Json | undefined>>

const CORS = {
  cors_allowed_origins: ['*'],
  cors_allowed_methods: ['GET'],
  cors_allowed_headers: [],
  cors_exposed_headers: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
  cors_allow_credentials: true,
  cors_max_age: '0s',
}
const under = (section: string, values: Readonly<Record<string, Json | undefined>>): Change =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [`${section}.${key}`, value]))

/**
 * The service.json that `init` wrote for raft in each Go release. Each entry lists only the differences from the
 * previous release, and releases without differences are omitted. The values come from `Default` and `ToJSON` in each
 * config.go at the tags of github.com/ipfs-cluster/ipfs-cluster.
 */
const CHANGES: Readonly<Record<string, Change>> = {
  '0.3.0': {
    cluster: {
      id: '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW',
      private_key: 'CAES',
      secret: 'ab'.repeat(32),
      peers: [],
      bootstrap: [],
      leave_on_shutdown: false,
      listen_multiaddress: '/ip4/0.0.0.0/tcp/9096',
      state_sync_interval: '1m0s',
      ipfs_sync_interval: '2m10s',
      replication_factor: -1,
      monitor_ping_interval: '15s',
    },
    'consensus.raft': {
      wait_for_leader_timeout: '15s',
      network_timeout: '10s',
      commit_retries: 1,
      commit_retry_delay: '200ms',
      heartbeat_timeout: '1s',
      election_timeout: '1s',
      commit_timeout: '50ms',
      max_append_entries: 64,
      trailing_logs: 10240,
      snapshot_interval: '2m0s',
      snapshot_threshold: 8192,
      leader_lease_timeout: '500ms',
    },
    'api.restapi': {
      listen_multiaddress: '/ip4/127.0.0.1/tcp/9094',
      read_timeout: '30s',
      read_header_timeout: '5s',
      write_timeout: '1m0s',
      idle_timeout: '2m0s',
      basic_auth_credentials: null,
    },
    'ipfs_connector.ipfshttp': {
      proxy_listen_multiaddress: '/ip4/127.0.0.1/tcp/9095',
      node_multiaddress: '/ip4/127.0.0.1/tcp/5001',
      connect_swarms_delay: '30s',
      proxy_read_timeout: '10m0s',
      proxy_read_header_timeout: '5s',
      proxy_write_timeout: '10m0s',
      proxy_idle_timeout: '1m0s',
    },
    'monitor.monbasic': { check_interval: '15s' },
    informer: { disk: { metric_ttl: '30s', metric_type: 'freespace' }, numpin: { metric_ttl: '10s' } },
  },
  '0.3.1': {
    'cluster.peername': 'host',
    'pin_tracker.maptracker': { max_pin_queue_size: 4096, pinning_timeout: '1h0m0s', unpinning_timeout: '5m0s' },
  },
  '0.3.2': {
    'cluster.replication_factor': undefined,
    'cluster.replication_factor_min': -1,
    'cluster.replication_factor_max': -1,
  },
  '0.3.5': {
    'api.restapi.listen_multiaddress': undefined,
    'api.restapi.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/9094',
    'ipfs_connector.ipfshttp.pin_method': 'pin',
    'pin_tracker.maptracker.concurrent_pins': 1,
  },
  '0.4.0': {
    ...under('cluster', {
      peers: undefined,
      bootstrap: undefined,
      disable_repinning: false,
      peer_watch_interval: '5s',
    }),
    ...under('consensus.raft', { backups_rotate: 6, init_peerset: [] }),
    ...under('ipfs_connector.ipfshttp', {
      pin_method: 'refs',
      ipfs_request_timeout: '5m0s',
      pin_timeout: '24h0m0s',
      unpin_timeout: '3h0m0s',
    }),
    ...under('pin_tracker.maptracker', {
      pinning_timeout: undefined,
      unpinning_timeout: undefined,
      concurrent_pins: 10,
    }),
    'monitor.pubsubmon': { check_interval: '15s' },
  },
  '0.5.0': {
    'cluster.state_sync_interval': '10m0s',
    ...under('api.restapi', { read_timeout: '0s', write_timeout: '0s' }),
    ...under('ipfs_connector.ipfshttp', { proxy_read_timeout: '0s', proxy_write_timeout: '0s' }),
    'pin_tracker.maptracker.max_pin_queue_size': 50_000,
    'pin_tracker.stateless': { max_pin_queue_size: 50_000, concurrent_pins: 10 },
  },
  '0.7.0': {
    'api.restapi.headers': {
      'Access-Control-Allow-Headers': ['X-Requested-With', 'Range'],
      'Access-Control-Allow-Methods': ['GET'],
      'Access-Control-Allow-Origin': ['*'],
    },
  },
  '0.8.0': {
    ...under('api.restapi', { headers: {}, ...CORS }),
    'api.ipfsproxy': {
      listen_multiaddress: '/ip4/127.0.0.1/tcp/9095',
      node_multiaddress: '/ip4/127.0.0.1/tcp/5001',
      read_timeout: '0s',
      read_header_timeout: '5s',
      write_timeout: '0s',
      idle_timeout: '1m0s',
      extract_headers_path: '/api/v0/version',
      extract_headers_ttl: '5m0s',
    },
    ...under('ipfs_connector.ipfshttp', {
      proxy_listen_multiaddress: undefined,
      proxy_read_timeout: undefined,
      proxy_read_header_timeout: undefined,
      proxy_write_timeout: undefined,
      proxy_idle_timeout: undefined,
    }),
  },
  '0.9.0': {
    observations: {
      metrics: { enable_stats: false, prometheus_endpoint: '/ip4/0.0.0.0/tcp/8888', reporting_interval: '2s' },
      tracing: {
        enable_tracing: false,
        jaeger_agent_endpoint: '/ip4/0.0.0.0/udp/6831',
        sampling_prob: 0.3,
        service_name: 'cluster-daemon',
      },
    },
  },
  '0.10.1': {
    'monitor.monbasic': undefined,
    'api.restapi.max_header_bytes': 4096,
    'api.ipfsproxy.max_header_bytes': 4096,
  },
  '0.11.0': {
    ...under('cluster', {
      id: undefined,
      private_key: undefined,
      connection_manager: { high_water: 400, low_water: 100, grace_period: '2m0s' },
      pin_recover_interval: '1h0m0s',
      mdns_interval: '10s',
    }),
    'api.restapi.http_log_file': '',
    'ipfs_connector.ipfshttp.pin_method': undefined,
    'monitor.pubsubmon.failure_threshold': 3,
    pin_tracker: {
      maptracker: { concurrent_pins: 10 },
      stateless: { max_pin_queue_size: 50_000, concurrent_pins: 10 },
    },
    'informer.numpin': undefined,
  },
  '0.12.0': {
    ...under('cluster', {
      ipfs_sync_interval: undefined,
      listen_multiaddress: ['/ip4/0.0.0.0/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
      enable_relay_hop: true,
      state_sync_interval: '5m0s',
      pin_recover_interval: '12m0s',
      peer_addresses: [],
    }),
    'api.ipfsproxy.log_file': '',
    'ipfs_connector.ipfshttp.repogc_timeout': '24h0m0s',
    pin_tracker: { stateless: { concurrent_pins: 10 } },
    'observations.metrics.prometheus_endpoint': '/ip4/127.0.0.1/tcp/8888',
  },
  '0.13.1': { 'ipfs_connector.ipfshttp.pin_timeout': '2m0s' },
  '0.13.3': { 'cluster.dial_peer_timeout': '3s' },
  '0.14.0': { 'cluster.disable_repinning': true },
  '0.14.2': {
    'allocator.balanced': { allocate_by: ['tag:group', 'freespace'] },
    'informer.tags': { metric_ttl: '30s', tags: { group: 'default' } },
    ...under('pin_tracker.stateless', { priority_pin_max_age: '24h0m0s', priority_pin_max_retries: 5 }),
  },
  '0.14.5': {
    'monitor.pubsubmon.failure_threshold': undefined,
    'ipfs_connector.ipfshttp.informer_trigger_interval': 0,
  },
  '1.0.0': {
    'cluster.pin_only_on_trusted_peers': false,
    'api.pinsvcapi': {
      http_listen_multiaddress: '/ip4/127.0.0.1/tcp/9097',
      read_timeout: '0s',
      read_header_timeout: '5s',
      write_timeout: '0s',
      idle_timeout: '2m0s',
      max_header_bytes: 4096,
      basic_auth_credentials: null,
      http_log_file: '',
      headers: {},
      ...CORS,
    },
  },
  '1.0.1': { 'informer.pinqueue': { metric_ttl: '30s', weight_bucket_size: 100_000 } },
  '1.0.7': { 'cluster.pin_only_on_untrusted_peers': false },
  '1.0.8': { 'cluster.announce_multiaddress': [], 'cluster.no_announce_multiaddress': [] },
  '1.1.0': { 'cluster.resource_manager': { enabled: true, memory_limit_bytes: 0, file_descriptors_limit: 0 } },
  '1.1.1': { 'observations.metrics.reporting_interval': '30s' },
  '1.1.2': {
    'cluster.pubsub': {
      seen_messages_ttl: '30m0s',
      heartbeat_interval: '10s',
      d_factor: 4,
      history_gossip: 2,
      history_length: 6,
      flood_publish: false,
    },
  },
}

/** Returns each version of service.json, paired with the Go release that first wrote it. */
export function goReleases(): ReadonlyArray<readonly [string, JsonObject]> {
  const file: JsonObject = {}
  return Object.entries(CHANGES).map(([release, change]) => {
    for (const [path, value] of Object.entries(change)) {
      // Clone the value, so that applying later releases does not modify objects inside `CHANGES`. Keys set to
      // undefined are dropped by `JSON.stringify` below.
      setAt(file, path.split('.'), structuredClone(value) as Json)
    }
    return [release, JSON.parse(JSON.stringify(file))]
  })
}

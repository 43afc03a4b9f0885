import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import type { ServiceConfig } from '../../src/config/schema.ts'
import type { Json } from '../../src/config/walk.ts'
import { changed, goldenFile, read } from './golden-file.ts'

const PEER = '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'

describe('a service.json written by Go', () => {
  it('is read with durations in milliseconds, the secret as bytes and absolute paths', () => {
    const config = read(goldenFile())
    expect(config.cluster.secret).toHaveLength(32)
    expect(config.cluster.state_sync_interval).toBe(300_000)
    expect(config.cluster.connection_manager.grace_period).toBe(120_000)
    expect(config.consensus.raft).toMatchObject({ data_folder: '/conf/raft', wait_for_leader_timeout: 15_000 })
    expect(config.cluster.peerstore_file).toBe('peerstore')
    expect(config.api.restapi?.http_listen_multiaddress).toEqual(['/ip4/127.0.0.1/tcp/9094'])
    expect(config.ipfs_connector.ipfshttp?.pin_timeout).toBe(120_000)
    expect(config.informer.tags?.tags).toEqual({ group: 'default' })
  })

  const absent: ReadonlyArray<readonly [string, (config: ServiceConfig) => unknown, unknown]> = [
    ['cluster.disable_repinning', (c) => c.cluster.disable_repinning, false],
    ['cluster.enable_relay_hop', (c) => c.cluster.enable_relay_hop, false],
    ['cluster.connection_manager', (c) => c.cluster.connection_manager.high_water, 400],
    ['cluster.resource_manager', (c) => c.cluster.resource_manager.enabled, true],
    ['cluster.resource_manager.enabled', (c) => c.cluster.resource_manager.enabled, false],
    ['cluster.pubsub', (c) => c.cluster.pubsub.d_factor, 4],
    ['cluster.dial_peer_timeout', (c) => c.cluster.dial_peer_timeout, 3_000],
    ['cluster.replication_factor_min', (c) => c.cluster.replication_factor_min, -1],
    ['cluster.secret', (c) => c.cluster.secret, undefined],
    ['consensus.raft.commit_retries', (c) => c.consensus.raft?.commit_retries, 0],
    ['consensus.raft.heartbeat_timeout', (c) => c.consensus.raft?.heartbeat_timeout, 1_000],
    ['api.restapi.cors_allow_credentials', (c) => c.api.restapi?.cors_allow_credentials, false],
    ['api.restapi.cors_exposed_headers', (c) => c.api.restapi?.cors_exposed_headers, []],
    ['api.restapi.max_header_bytes', (c) => c.api.restapi?.max_header_bytes, 4_096],
    [
      'api.pinsvcapi.http_listen_multiaddress',
      (c) => c.api.pinsvcapi?.http_listen_multiaddress,
      ['/ip4/127.0.0.1/tcp/9097'],
    ],
    ['api.restapi', (c) => c.api.restapi, undefined],
    ['api', (c) => c.api, {}],
    ['ipfs_connector', (c) => c.ipfs_connector.ipfshttp?.node_multiaddress, '/ip4/127.0.0.1/tcp/5001'],
    ['pin_tracker', (c) => c.pin_tracker.stateless.concurrent_pins, 10],
    ['monitor', (c) => c.monitor.pubsubmon.check_interval, 15_000],
    ['allocator', (c) => c.allocator.balanced.allocate_by, ['freespace']],
    ['allocator.balanced.allocate_by', (c) => c.allocator.balanced.allocate_by, ['tag:group', 'freespace']],
    ['informer.pinqueue.weight_bucket_size', (c) => c.informer.pinqueue?.weight_bucket_size, 0],
    ['informer.tags.tags', (c) => c.informer.tags?.tags, {}],
    ['observations', (c) => c.observations.tracing.service_name, 'cluster-daemon'],
    ['observations.tracing.sampling_prob', (c) => c.observations.tracing.sampling_prob, 0],
  ]
  it.each(absent)('without %s gets the same default as in Go', (path, get, expected) => {
    expect(get(read(changed({ [path]: undefined })))).toEqual(expected)
  })

  const explicit: ReadonlyArray<readonly [string, Json, (config: ServiceConfig) => unknown, unknown]> = [
    ['consensus.raft.wait_for_leader_timeout', '0s', (c) => c.consensus.raft?.wait_for_leader_timeout, 0],
    ['consensus.raft.commit_retries', 0, (c) => c.consensus.raft?.commit_retries, 0],
    ['ipfs_connector.ipfshttp.connect_swarms_delay', '0s', (c) => c.ipfs_connector.ipfshttp?.connect_swarms_delay, 0],
    ['cluster.mdns_interval', '0s', (c) => c.cluster.mdns_interval, 0],
    ['cluster.disable_repinning', false, (c) => c.cluster.disable_repinning, false],
    ['cluster.replication_factor_min', 0, (c) => c.cluster.replication_factor_min, -1],
    ['pin_tracker.stateless.concurrent_pins', 0, (c) => c.pin_tracker.stateless.concurrent_pins, 10],
    [
      'api.restapi.http_listen_multiaddress',
      '',
      (c) => c.api.restapi?.http_listen_multiaddress,
      ['/ip4/127.0.0.1/tcp/9094'],
    ],
    ['api.restapi.read_timeout', '', (c) => c.api.restapi?.read_timeout, 0],
    [
      'api.restapi.http_listen_multiaddress',
      '/unix/run/a/b',
      (c) => c.api.restapi?.http_listen_multiaddress,
      ['/unix/run/a/b'],
    ],
    ['cluster.peer_addresses', null, (c) => c.cluster.peer_addresses, []],
    ['cluster.listen_multiaddress', '/ip4/1.2.3.4/tcp/1', (c) => c.cluster.listen_multiaddress, ['/ip4/1.2.3.4/tcp/1']],
    ['consensus.raft.data_folder', 'there', (c) => c.consensus.raft?.data_folder, '/conf/there'],
    ['api.restapi.http_log_file', '/var/log/x', (c) => c.api.restapi?.http_log_file, '/var/log/x'],
  ]
  it.each(explicit)('with %s = %j keeps the explicit value', (path, value, get, expected) => {
    expect(get(read(changed({ [path]: value })))).toEqual(expected)
  })

  it('may come from an older release: obsolete keys are ignored', () => {
    const file = changed({
      state: {},
      datastore: { pebble: {} },
      'cluster.ipfs_sync_interval': '2m10s',
      'cluster.replication_factor': 3,
      'cluster.listen_multiaddress': '/ip4/0.0.0.0/tcp/9096',
      'ipfs_connector.ipfshttp.proxy_listen_multiaddress': '/ip4/127.0.0.1/tcp/9095',
      'ipfs_connector.ipfshttp.pin_method': 'pin',
      pin_tracker: { maptracker: { max_pin_queue_size: 50_000, concurrent_pins: 10 } },
      monitor: { monbasic: { check_interval: '15s' } },
      'informer.numpin': { metric_ttl: '10s' },
      allocator: undefined,
      observations: undefined,
    })
    expect(read(file).pin_tracker.stateless.concurrent_pins).toBe(10)
  })

  it('may name a schema for editors', () => {
    expect(read({ $schema: './service.schema.json', ...goldenFile() })).toEqual(read(goldenFile()))
  })

  it('yields the identity that it contained before release 0.11', () => {
    const file = changed({ 'cluster.id': PEER, 'cluster.private_key': 'CAES' })
    expect(readConfig(file, 'service.json', '/conf', {}).legacyIdentity).toEqual({ id: PEER, private_key: 'CAES' })
  })
})

describe('init_peerset', () => {
  it('accepts peer ids and multiaddresses, and remembers the addresses', () => {
    const address = `/ip4/10.0.0.1/tcp/9096/p2p/${PEER}`
    const config = read(changed({ 'consensus.raft.init_peerset': [address] }))
    expect(config.consensus.raft?.init_peerset).toEqual([PEER])
    expect(config.cluster.peer_addresses).toEqual([address])
    const spaced = read(changed({ 'consensus.raft.init_peerset': [` ${address}`, ` ${PEER} `] }))
    expect(spaced.consensus.raft?.init_peerset).toEqual([PEER, PEER])
    expect(spaced.cluster.peer_addresses).toEqual([address])
  })
})

describe('ipfs_connector.embedded', () => {
  it.each([
    ['500mb', 5e8],
    ['10G', 1e10],
    ['.5GB', 5e8],
    ['1.5 TiB', 1.5 * 2 ** 40],
    ['2000', 2000],
  ])('accepts the size %s', (storage_max, bytes) => {
    const { embedded } = read(changed({ ipfs_connector: { embedded: { storage_max } } })).ipfs_connector
    expect(embedded?.storage_max).toBe(bytes)
  })

  it.each(['0GB', '10 XB', '1.2.3GB', '9999999999TB'])('rejects the size %s', (storage_max) => {
    expect(() => read(changed({ ipfs_connector: { embedded: { storage_max } } }))).toThrow(/invalid size/)
  })

  it('replaces ipfshttp', () => {
    const { ipfs_connector } = read(changed({ ipfs_connector: { embedded: { storage_max: '1TiB' } } }))
    expect(ipfs_connector).toEqual({
      embedded: {
        folder: '/conf/ipfs',
        network: 'private',
        peering: [],
        listen_multiaddress: ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'],
        announce_multiaddress: [],
        storage_max: 2 ** 40,
        connect_swarms_delay: 30_000,
        ipfs_request_timeout: 300_000,
        pin_timeout: 120_000,
        informer_trigger_interval: 0,
        unpin_disable: false,
      },
    })
  })

  it('has its own limits, where 0 means no limit', () => {
    const { ipfs_connector } = read(
      changed({ ipfs_connector: { embedded: { pin_timeout: '0s', ipfs_request_timeout: '7s' } } }),
    )
    expect(ipfs_connector.embedded).toMatchObject({ pin_timeout: 0, ipfs_request_timeout: 7_000 })
  })
})

describe('warnings', () => {
  const warningsOf = (file: ReturnType<typeof goldenFile>, env = {}) =>
    readConfig(file, 'service.json', '/conf', env).warnings.map(({ text }) => text)

  it('report an empty secret', () => {
    expect(warningsOf(changed({ 'cluster.secret': '' }))).toEqual([
      'Cluster secret is empty, cluster will start on unprotected network',
    ])
  })

  it('report a misspelled variable, but not one of another program', () => {
    const env = { CLUSTER_RAFT_INITPEERSETS: 'x', CLUSTER_SERVICE_HOST: '10.0.0.1', CLUSTER_PORT: 'tcp://10.0.0.1:80' }
    expect(warningsOf(goldenFile(), env)).toEqual(['the environment variable CLUSTER_RAFT_INITPEERSETS is unknown'])
  })

  it('report a variable whose section is missing', () => {
    const file = changed({ ipfs_connector: { embedded: {} } })
    expect(warningsOf(file, { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/dns4/ipfs/tcp/5001' })).toEqual([
      'the environment variable CLUSTER_IPFSHTTP_NODEMULTIADDRESS has no effect: the configuration has no section ipfs_connector.ipfshttp',
    ])
  })

  it('do not arise from the tags in voters.md', () => {
    const page = readFileSync(new URL('../../../../docs/operations/voters.md', import.meta.url), 'utf8')
    const [, tags = ''] = /`informer\.tags\.tags`.*?`(\{.*?\})`/s.exec(page) ?? []
    expect(warningsOf(changed({ 'informer.tags.tags': JSON.parse(tags) }))).toEqual([])
  })

  it('report allocation metrics that this peer does not publish', () => {
    const rows: ReadonlyArray<readonly [string[], string | undefined]> = [
      [['tag:group', 'freespace'], undefined],
      [['tag:region', 'freespace'], '"tag:region"'],
      [['reposize'], '"reposize"'],
      [['freespace;pinqueue'], '"freespace;pinqueue"'],
    ]
    for (const [names, missing] of rows) {
      const warnings = warningsOf(changed({ 'allocator.balanced.allocate_by': names }))
      expect(warnings).toEqual(missing === undefined ? [] : [expect.stringContaining(`allocate_by lists ${missing}`)])
    }
  })

  it('report values that only a shell would expand', () => {
    for (const folder of ['~/raft', '$HOME/raft', '$(pwd)/raft'])
      expect(warningsOf(changed({ 'consensus.raft.data_folder': folder }))).toEqual([
        `consensus.raft.data_folder is "${folder}", which is used literally, without shell expansion`,
      ])
  })
})

import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareEnvironment } from '@cluster/cli'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { fromText, VARIABLES } from '../../src/config/environment.ts'
import type { ServiceConfig } from '../../src/config/schema.ts'
import { variableWarnings } from '../../src/config/variable-names.ts'
import { changed, goldenFile, problemsOf, read } from './golden-file.ts'

describe('environment variables', () => {
  it('can read a secret from a file', async () => {
    const file = join(await mkdtemp(join(tmpdir(), 'variables-')), 'secret')
    await writeFile(file, 'abc')
    const secrets = [...VARIABLES].filter(([, { secret }]) => secret).map(([name]) => name)
    expect(secrets.length).toBeGreaterThan(3)
    const env: Record<string, string> = Object.fromEntries(secrets.map((name) => [`${name}_FILE`, file]))
    prepareEnvironment(env)
    expect(secrets.filter((name) => env[name] !== 'abc')).toEqual([])
    expect(variableWarnings(env)).toEqual([])
  })

  /** One variable per section and per kind of value. */
  const rows: ReadonlyArray<readonly [string, string, (config: ServiceConfig) => unknown, unknown]> = [
    ['CLUSTER_PEERNAME', 'me', (c) => c.cluster.peername, 'me'],
    ['CLUSTER_CONNECTIONMANAGER_HIGHWATER', '500', (c) => c.cluster.connection_manager.high_water, 500],
    ['CLUSTER_PUBSUB_DFACTOR', '3', (c) => c.cluster.pubsub.d_factor, 3],
    ['CLUSTER_RESOURCEMANAGER_ENABLED', 'F', (c) => c.cluster.resource_manager.enabled, false],
    ['CLUSTER_REPLICATIONFACTORMIN', '0', (c) => c.cluster.replication_factor_min, -1],
    [
      'CLUSTER_LISTENMULTIADDRESS',
      '/ip4/1.2.3.4/tcp/1,/ip4/1.2.3.4/tcp/2',
      (c) => c.cluster.listen_multiaddress.length,
      2,
    ],
    ['CLUSTER_RAFT_WAITFORLEADERTIMEOUT', '20s', (c) => c.consensus.raft?.wait_for_leader_timeout, 20_000],
    ['CLUSTER_RAFT_COMMITRETRIES', '0x12', (c) => c.consensus.raft?.commit_retries, 18],
    ['CLUSTER_RAFT_INITPEERSET', '', (c) => c.consensus.raft?.init_peerset, []],
    [
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
      'u:p,v:q',
      (c) => c.api.restapi?.basic_auth_credentials,
      { u: 'p', v: 'q' },
    ],
    ['CLUSTER_RESTAPI_HEADERS', 'a:b', (c) => c.api.restapi?.headers, { a: ['b'] }],
    [
      'CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS',
      '/ip4/1.1.1.1/tcp/2',
      (c) => c.api.pinsvcapi?.http_listen_multiaddress,
      ['/ip4/1.1.1.1/tcp/2'],
    ],
    ['CLUSTER_IPFSPROXY_NODEHTTPS', 'true', (c) => c.api.ipfsproxy?.node_https, true],
    [
      'CLUSTER_IPFSHTTP_NODEMULTIADDRESS',
      '/dns4/ipfs/tcp/5001',
      (c) => c.ipfs_connector.ipfshttp?.node_multiaddress,
      '/dns4/ipfs/tcp/5001',
    ],
    ['CLUSTER_STATELESS_CONCURRENTPINS', '3', (c) => c.pin_tracker.stateless.concurrent_pins, 3],
    ['CLUSTER_PUBSUBMON_CHECKINTERVAL', '2s', (c) => c.monitor.pubsubmon.check_interval, 2_000],
    ['CLUSTER_BALANCED_ALLOCATEBY', 'a,b', (c) => c.allocator.balanced.allocate_by, ['a', 'b']],
    ['CLUSTER_DISK_METRICTYPE', 'reposize', (c) => c.informer.disk?.metric_type, 'reposize'],
    ['CLUSTER_TAGS_TAGS', 'group:x,zone:y', (c) => c.informer.tags?.tags, { group: 'x', zone: 'y' }],
    ['CLUSTER_PINQUEUE_WEIGHTBUCKETSIZE', '5', (c) => c.informer.pinqueue?.weight_bucket_size, 5],
    ['CLUSTER_METRICS_ENABLESTATS', '1', (c) => c.observations.metrics.enable_stats, true],
    ['CLUSTER_TRACING_SAMPLINGPROB', '0.5', (c) => c.observations.tracing.sampling_prob, 0.5],
  ]
  it.each(rows)('%s=%s overrides the file', (name, text, get, expected) => {
    expect(get(read(goldenFile(), { [name]: text }))).toEqual(expected)
  })

  it.each<readonly [string, string, (config: ServiceConfig) => unknown, unknown]>([
    [
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
      '{"admin": "p:w,"}',
      (c) => c.api.restapi?.basic_auth_credentials,
      { admin: 'p:w,' },
    ],
    [
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
      'admin:pw, bob: pw2',
      (c) => c.api.restapi?.basic_auth_credentials,
      { admin: 'pw', bob: 'pw2' },
    ],
    [
      'CLUSTER_RESTAPI_HEADERS',
      '{"X-A": ["a", "b"], "X-B": "c"}',
      (c) => c.api.restapi?.headers,
      { 'X-A': ['a', 'b'], 'X-B': ['c'] },
    ],
    [
      'CLUSTER_BALANCED_ALLOCATEBY',
      'tag:group, freespace',
      (c) => c.allocator.balanced.allocate_by,
      ['tag:group', 'freespace'],
    ],
    ['CLUSTER_TAGS_TAGS', ' {"group":"eu"} ', (c) => c.informer.tags?.tags, { group: 'eu' }],
    ['CLUSTER_RESTAPI_CORSALLOWEDORIGINS', '["*"]', (c) => c.api.restapi?.cors_allowed_origins, ['*']],
    [
      'CLUSTER_LISTENMULTIADDRESS',
      '["/ip4/1.2.3.4/tcp/1", "/ip4/1.2.3.4/tcp/2"]',
      (c) => c.cluster.listen_multiaddress.length,
      2,
    ],
  ])('%s=%s is accepted as JSON', (name, text, get, expected) => {
    expect(get(read(goldenFile(), { [name]: text }))).toEqual(expected)
  })

  it('may have a trailing newline, and the quotes that an --env-file keeps', () => {
    const config = read(goldenFile(), {
      CLUSTER_SECRET: `${'ab'.repeat(32)}\n`,
      CLUSTER_LEAVEONSHUTDOWN: ' true ',
      CLUSTER_PEERNAME: '"me"',
      CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: "'admin:pw'",
      CLUSTER_TAGS_TAGS: `'{"group": "eu"}'`,
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '""',
    })
    expect(config.cluster).toMatchObject({ peername: 'me', leave_on_shutdown: true })
    expect(config.cluster.secret).toHaveLength(32)
    expect(config.api.restapi?.basic_auth_credentials).toEqual({ admin: 'pw' })
    expect(config.informer.tags?.tags).toEqual({ group: 'eu' })
    expect(config.api.restapi?.http_listen_multiaddress).toEqual(['/ip4/127.0.0.1/tcp/9094'])
  })

  it('apply to the embedded IPFS node', () => {
    const file = changed({ ipfs_connector: { embedded: {} } })
    expect(read(file, { CLUSTER_EMBEDDED_STORAGEMAX: '5GB' }).ipfs_connector.embedded?.storage_max).toBe(5e9)
  })

  it('do not enable a section that is missing from the file', () => {
    const file = changed({ 'api.restapi': undefined })
    expect(read(file, { CLUSTER_RESTAPI_READTIMEOUT: '5s' }).api.restapi).toBeUndefined()
  })

  it('apply to sections that always run, keeping the defaults of their other keys', () => {
    const file = changed({ observations: undefined, allocator: undefined })
    const config = read(file, { CLUSTER_METRICS_ENABLESTATS: 'true', CLUSTER_BALANCED_ALLOCATEBY: 'x' })
    expect(config.observations.metrics).toMatchObject({ enable_stats: true, reporting_interval: 30_000 })
    expect(config.allocator.balanced.allocate_by).toEqual(['x'])
  })

  it('apply to objects missing from the file, keeping the defaults of their other keys', () => {
    const file = changed({ 'cluster.connection_manager': undefined })
    const { connection_manager } = read(file, { CLUSTER_CONNECTIONMANAGER_HIGHWATER: '500' }).cluster
    expect(connection_manager).toEqual({ high_water: 500, low_water: 100, grace_period: 120_000 })
  })

  it('can override an invalid value in the file', () => {
    expect(read(changed({ 'cluster.secret': 'x' }), { CLUSTER_SECRET: 'ab'.repeat(32) }).cluster.secret).toHaveLength(
      32,
    )
  })

  it.each([
    ['CLUSTER_RAFT_COMMITRETRIES', 'x', 'CLUSTER_RAFT_COMMITRETRIES="x": not a number'],
    ['CLUSTER_LEAVEONSHUTDOWN', 'yes', 'CLUSTER_LEAVEONSHUTDOWN="yes": neither true nor false'],
    ['CLUSTER_TAGS_TAGS', 'a:b:c', 'CLUSTER_TAGS_TAGS="a:b:c": invalid map item: a:b:c: use NAME:VALUE'],
    [
      'CLUSTER_RAFT_NETWORKTIMEOUT',
      'soon',
      'consensus.raft.network_timeout "soon" (from CLUSTER_RAFT_NETWORKTIMEOUT): invalid duration',
    ],
    [
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
      '{"admin": pw}',
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: neither NAME:VALUE,NAME:VALUE nor {"NAME": "VALUE"}',
    ],
    [
      'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
      '{"admin": 5}',
      'api.restapi.basic_auth_credentials.admin (from CLUSTER_RESTAPI_BASICAUTHCREDENTIALS): expected a string',
    ],
    [
      'CLUSTER_BALANCED_ALLOCATEBY',
      '[a,b]',
      'CLUSTER_BALANCED_ALLOCATEBY="[a,b]": starts with [ but is not valid JSON',
    ],
    [
      'CLUSTER_BALANCED_ALLOCATEBY',
      '[5]',
      'allocator.balanced.allocate_by[0] 5 (from CLUSTER_BALANCED_ALLOCATEBY): expected a string, not a number',
    ],
  ])('%s=%s is rejected with the name of the variable', (name, text, problem) => {
    expect(problemsOf(goldenFile(), { [name]: text })).toEqual([expect.stringContaining(problem)])
  })

  it("mean the same in Go's syntax and as JSON", async () => {
    // Exclude `__proto__`, because it has a special meaning as a key of a JavaScript object.
    const word = fc.stringMatching(/^[a-zA-Z0-9/._-]{1,9}$/).filter((text) => text !== '__proto__')
    await fc.assert(
      fc.property(fc.dictionary(word, word), fc.array(word), (map, list) => {
        const items = Object.entries(map).map(([key, value]) => `${key}:${value}`)
        expect(fromText(items.join(','), 'map')).toEqual(fromText(JSON.stringify(map), 'map'))
        expect(fromText(items.join(','), 'map of lists')).toEqual(fromText(JSON.stringify(map), 'map of lists'))
        expect(fromText(list.join(','), 'list')).toEqual(fromText(JSON.stringify(list), 'list'))
      }),
    )
  })

  it('have unique names', () => {
    expect(VARIABLES.size).toBeGreaterThan(120)
    expect(VARIABLES.get('CLUSTER_RAFT_INITPEERSET')?.path).toEqual(['consensus', 'raft', 'init_peerset'])
  })

  it('are parsed as in Go', () => {
    expect(fromText('a,b', 'list')).toEqual(['a', 'b'])
    expect(fromText('', 'map')).toEqual({})
    expect(fromText('0b101', 'number')).toBe(5)
  })
})

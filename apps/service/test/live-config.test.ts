import { ClusterError } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import type { ServiceConfig } from '../src/config/schema.ts'
import { shownValues } from '../src/config/show.ts'
import type { Json } from '../src/config/walk.ts'
import { displayConfig } from '../src/config/write.ts'
import { LiveConfig } from '../src/reload/live-config.ts'
import { LIVE_KEYS } from '../src/reload/live-keys.ts'
import { changed, read } from './config/golden-file.ts'

const configOf = (changes: Record<string, Json> = {}) => read(changed(changes))

function running(before: ServiceConfig) {
  let next: () => ServiceConfig = () => before
  const origins = new Map([['cluster.replication_factor_min', 'service.json']])
  const live = new LiveConfig({ config: before, origins: new Map() }, async () => ({ config: next(), origins }))
  const applied: ServiceConfig[] = []
  live.onChange(async (config) => {
    applied.push(config)
    return []
  })
  const reload = (load: typeof next) => {
    next = load
    return live.reload()
  }
  return { live, applied, reload }
}

describe('reloading the configuration', () => {
  it('applies reloadable keys, and keeps reporting those that need a restart', async () => {
    const { live, applied, reload } = running(configOf())
    const after = configOf({
      'cluster.replication_factor_min': 1,
      'cluster.replication_factor_max': 2,
      'cluster.listen_multiaddress': '/ip4/127.0.0.1/tcp/1',
      'informer.tags.tags': { group: 'a', region: 'eu' },
      'api.restapi.basic_auth_credentials': { alice: 'a password' },
    })
    const restart = [{ key: 'cluster.listen_multiaddress', what: expect.stringMatching(/^"\/ip4.*", was \[/) }]
    expect(await reload(() => after)).toEqual({
      changed: [
        { key: 'cluster.replication_factor_min', what: '1, was -1' },
        { key: 'cluster.replication_factor_max', what: '2, was -1' },
        { key: 'api.restapi.basic_auth_credentials', what: 'has changed' },
        { key: 'informer.tags.tags', what: '{"group":"a","region":"eu"}, was {"group":"default"}' },
      ],
      restart,
    })
    expect(applied).toEqual([live.config])
    expect(live.config.cluster).toMatchObject({
      replication_factor_min: 1,
      replication_factor_max: 2,
      listen_multiaddress: configOf().cluster.listen_multiaddress,
    })
    expect(live.config.api.restapi?.basic_auth_credentials).toEqual({ alice: 'a password' })
    expect(await reload(() => after)).toEqual({ changed: [], restart })
    expect([...shownValues(live.settings)]).toEqual(
      expect.arrayContaining([
        { key: 'cluster.replication_factor_min', value: '1', origin: 'service.json' },
        { key: 'cluster.replication_factor_max', value: '2', origin: 'default' },
      ]),
    )
  })

  it('changes nothing if the file is invalid', async () => {
    const before = configOf()
    const { live, applied, reload } = running(before)
    const wrong = new ClusterError('CONFIG_INVALID', { file: 'service.json', problems: ['x'] })
    const failing = () => {
      throw wrong
    }
    await expect(reload(failing)).rejects.toBe(wrong)
    expect(live.config).toBe(before)
    expect(applied).toEqual([])
    expect((await reload(() => configOf({ 'cluster.disable_repinning': false }))).changed).toHaveLength(1)
  })

  it('cannot enable or disable TLS or a component', async () => {
    const tls = { 'api.restapi.ssl_cert_file': 'cert.pem', 'api.restapi.ssl_key_file': 'key.pem' }
    const { reload } = running(configOf())
    const { changed: taken, restart } = await reload(() => configOf(tls))
    expect(taken).toEqual([])
    expect(restart.map(({ key }) => key)).toEqual(Object.keys(tls))
    const { api, ...others } = configOf()
    const { restapi: _restapi, ...left } = api
    expect((await reload(() => ({ ...others, api: left }))).changed).toEqual([])
  })

  it('lists only existing keys as reloadable', () => {
    const keys = [...shownValues(readConfig(changed({ 'api.gateway': {}, 'api.s3': {} }), 'f', '/conf', {}))].map(
      ({ key }) => key,
    )
    for (const key of LIVE_KEYS) expect(keys).toContain(key)
  })
})

it('each value is shown with its source, and secrets are hidden', () => {
  const file = changed({ 'cluster.peername': 'one', 'cluster.repin_grace_period': undefined })
  const env = {
    CLUSTER_REPLICATIONFACTORMIN: '-1',
    CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'alice:wonder',
    CLUSTER_TRACING_OTLPENDPOINT: 'https://alice:wonder@collector.example',
  }
  const lines = [...shownValues(readConfig(file, 'service.json', '/conf', env))].map(
    ({ key, value, origin }) => `${key} = ${value}  (${origin})`,
  )
  expect(lines).toContain('cluster.peername = "one"  (service.json)')
  expect(lines).toContain('cluster.replication_factor_min = -1  (CLUSTER_REPLICATIONFACTORMIN)')
  expect(lines).toContain('cluster.repin_grace_period = "10m0s"  (default)')
  expect(lines).toContain('api.restapi.basic_auth_credentials = XXX_hidden_XXX  (CLUSTER_RESTAPI_BASICAUTHCREDENTIALS)')
  expect(lines.join('\n')).not.toMatch(/wonder|[0-9a-f]{64}/)
})

it('passwords, tokens and header values appear in no reload result, listing, log line or error', async () => {
  const withSecrets = (n: number) =>
    configOf({
      'observations.tracing.otlp_endpoint': `https://alice:wonder${n}@collector.example/?token=wonder${n}`,
      'api.restapi.headers': { 'X-Key': [`wonder${n}`] },
    })
  const { live, reload } = running(withSecrets(1))
  const result = await reload(() => withSecrets(2))
  expect([result.changed.length, result.restart.length]).toEqual([1, 1])
  for (const shown of [result, [...shownValues(live.settings)], displayConfig(live.config)]) {
    expect(JSON.stringify(shown)).toContain('https://collector.example/')
    expect(JSON.stringify(shown)).not.toContain('wonder')
  }
  for (const mistake of [
    { 'observations.tracing.otlp_endpoint': 'ftp://alice:wonder@collector.example' },
    { 'observations.tracing.otlp_endpoint': 'https://alice:wonder/1@collector.example' },
    { 'observations.tracing.otlp_endpoint': 'alice:wonder@collector.example' },
    { 'api.restapi.headers': { 'X-Key': 'wonder' } },
    { 'api.restapi': [{ basic_auth_credentials: { alice: 'wonder' } }] },
  ])
    await expect(reload(() => configOf(mistake))).rejects.toSatisfy(
      (err: Error) => /otlp_endpoint|api\.restapi/.test(err.message) && !err.message.includes('wonder'),
    )
})

it('a reload warns if it leaves the peer without a tag that allocation needs', async () => {
  const spreadBy = (tag: string, tags: Json) =>
    configOf({ 'allocator.balanced.allocate_by': [`tag:${tag}`], 'informer.tags.tags': tags })
  const { reload } = running(spreadBy('rack', { rack: '1' }))
  expect((await reload(() => spreadBy('rack', { region: 'eu' }))).warnings).toEqual([
    expect.stringMatching(/"tag:rack".*Fix: unless that is intended, add "rack"/),
  ])
  expect((await reload(() => spreadBy('region', { region: 'eu' }))).warnings).toEqual([
    expect.stringMatching(/"tag:rack".*Fix: restart/),
  ])
  expect((await running(configOf()).reload(() => spreadBy('region', { region: 'eu' }))).warnings).toBeUndefined()
})

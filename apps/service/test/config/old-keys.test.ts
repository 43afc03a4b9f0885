import { describe, expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import type { Json, JsonObject } from '../../src/config/walk.ts'
import { goReleases } from './go-releases.ts'
import { changed, goldenFile, problemsOf } from './golden-file.ts'

const readWhole = (file: JsonObject) => readConfig(file, 'service.json', '/conf', {})

describe('the service.json that each release of Go wrote', () => {
  it.each(goReleases())('%s is accepted, with at most one warning about obsolete keys', (release, file) => {
    const { config, warnings } = readWhole(file)
    expect(config.cluster).toMatchObject({ replication_factor_min: -1, monitor_ping_interval: 15_000 })
    expect(config.api.restapi?.http_listen_multiaddress).toEqual(['/ip4/127.0.0.1/tcp/9094'])
    expect(config.pin_tracker.stateless.concurrent_pins).toBe(10)
    const texts = warnings.map(({ text }) => text)
    // Before Go release 0.8, the IPFS proxy was configured in the `ipfshttp` section. A service.json from those
    // releases gets an extra warning, because the proxy now runs only if there is an `api.ipfsproxy` section.
    const [major = 0, minor = 0] = release.split('.').map(Number)
    const hadProxyElsewhere = major === 0 && minor < 8
    expect(texts.filter((text) => text.startsWith('obsolete keys')).length).toBeLessThanOrEqual(1)
    expect(texts.filter((text) => text.endsWith('no longer has any effect'))).toEqual(
      hadProxyElsewhere ? ['ipfs_connector.ipfshttp.proxy_listen_multiaddress no longer has any effect'] : [],
    )
  })

  it('matches the recording for the last release, 1.1.6', () => {
    const [, last = {}] = goReleases().at(-1) ?? []
    const own = { 'cluster.peername': '', 'cluster.secret': '' }
    const { config } = readWhole(changed(own))
    expect(
      readWhole({ ...last, cluster: { ...(last.cluster as JsonObject), peername: '', secret: '' } }).config,
    ).toEqual(config)
  })
})

describe('a key that was moved', () => {
  it.each<readonly [string, Json, string]>([
    ['cluster.peers', ['/ip4/10.0.0.1/tcp/9096/ipfs/Qm'], 'consensus.raft.init_peerset'],
    ['cluster.bootstrap', ['/ip4/10.0.0.1/tcp/9096/ipfs/Qm'], '--bootstrap ADDRESS'],
    ['api.restapi.listen_multiaddress', '/ip4/0.0.0.0/tcp/9094', 'api.restapi.http_listen_multiaddress'],
    ['ipfs_connector.ipfshttp.proxy_listen_multiaddress', '/ip4/0.0.0.0/tcp/9095', 'api.ipfsproxy.listen_multiaddress'],
    ['cluster.replication_factor', 3, 'cluster.replication_factor_min'],
  ])('%s = %j names its replacement', (key, value, successor) => {
    const absent = ['consensus.raft.init_peerset', 'api.restapi.http_listen_multiaddress', 'api.ipfsproxy']
    const without = Object.fromEntries([...absent, 'cluster.replication_factor_min'].map((path) => [path, undefined]))
    const { warnings } = readWhole(changed({ ...without, 'cluster.replication_factor_max': undefined, [key]: value }))
    expect(warnings).toEqual([{ text: `${key} no longer has any effect`, fix: expect.stringContaining(successor) }])
  })

  it('is listed as merely obsolete if its replacement is set', () => {
    const file = changed({ 'api.restapi.listen_multiaddress': '/ip4/0.0.0.0/tcp/1', 'monitor.monbasic': {} })
    expect(readWhole(file).warnings).toEqual([
      {
        text: 'obsolete keys are ignored: api.restapi.listen_multiaddress, monitor.monbasic',
        fix: 'remove them',
      },
    ])
  })
})

it('a key that no release had is an error', () => {
  expect(problemsOf(changed({ 'monitor.pubsubmon.failure_treshold': 3 }))).toHaveLength(1)
  expect(readWhole(goldenFile()).warnings).toEqual([])
})

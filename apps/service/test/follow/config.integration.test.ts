import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import { serviceSchema } from '../../src/config/schema.ts'
import { type Json, type JsonObject, leaves, setAt } from '../../src/config/walk.ts'
import { findingLine } from '../../src/doctor/finding.ts'
import { loadFollowerConfig, merged } from '../../src/follow/config.ts'
import { sessionFor } from '../../src/follow/session.ts'
import { LOAD_KEYS, TEMPLATE_KEYS } from '../../src/follow/template.ts'
import { upgradeFindings } from '../../src/upgrade/run-check.ts'
import { goldenText } from '../config/golden-file.ts'
import { temporaryFolder } from '../folder.ts'

const TRUSTED = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const ADDRESS = `/ip4/127.0.0.1/tcp/1/p2p/${TRUSTED}`
const TEMPLATE = {
  cluster: { secret: 'ab'.repeat(32), peer_addresses: [ADDRESS] },
  consensus: { crdt: { cluster_name: 'archive', trusted_peers: [TRUSTED] } },
}
const KEYS = [...leaves(serviceSchema)].map(({ path }) => path.join('.'))

/** A follower whose template comes from a server on loopback. */
async function follower(own: JsonObject = {}, env: Record<string, string> = {}) {
  const answer = { status: 200, body: '' }
  const server = createServer((_, response) => response.writeHead(answer.status).end(answer.body))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const source = `http://127.0.0.1:${(server.address() as AddressInfo).port}/template.json`
  const folder = temporaryFolder()
  const write = (json: JsonObject) => writeFileSync(join(folder, 'service.json'), JSON.stringify(json))
  write({ source, ...own })
  const logger = new MemoryLogger()
  const self = { name: 'archive', folder, env, logger }
  const load = (template: JsonObject | string = TEMPLATE, status = 200, signal?: AbortSignal) => {
    Object.assign(answer, { status, body: typeof template === 'string' ? template : JSON.stringify(template) })
    return loadFollowerConfig(self, signal)
  }
  const ignored = () => logger.lines.flatMap(({ fields }) => (fields?.keys ? [fields.keys] : []))
  return { folder, source, server, write, load, ignored }
}

describe("a follower's configuration", () => {
  it('has the cluster of the template, follower mode, and only a REST API on a socket', async () => {
    const { folder, load } = await follower({}, { CLUSTER_FOLLOWERMODE: 'false' })
    const { config, warnings } = await load()
    expect(config.cluster).toMatchObject({ follower_mode: true, peer_addresses: [ADDRESS] })
    expect(config.consensus.crdt).toMatchObject(TEMPLATE.consensus.crdt)
    expect(config.api).toEqual({
      restapi: expect.objectContaining({ http_listen_multiaddress: [`/unix${folder}/api-socket`] }),
    })
    expect(config.informer.disk?.gc_when_full).toBe(false)
    expect(warnings).toEqual([])
  })

  it.each([{}, { ipfs_connector: { embedded: {} } }])('ignores all unlisted keys of a template (%j)', async (own) => {
    const { load } = await follower(own)
    const template: JsonObject = { ...structuredClone(TEMPLATE), unknown: true }
    for (const key of KEYS) if (!TEMPLATE_KEYS.includes(key)) setAt(template, key.split('.'), '/etc/elsewhere')
    expect((await load(template)).config).toEqual((await load()).config)
  })

  it.each([undefined, 'fetching', 'public'])("has a private node if the template's network is %s", async (network) => {
    const { load } = await follower({ ipfs_connector: { embedded: {} } })
    const { config } = await load({ ...TEMPLATE, ipfs_connector: { embedded: network ? { network } : {} } })
    expect(config.ipfs_connector.embedded?.network).toBe('private')
  })

  it('takes exactly the keys that the reference lists, and none names a path, a listener or an API', () => {
    const page = readFileSync(new URL('../../../../docs/reference/follower.md', import.meta.url), 'utf8')
    const listed = [...page.matchAll(/^\| `([\w.]+)` \| (`.*`) \|$/gm)].flatMap(([, section, keys = '']) =>
      keys.split(', ').map((key) => `${section}.${key.slice(1, -1)}`),
    )
    expect(listed).toEqual(TEMPLATE_KEYS)
    expect(KEYS).toEqual(expect.arrayContaining(listed))
    expect(listed.filter((key) => /^(api|observations)|folder|file|multiaddress|endpoint/.test(key))).toEqual([])
  })

  it("accepts a file that Go's init wrote", async () => {
    const { load } = await follower()
    const { config } = await load({ ...JSON.parse(goldenText('service.json')), consensus: TEMPLATE.consensus })
    expect(config.cluster.secret).toHaveLength(32)
  })

  it('prefers the environment to the own file, and that to the template', async () => {
    const own = { cluster: { peername: 'own', monitor_ping_interval: '7s' } }
    const { load } = await follower(own, { CLUSTER_PEERNAME: 'env' })
    const cluster = { peername: 'template', monitor_ping_interval: '5s', state_sync_interval: '9s' }
    expect((await load(merged(TEMPLATE, { cluster }))).config.cluster).toMatchObject({
      peername: 'env',
      monitor_ping_interval: 7_000,
      state_sync_interval: 9_000,
    })
  })

  it('blames the own file for its mistakes', async () => {
    const { folder, load } = await follower({ cluster: { peernam: 'x' } })
    await expect(load()).rejects.toThrow(join(folder, 'service.json'))
  })

  it('reads a gateway URL that Go saved without a scheme', async () => {
    const { source, write, load } = await follower()
    write({ source: source.replace('http://', '') })
    expect((await load()).config.cluster.peer_addresses).toEqual([ADDRESS])
  })
})

describe('a template that trusts everyone', () => {
  const OPEN = merged(TEMPLATE, { consensus: { crdt: { trusted_peers: [TRUSTED, '*'] } } })
  const REFUSED = /anyone who has this template could pin on this machine/

  it('is refused, and not saved', async () => {
    const { load, folder } = await follower()
    await expect(load(OPEN)).rejects.toThrow(REFUSED)
    expect(existsSync(join(folder, 'template.json'))).toBe(false)
  })

  it('does not replace the one that a follower has', async () => {
    const { load } = await follower()
    await load()
    const { config, warnings } = await load(OPEN)
    expect(config.consensus.crdt?.trusted_peers).toEqual([TRUSTED])
    expect(warnings).toMatchObject([{ text: expect.stringMatching(REFUSED) }])
  })

  it('is refused if release 2.0.0 has saved it, until the operator corrects it', async () => {
    const { load, folder, source } = await follower()
    writeFileSync(join(folder, 'template.json'), JSON.stringify({ source, ...OPEN }))
    for (const status of [200, 503]) await expect(load(OPEN, status)).rejects.toThrow(REFUSED)
    expect((await load()).config.consensus.crdt?.trusted_peers).toEqual([TRUSTED])
  })

  it('fails the upgrade check, with a fix that suits release 2.0.0', async () => {
    const { load, folder, source } = await follower()
    await expect(load(OPEN)).rejects.toThrow(REFUSED)
    writeFileSync(join(folder, 'template.json'), JSON.stringify({ source, ...OPEN }))
    const session = await sessionFor({ folder, force: false, logger: new MemoryLogger(), env: {} })
    const lines = (await Array.fromAsync(upgradeFindings(session))).map(findingLine)
    expect(lines.join()).toMatch(/FAIL.*could pin on this machine.*CLUSTER_CRDT_TRUSTEDPEERS/s)
  })

  it.each([
    [{ consensus: { crdt: { trusted_peers: [TRUSTED] } } }, {}, []],
    [{}, { CLUSTER_CRDT_TRUSTEDPEERS: '*' }, [{ text: expect.stringContaining('all peers are trusted') }]],
  ])('is followed with the own choice %j %j', async (own, env, warnings) => {
    expect((await (await follower(own, env)).load(OPEN)).warnings).toMatchObject(warnings)
  })

  it('is refused as the source of a daemon in follower mode, but not of another', async () => {
    const { load, folder } = await follower()
    const consensus = { raft: null, ...(OPEN.consensus as JsonObject) }
    await expect(load(merged(JSON.parse(goldenText('service.json')), { consensus }))).rejects.toThrow(REFUSED)
    const daemon = (env: Record<string, string>) => loadConfig({ folder, env, logger: new MemoryLogger() })
    await expect(daemon({ CLUSTER_FOLLOWERMODE: 'true' })).rejects.toThrow(REFUSED)
    expect((await daemon({})).config.consensus.crdt?.trusted_peers).toContain('*')
  })
})

describe("a template's settings for the load", () => {
  const withKey = (key: string, value: Json, base: JsonObject = TEMPLATE) => {
    const template = structuredClone(base)
    setAt(template, key.split('.'), value)
    return template
  }
  /** A key, a lighter value as written and as read, and a heavier value. */
  const CASES: [string, Json, number, Json][] = [
    ['pin_tracker.stateless.concurrent_pins', 1, 1, 11],
    ['pin_tracker.stateless.max_pin_queue_size', 1_000, 1_000, 2_000_000],
    ['ipfs_connector.embedded.storage_max', '1GB', 1e9, '1PB'],
    ['cluster.scrub_bytes_per_second', 1_000, 1_000, 1e9],
    ['cluster.history_max_bytes', 1e7, 1e7, 1e12],
    ['cluster.history_retention', '48h', 172_800_000, '9999h'],
    ['cluster.connection_manager.high_water', 50, 50, 4_000],
    ['cluster.pubsub.d_factor', 1, 1, 8],
    ['cluster.pubsub.heartbeat_interval', '1m', 60_000, '1s'],
    ['monitor.pubsubmon.check_interval', '1m', 60_000, '1s'],
    ['ipfs_connector.embedded.connect_swarms_delay', '1m', 60_000, '1s'],
    ['ipfs_connector.ipfshttp.connect_swarms_delay', '1m', 60_000, '1s'],
    ['informer.disk.reserve_bytes', 5e9, 5e9, 1],
  ]

  it.each(CASES)('may lower it with %s, but not raise it', async (key, lighter, read, heavier) => {
    const { load, ignored } = await follower(key.includes('embedded') ? { ipfs_connector: { embedded: {} } } : {})
    const { config: usual } = await load()
    expect((await load(withKey(key, lighter))).config).toHaveProperty(key, read)
    expect((await load('busy', 503)).config).toHaveProperty(key, read)
    expect(ignored()).toEqual([])
    for (const value of [heavier, 0, 'lots']) expect((await load(withKey(key, value))).config).toEqual(usual)
    expect(ignored()[0]).toEqual([key])
  })

  it('are those that the reference lists', () => {
    const page = readFileSync(new URL('../../../../docs/reference/follower.md', import.meta.url), 'utf8')
    const listed = [...page.matchAll(/^\| a (lower|higher) value \| (.*) \|$/gm)].flatMap(([, direction, keys = '']) =>
      keys.split(', ').map((key) => [key.slice(1, -1), direction]),
    )
    expect(Object.fromEntries(listed)).toEqual(LOAD_KEYS)
    expect(CASES.map(([key]) => key)).toEqual(Object.keys(LOAD_KEYS))
  })

  it('give way to the own file', async () => {
    const key = 'pin_tracker.stateless.concurrent_pins'
    const { load } = await follower(withKey(key, 20, {}))
    expect((await load(withKey(key, 1))).config).toHaveProperty(key, 20)
  })
})

it('the ignored keys of a template are logged once, without their values and without those that change nothing', async () => {
  const { load, ignored } = await follower()
  const template = merged(TEMPLATE, {
    api: { restapi: { basic_auth_credentials: { admin: 'password' } } },
    cluster: { replication_factor_min: 2, peer_watch_interval: '5000ms', typo: 1, constructor: {} },
    pin_tracker: { stateless: { concurrent_pins: 10 } },
  })
  await load(template)
  await load(template)
  expect(ignored()).toEqual([['cluster.replication_factor_min', 'cluster.typo', 'cluster.constructor', 'api']])
})

describe('a bad template', () => {
  const withCluster = (cluster: JsonObject) => merged(TEMPLATE, { cluster })
  it.each<[string, JsonObject | string, number?]>([
    ['only a cluster in crdt mode', { consensus: { raft: {} } }],
    ['another source', { ...TEMPLATE, source: 'http://127.0.0.1:1' }],
    ['Unix socket', withCluster({ peer_addresses: [`/unix/socket/p2p/${TRUSTED}`] })],
    ['at most 256', withCluster({ peer_addresses: Array(257).fill(ADDRESS) })],
    ['too short', withCluster({ monitor_ping_interval: '1ns' })],
    ['cluster.secret', withCluster({ secret: 'short' })],
    ['larger than 1 MiB', JSON.stringify(TEMPLATE) + ' '.repeat(1 << 20)],
    ['invalid JSON', '<html>'],
    ['(404)', 'gone', 404],
    ['(503)', 'busy', 503],
  ])('fails the first start with "%s", and later ones use the saved template', async (why, template, status) => {
    const { load } = await follower()
    await expect(load(template, status)).rejects.toThrow(why)
    const { config } = await load()
    expect(await load(template, status)).toMatchObject({ config, warnings: [{ text: expect.stringContaining(why) }] })
  })

  it('is not replaced by the saved template of another URL', async () => {
    const { source, write, load } = await follower()
    await load()
    write({ source: `${source}?other` })
    await expect(load('busy', 503)).rejects.toThrow('(503)')
  })
})

it('a stop request ends the fetch of a template', async () => {
  const { server, load } = await follower()
  const stop = new AbortController()
  server.removeAllListeners('request').on('request', () => stop.abort(new Error('stopped')))
  await expect(load(TEMPLATE, 200, stop.signal)).rejects.toThrow(/^stopped$/)
})

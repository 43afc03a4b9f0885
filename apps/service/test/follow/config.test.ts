import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { serviceSchema } from '../../src/config/schema.ts'
import { type JsonObject, leaves, setAt } from '../../src/config/walk.ts'
import { loadFollowerConfig, merged } from '../../src/follow/config.ts'
import { TEMPLATE_KEYS } from '../../src/follow/template.ts'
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
  const load = (template: JsonObject | string = TEMPLATE, status = 200, signal?: AbortSignal) => {
    Object.assign(answer, { status, body: typeof template === 'string' ? template : JSON.stringify(template) })
    return loadFollowerConfig({ name: 'archive', folder, env, logger: new MemoryLogger() }, signal)
  }
  return { folder, source, server, write, load }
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

  it('takes exactly the keys that the guide lists, and none names a path, a listener or an API', () => {
    const page = readFileSync(new URL('../../../../docs/operations/collaborative.md', import.meta.url), 'utf8')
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

  it('warns if all peers are trusted', async () => {
    const { load } = await follower()
    const { warnings } = await load(merged(TEMPLATE, { consensus: { crdt: { trusted_peers: ['*'] } } }))
    expect(warnings).toMatchObject([{ text: expect.stringContaining('all peers are trusted') }])
  })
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

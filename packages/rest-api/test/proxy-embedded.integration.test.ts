import { gunzipSync } from 'node:zlib'
import { ClusterError, type ContentEntry } from '@cluster/interface'
import type { FakeClusterApi } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { restApiConfig } from '../src/http/config.ts'
import { withAccounts } from './busy-accounts.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi } from './server-for-test.ts'

const APP = 'http://localhost:3000'
const DIRECTORY = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const lost = new ClusterError('CONTENT_UNAVAILABLE', { cid: CID, why: 'no peer has the block' })
const entry = (name: string): ContentEntry => ({ name, cid: DIRECTORY, size: 4n, isFolder: false })

/** Reading a path that ends in `early` fails at once, and one that ends in `late` after its first item. */
async function* items<T>(path: string, item: T): AsyncIterable<T> {
  if (path.endsWith('early')) throw lost
  yield item
  if (path.endsWith('late')) throw lost
}

function contentApi() {
  const read = (path: string) => () => items(path, Buffer.alloc(1 << 20, 'a'))
  const fileAt = async (path: string) => ({
    ...entry('a'),
    size: path.endsWith('late') ? 2n << 20n : 1n << 20n,
    read: read(path),
  })
  const dag = { name: 'a', cid: DIRECTORY, block: new Uint8Array(), size: 4n, file: undefined }
  return Object.assign(fakeApi(), {
    fileAt,
    dagAt: async (path: string) => ({ ...dag, car: read(path), tar: read(path) }),
    entriesAt: (path: string) =>
      items(path, path.endsWith('huge') ? Array(40).fill(entry('a'.repeat(1 << 20))) : [entry('b'), entry('a')]),
  })
}

async function setUp(origins = ['*'], api: FakeClusterApi = contentApi(), methods = ['GET', 'POST']) {
  const settings = restApiConfig.parse({ cors_allowed_origins: origins, cors_allowed_methods: methods })
  const { port, post } = await startProxy(() => {}, { api, daemon: false, cors: () => settings })
  const send = async (method: string, path: string, sent: Record<string, string> = {}) => {
    const reply = await rawRequest(port, { method, path: `/api/v0/${path}`, headers: Object.entries(sent) })
    return { ...reply, headers: Object.fromEntries(reply.headers.map(([name, value]) => [name.toLowerCase(), value])) }
  }
  const download = (path: string) => fetch(`http://127.0.0.1:${port}/api/v0/${path}`, { method: 'POST' })
  return { api, post, send, download }
}

describe('reading content', () => {
  const READS = ['cat?', 'get?', 'get?archive=true&compress=true&', 'ls?stream=true&']

  test.each([...READS, 'ls?'])(
    '%s answers 500, which clients take for an error, if it fails at once',
    async (start) => {
      const { post } = await setUp()
      expect(await post(`${start}arg=${CID}/early`)).toMatchObject({
        status: 500,
        body: expect.stringMatching(/no peer/),
      })
    },
  )

  test.each([...READS, 'ls?'])('%s never completes a 200 if it fails later', async (start) => {
    const { download } = await setUp()
    const outcome = download(`${start}arg=${CID}/late`).then(async (res) => [res.status, await res.text()])
    expect(await outcome.catch(() => [])).not.toContain(200)
  })

  test('get compresses an archive, but no bare directory', async () => {
    const { download, post } = await setUp()
    const archive = await (await download(`get?arg=${CID}&a&C&l=9`)).bytes()
    expect(gunzipSync(archive).length).toBe(1 << 20)
    expect((await post(`get?arg=${CID}&C`)).body).toContain('is not a file')
  })

  test.each([
    [`get?arg=${CID}&C&l=0`, 'between 1 and 9'],
    [`get?arg=${CID}&arg=${CID}`, 'at most 1'],
    [`ls?arg=${CID}&S&s`, 'sort-size cannot'],
    [`ls?arg=${CID}/huge`, 'use stream=true'],
    ['ls', 'is required'],
    ['files/stat?arg=/photos', 'no MFS'],
    ['id?arg=other', 'other nodes'],
    ['id?peerid-base=x', 'must be b58mh'],
  ])('%s is refused', async (path, message) => {
    const { post } = await setUp()
    expect(await post(path)).toMatchObject({ status: 400, body: expect.stringContaining(message) })
  })

  test('needs a POST, since a browser sends a GET without an origin', async () => {
    const { send } = await setUp()
    for (const command of ['cat', 'ls', 'get', 'files/stat', 'id'])
      expect((await send('GET', `${command}?arg=${CID}`)).status).toBe(405)
  })
})

describe('a web app', () => {
  const preflight = (origin: string) => ({
    origin,
    'access-control-request-method': 'POST',
    'access-control-request-headers': 'authorization',
  })

  test.each([[['*']], [[]], [['*', 'https://other.example']]])(
    'can do nothing with the origins %j',
    async (origins) => {
      const { api, post, send } = await setUp(origins)
      await post(`pin/add?arg=${CID}`)
      for (const reply of [
        await send('POST', `pin/rm?arg=${CID}`, { origin: APP }),
        await send('POST', `cat?arg=${CID}`, { origin: APP }),
        await send('OPTIONS', 'add', preflight(APP)),
      ]) {
        expect(reply).toMatchObject({ status: 403, body: expect.stringContaining('api.restapi.cors_allowed_origins') })
        expect(reply.headers).not.toHaveProperty('access-control-allow-origin')
      }
      expect(api.pinset.has(CID)).toBe(true)
    },
  )

  test('cannot unpin from an origin that the REST API allows only to read', async () => {
    const { send } = await setUp([APP], contentApi(), ['GET'])
    const reply = await send('POST', `pin/rm?arg=${CID}`, { origin: APP })
    expect(reply).toMatchObject({ status: 403, body: expect.stringContaining('POST in its cors_allowed_methods') })
  })

  test.each([[[APP]], [['*', 'http://localhost:*']]])('is allowed in by the origins %j alone', async (origins) => {
    const { send } = await setUp(origins)
    const headers = { 'access-control-allow-origin': APP }
    expect(await send('OPTIONS', 'add', preflight(APP))).toMatchObject({ status: 204, headers })
    for (const command of ['pin/add', 'cat', 'pin/rm'])
      expect(await send('POST', `${command}?arg=${CID}`, { origin: APP })).toMatchObject({ status: 200, headers })
    expect(await send('POST', 'swarm/peers', { origin: APP })).toMatchObject({ status: 501, headers })
    expect((await send('POST', 'pin/ls', { origin: 'https://other.example' })).status).toBe(403)
  })

  test('may send a token, and read why it needs one', async () => {
    const api = withAccounts(contentApi())
    Object.assign(api.accounts, { isEnabled: true })
    const { send } = await setUp([APP], api)
    const allowed = { 'access-control-allow-headers': 'authorization' }
    expect(await send('OPTIONS', 'add', preflight(APP))).toMatchObject({ status: 204, headers: allowed })
    const headers = { 'access-control-allow-origin': APP }
    expect(await send('POST', 'pin/ls', { origin: APP })).toMatchObject({ status: 401, headers })
  })

  test("is not allowed in from the gateway's pages by a wildcard", async () => {
    const gateway = () => ({ url: 'http://sites.example', hasSubdomains: true, domains: ['sites.example'] })
    const { send } = await setUp(['http://*'], Object.assign(contentApi(), { gateway }))
    const { status, headers } = await send('POST', 'pin/ls', { origin: 'http://blog.sites.example' })
    expect([status, headers['access-control-allow-origin']]).toEqual([403, undefined])
  })

  test("is left to the daemon's settings if there is one", async () => {
    const cors = () => restApiConfig.parse({ cors_allowed_origins: [APP] })
    const { post } = await startProxy((_, res) => res.end(), { cors })
    expect((await post('pin/ls', undefined, [['Origin', APP]])).body).toContain('API.HTTPHeaders')
  })
})

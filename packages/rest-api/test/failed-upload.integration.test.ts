import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { type AddedOutput, ClusterError } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { UPLOAD_TOKEN, withAccounts } from './busy-accounts.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const MULTIPART = 'multipart/form-data; boundary=b'
const BODY = '--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nx\r\n--b--\r\n'
const REFUSAL = new ClusterError('QUOTA_EXCEEDED', { quota: 'pins', limit: 1, needed: 2 })
const GO = { 'user-agent': 'Go-http-client/1.1' }

const RESULT: AddedOutput = { name: 'd/f', cid: CID, bytes: undefined, size: 3n, allocations: undefined }

async function* failLate(): AsyncGenerator<AddedOutput> {
  yield RESULT
  throw REFUSAL
}

describe.each([
  '/add',
  '/add?format=car',
  '/add/blocks',
  '/api/v0/add',
  '/api/v0/block/put?pin=true',
  '/api/v0/dag/put?pin=true',
])('a late failure of POST %s', (path) => {
  async function setUp() {
    const pin = () => Promise.reject(REFUSAL)
    const api = Object.assign(fakeApi(), {
      add: failLate,
      addCar: failLate,
      addBlocks: failLate,
      missingBlocks: async () => [],
      pin,
    })
    const stored = JSON.stringify({ Key: CID, Size: 1, Cid: { '/': CID } })
    const { port } = await (path.startsWith('/api')
      ? startProxy((_, res) => res.end(stored), { api, allowAnonymous: true })
      : startServer(api, {}, undefined, { allowAnonymous: true }))
    const headers = { 'content-type': path === '/add/blocks' ? UPLOAD_TYPE : MULTIPART }
    const request = { method: 'POST', headers, body: BODY }
    return {
      fetched: () => fetch(`http://127.0.0.1:${port}${path}`, request),
      raw: (more: Record<string, string> = {}) =>
        rawRequest(port, { ...request, path, headers: Object.entries({ ...headers, ...more }) }),
    }
  }

  test('is the last line of a response that stays incomplete', async () => {
    const { fetched, raw } = await setUp()
    const response = await fetched()
    expect(response.headers.get('connection')).not.toBe('close')
    await expect(response.text()).rejects.toThrow()
    await expect(raw()).rejects.toThrow(/^no answer.*quota exceeded[^\n]*\n\r\n$/s)
  })

  test('is a trailer for a client that reads trailers, unless a reverse proxy may drop it', async () => {
    const { raw } = await setUp()
    for (const headers of [GO, { te: 'trailers' }]) {
      const { body, trailers } = await raw(headers)
      expect(trailers).toEqual([['X-Stream-Error', expect.stringContaining('quota exceeded')]])
      expect(body).not.toContain('quota exceeded')
    }
    const proxied = raw({ ...GO, 'x-forwarded-for': '192.0.2.1' })
    if (path.includes('/put')) await expect(proxied).rejects.toThrow('no answer')
    else expect((await proxied).status).toBe(path.startsWith('/api') ? 500 : 409)
  })
})

describe('behind a reverse proxy, the response to a slow upload', () => {
  /** Reports one result a minute before the body ends, and then runs `finish`. */
  async function slowUpload(finish: (wait: (ms: number) => Promise<unknown>) => Promise<unknown>) {
    const api = fakeApi()
    const { url, clock } = await startServer(api, {}, undefined, { allowAnonymous: true })
    const headers = { ...GO, 'content-type': MULTIPART, 'content-length': BODY.length, 'x-forwarded-proto': 'https' }
    const request = httpRequest(`${url}/add`, { method: 'POST', headers })
    api.add = async function* (sources) {
      yield RESULT
      await clock.advance(60_000)
      request.end(BODY)
      for await (const source of sources) if (source.type === 'file') await text(source.content)
      await finish((ms) => clock.advance(ms))
      yield { ...RESULT, name: 'd' }
    }
    request.flushHeaders()
    const response: IncomingMessage = (await once(request, 'response'))[0]
    return response
  }

  test('does not start before the body has arrived, so a refusal has its status', async () => {
    expect((await slowUpload(() => Promise.reject(REFUSAL))).statusCode).toBe(409)
  })

  test('has all results in order', async () => {
    expect(await text(await slowUpload(async () => {}))).toMatch(/^{"name":"d\/f".*\n{"name":"d".*\n$/)
  })

  test('starts if the commit is slow too, and is then broken by a failure', async () => {
    const response = await slowUpload((wait) => wait(10_000).then(() => Promise.reject(REFUSAL)))
    expect(response.statusCode).toBe(200)
    await expect(text(response)).rejects.toThrow('aborted')
  })
})

test('the status of POST /upload tells of a failure however late it comes', async () => {
  const api = withAccounts(fakeApi())
  const { url, clock } = await startServer(api)
  api.add = async function* () {
    await clock.advance(60_000)
    yield* failLate()
  }
  const headers = { 'content-type': MULTIPART, authorization: `Bearer ${UPLOAD_TOKEN}` }
  expect((await fetch(`${url}/upload`, { method: 'POST', headers, body: BODY })).status).toBe(409)
})

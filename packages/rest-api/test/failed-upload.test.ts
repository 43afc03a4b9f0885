import { type AddedOutput, ClusterError } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const MULTIPART = 'multipart/form-data; boundary=b'
const BODY = '--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nx\r\n--b--\r\n'
const REFUSAL = new ClusterError('QUOTA_EXCEEDED', { quota: 'pins', limit: 1, needed: 2 })
const GO = { 'user-agent': 'Go-http-client/1.1' }

async function* failLate(): AsyncGenerator<AddedOutput> {
  yield { name: 'd/f', cid: CID, bytes: undefined, size: 3n, allocations: undefined }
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
      ? startProxy((_, res) => res.end(stored), { api })
      : startServer(api))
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
    await expect(raw({ ...GO, 'x-forwarded-for': '192.0.2.1' })).rejects.toThrow('no answer')
  })
})

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { ClusterApi } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createRestServer, type RestServer, restApiConfig } from '../src/index.ts'
import { RECORDED_AUTH } from './golden-auth.ts'
import { DIFFERENCES, EMPTY_FORMS } from './golden-differences.ts'
import { type RawResponse, rawRequest, readingTrailers } from './raw-request.ts'
import { type Recording, recordedApi } from './recorded-api.ts'
import { fakeApi, portOf } from './server-for-test.ts'

const recordings: Recording[] = JSON.parse(readFileSync(new URL('golden/rest.json', import.meta.url), 'utf8'))

const folder = mkdtempSync(join(tmpdir(), 'golden-'))
const socket = join(folder, 'api.sock')
const LISTEN = { http_listen_multiaddress: ['/ip4/127.0.0.1/tcp/0', `/unix${socket}`] }
/** The `restapi` settings that the Go peer used for the recordings with authentication enabled. */
const AUTH = { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...RECORDED_AUTH }

/** The fake API for the recording that is being replayed. */
let current: Partial<ClusterApi> = fakeApi()
const api = new Proxy({} as ClusterApi, { get: (_target, name) => Reflect.get(current, name) })
const clock = new VirtualClock()
const serverOf = (section: object): RestServer =>
  createRestServer({ api, clock, logger: new MemoryLogger() }, restApiConfig.parse(section))
const plain = serverOf(LISTEN)
const withCredentials = serverOf(AUTH)

beforeAll(async () => {
  await plain.start()
  await withCredentials.start()
})
afterAll(async () => {
  await plain.stop()
  await withCredentials.stop()
  rmSync(folder, { recursive: true })
})

const bodyOf = ({ body, body_base64, body_gzip_base64 }: Recording['request']): Uint8Array | string | undefined => {
  if (body_base64 !== undefined) return Buffer.from(body_base64, 'base64')
  if (body_gzip_base64 !== undefined) return gunzipSync(Buffer.from(body_gzip_base64, 'base64'))
  return body
}

const play = async (recording: Recording): Promise<RawResponse> => {
  const { request, cluster } = recording
  current = recordedApi(recording)
  // Advance the clock to reset this server's rate limit for failed logins. The recorded Go peer had no such limit.
  if (cluster === 'auth') await clock.advance(60_000)
  const server = cluster === 'auth' ? withCredentials : plain
  const target = request.over === 'unix socket' ? socket : portOf(server.addresses[0] ?? '')
  return rawRequest(target, readingTrailers({ ...request, body: bodyOf(request) }))
}

/** Header lines, without those that are expected to differ. */
const comparable = (headers: readonly (readonly [string, string])[], ignored: readonly string[]) =>
  headers
    .filter(([name]) => !['date', ...ignored].includes(name.toLowerCase()))
    .map(([name, value]) => `${name}: ${value}`)
    .sort()

const isStatus = (body: string) => body.includes('"peer_map"')
const comparableBody = (body: string): string => (isStatus(body) ? body.replace(EMPTY_FORMS, ':empty') : body)

describe('recorded responses of the Go cluster', () => {
  for (const recording of recordings) {
    test(recording.name, async () => {
      const res = await play(recording)
      const difference = DIFFERENCES.get(recording.name)
      const { status, headers, body, trailers } = { ...recording.response, ...difference?.response }
      const ignored = ['x-cluster-error', 'x-cluster-applied-index', 'x-cluster-age-ms']
      // Ignore `Content-Length` where the body may differ from the recording. The body is compared separately.
      if (isStatus(body) || difference !== undefined) ignored.push('content-length')
      if (res.status === 204) ignored.push('trailer')
      expect(res.status).toBe(status)
      expect(comparableBody(res.body)).toBe(comparableBody(body))
      expect(comparable(res.headers, ignored)).toEqual(comparable(headers, ignored))
      expect(res.trailers).toEqual(trailers)
    })
  }
})

test('every difference belongs to a recording and to a row of docs/reference/compatibility.md', () => {
  const names = new Set(recordings.map(({ name }) => name))
  const rows = readFileSync(new URL('../../../docs/reference/compatibility.md', import.meta.url), 'utf8')
  for (const [name, { row }] of DIFFERENCES) {
    expect(names).toContain(name)
    expect(rows).toContain(`| ${row} |`)
  }
})

import { readFileSync } from 'node:fs'
import type { ClusterApi } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { restApiConfig } from '../src/index.ts'
import { createPinningService, type PinningService } from '../src/pinning-service/index.ts'
import { RECORDED_AUTH } from './golden-auth.ts'
import type { Difference } from './golden-differences.ts'
import { rawRequest } from './raw-request.ts'
import type { Recording } from './recorded-api.ts'
import { clusterBehindService } from './recorded-service.ts'
import { portOf } from './server-for-test.ts'

const recordings: Recording[] = JSON.parse(readFileSync(new URL('golden/pinsvc.json', import.meta.url), 'utf8'))

const refused = (reason: string): Partial<Recording['response']> => ({
  status: 400,
  body: `${JSON.stringify({ error: { reason } })}\n`,
  headers: [
    ['Content-Type', 'application/json'],
    ['Vary', 'Origin'],
  ],
})
const badFilter = { row: 'Bad filter in `GET /pins`', response: { status: 400 } }
const accepted = { row: 'Status of `POST /pins` and `POST /pins/ID`', response: { status: 202 } }
const noCid = { row: '`POST /pins` without `cid`', response: refused('error decoding request body: cid is missing') }

const DIFFERENCES = new Map<string, Difference>([
  ...['after-bad', 'cid-bad', 'limit-bad', 'name-long', 'status-bad'].map(
    (name) => [`ps-list-${name}`, badFilter] as const,
  ),
  [
    'ps-list-meta-bad',
    {
      row: badFilter.row,
      response: refused(
        "error unmarshalling 'meta' query param: nope: Unexpected token 'o', \"nope\" is not valid JSON",
      ),
    },
  ],
  ...['ps-add', 'ps-add-again', 'ps-add-name255', 'three-ps-add', 'ps-replace-same'].map(
    (name) => [name, accepted] as const,
  ),
  ['ps-add-nocid', noCid],
  ['ps-add-nullcid', noCid],
  [
    'ps-add-notjson',
    {
      row: 'Clearer messages',
      response: refused('error decoding request body: Unexpected token \'o\', "nope" is not valid JSON'),
    },
  ],
])

let cluster: ClusterApi
const api = new Proxy({} as ClusterApi, { get: (_target, name) => Reflect.get(cluster, name) })
const serviceOf = (section: object): PinningService =>
  createPinningService(
    { api, clock: new VirtualClock(0), logger: new MemoryLogger() },
    restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...section }),
  )
const plain = serviceOf({})
const withCredentials = serviceOf(RECORDED_AUTH)

beforeAll(async () => {
  await plain.start()
  await withCredentials.start()
})
afterAll(async () => {
  await plain.stop()
  await withCredentials.stop()
})

const lines = (headers: readonly (readonly [string, string])[]) =>
  headers
    .filter(([name]) => !['date', 'content-length', 'x-cluster-error'].includes(name.toLowerCase()))
    .map(([name, value]) => `${name}: ${value}`)
    .sort()

/**
 * Normalizes a body for comparison. Sorts lists, and drops timestamps because this server adds milliseconds to them.
 */
const comparable = (body: string): string => {
  const text = body.replaceAll(/"created":"[^"]+"/g, '"created":""')
  if (!text.includes('"results":[{')) return text
  const { count, results } = JSON.parse(text)
  return JSON.stringify({ count, results: results.map((pin: object) => JSON.stringify(pin)).sort() })
}

describe('recorded responses of the Go cluster', () => {
  for (const recording of recordings) {
    test(recording.name, async () => {
      cluster = clusterBehindService(recording)
      const service = recording.cluster === 'auth' ? withCredentials : plain
      const res = await rawRequest(portOf(service.addresses[0] ?? ''), recording.request)
      const { status, headers, body } = { ...recording.response, ...DIFFERENCES.get(recording.name)?.response }
      expect(res.status).toBe(status)
      expect(comparable(res.body)).toBe(comparable(body))
      expect(lines(res.headers)).toEqual(lines(headers))
    })
  }
})

test('every difference belongs to a recording and to a row of docs/reference/compatibility.md', () => {
  const rows = readFileSync(new URL('../../../docs/reference/compatibility.md', import.meta.url), 'utf8')
  for (const [name, { row }] of DIFFERENCES) {
    expect(recordings.map((recording) => recording.name)).toContain(name)
    expect(rows.includes(`| ${row} |`), row).toBe(true)
  }
})

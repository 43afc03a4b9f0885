import { PATH_NAMESPACES } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { busyCluster, CID } from './busy-cluster.ts'
import { checkDocumented } from './documented.ts'
import { rawRequest } from './raw-request.ts'
import { routeNameOf } from './recorded-api.ts'
import { startServer } from './server-for-test.ts'

const REQUESTS = 50
const PIECES = [
  '',
  '0',
  '-1',
  '1',
  '1.5',
  '1e9',
  '99999999999999999999',
  'true',
  'false',
  'null',
  'NaN',
  'undefined',

  'all',
  'pin',
  'pinned',
  'error',
  ',',
  '=',
  '&',
  ';',
  '+',
  '%',
  '%zz',
  '%00',
  '%0d%0a',
  '%ff%fe',
  '%c0%80',
  '%2F',
  '%2e%2e',
  CID,
  `z${CID}`,
  'bafy',
  'B',
  '12D3KooW',
  '1',
  'Qm',
  '/ip4/1.2.3.4/p2p/x',
  '/p2p',
  '2035-01-02T03:04:05Z',
  '1h',
  '0001-01-01T00:00:00Z',
  '9999-12-31T23:59:59.999999999+23:59',
  '2026-02-30T00:00:00Z',
  '1970-01-01T00:00:00Z',

  'a'.repeat(300),
  '"',
  '<',
  '\\',
  '__proto__',
  'constructor',
  'meta-',
  '../',
  './',
  '*',
  ':',
  '~',
  '$&',
  '{}',
  '[]',
]
/** Statuses that come from the server rather than a route: redirects, wrong methods and unknown `Expect` headers. */
const SERVER_STATUSES = new Set([301, 307, 405, 417])

/** A malformed request may get any status but a server error. */
const isProper = (status: number): boolean => status >= 200 && status < 500

const anything = (random: SeededRandom): string =>
  Array.from({ length: random.int(0, 3) }, () => random.pick(PIECES)).join('')

const pathOf = (route: Route, random: SeededRandom): string =>
  route.path
    .replace(':namespace', () => (random.chance(0.8) ? random.pick(PATH_NAMESPACES) : anything(random)))
    .replace('*', () => [random.chance(0.5) ? CID : anything(random), anything(random)].join('/'))
    .replace(/:\w+/g, () => (random.chance(0.3) ? CID : anything(random)))

const queryOf = (route: Route, random: SeededRandom): string => {
  const names = [...route.query.map(({ name }) => name), 'meta-x', anything(random)]
  return Array.from({ length: random.int(0, 4) }, () => `${random.pick(names)}=${anything(random)}`).join('&')
}

const bodyOf = (route: Route, random: SeededRandom): { body?: string; headers: [string, string][] } => {
  if (route.body === undefined && random.chance(0.7)) return { headers: [] }
  const type = random.pick(['application/json', 'multipart/form-data; boundary=b', 'multipart/form-data', 'x', ''])
  const heads = [
    '--b\r\n',
    '--b--',
    '{"peer_id":',
    'Content-Disposition: form-data; filename=',
    '\r\n',
    '\r\n\r\n',
    '"',
    '}',
  ]
  const body = Array.from({ length: random.int(0, 8) }, () => random.pick([...heads, anything(random)])).join('')
  return { body, headers: type === '' ? [] : [['Content-Type', type]] }
}

const HEADERS = [
  'Accept',
  'Last-Event-ID',
  'Authorization',
  'Origin',
  'Range',
  'If-None-Match',
  'Expect',
  `X-${'y'.repeat(200)}`,
]
const HEADER_VALUES = [
  'application/x-ndjson',
  '*/*;q=0',
  ',',
  ';q',
  'Bearer x.y.z',
  'Basic !',
  'http://x',
  'bytes=0-1',
  '99',
]

const headersOf = (random: SeededRandom): [string, string][] =>
  Array.from({ length: random.int(0, 3) }, () => [
    random.pick(HEADERS),
    random.chance(0.7) ? random.pick(HEADER_VALUES) : anything(random).replace(/[^\x20-\x7e]/g, ''),
  ])

/**
 * Whether an error body comes from the fake cluster, which cannot resolve IPFS paths and reports that as an IPFS daemon
 * error.
 */
const blamesIpfs = (body: string): boolean => /no link named/.test(body)

describe('no request makes the server fail or hang', () => {
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    test.each([1, 2])(`${name}, seed %i`, async (seed) => {
      const random = new SeededRandom(seed)
      const { port, logger } = await startServer(await busyCluster())
      for (let i = 0; i < REQUESTS; i++) {
        const target = `${pathOf(route, random)}?${queryOf(route, random)}`.replace(/[\r\n \0]/g, '')
        const path = target.startsWith('/') ? target : `/${target}`
        const { body, headers } = bodyOf(route, random)
        const request = { method: route.method, path, body, headers: [...headers, ...headersOf(random)] }
        const response = await rawRequest(port, request)
        const proper = isProper(response.status) || blamesIpfs(response.body) || lateAddError(name, response.body)
        const matched = routeNameOf({ method: route.method, path, headers: [] })
        if (matched !== undefined && !SERVER_STATUSES.has(response.status)) checkDocumented(matched, response)
        expect(proper, `${route.method} ${path}: ${response.status} ${response.body}`).toBe(true)
      }
      expect(logger.lines.filter(({ level }) => level === 'error')).toEqual([])
    })
  }
})

/**
 * Whether a 500 is expected: if the response is not streamed, every failed add gets that status
 * (docs/internals/go/rest.md#responses-to-an-add).
 */
const lateAddError = (name: string, body: string): boolean =>
  name === 'add' && /multipart|no files|symlink|CAR|CID Version|MIME/.test(body)

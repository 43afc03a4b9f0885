import { describe, expect, test } from 'vitest'
import { CID } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

type Headers = readonly (readonly [string, string])[]

const GATEWAY = { url: 'https://pages.example', hasSubdomains: true, domains: ['pages.example'] }

const USERS = { basic_auth_credentials: { a: 'b' } }
const WITH_PASSWORD: Headers = [
  ['Origin', 'https://any.example'],
  ['Authorization', `Basic ${btoa('a:b')}`],
]

const pinFrom = async (headers: Headers, config: Record<string, unknown> = {}, method = 'POST') => {
  const api = Object.assign(fakeApi(), { gateway: () => GATEWAY })
  const { port } = await startServer(api, config)
  const own = headers.map(([name, value]) => [name, value.replace('PORT', String(port))] as const)
  const { status, body } = await rawRequest(port, { method, path: `/pins/${CID}`, headers: own })
  return { status, body, isDone: api.calls.length > 0 }
}

describe('CSRF protection', () => {
  test.each<[string, Headers]>([
    ['from another site', [['Origin', 'https://evil.example']]],
    ['from an opaque origin', [['Origin', 'null']]],
    ['from another port on this machine', [['Origin', 'http://127.0.0.1:1']]],
    ['from another site, without an Origin header', [['Sec-Fetch-Site', 'cross-site']]],
  ])('rejects a request %s', async (_, headers) => {
    for (const method of ['GET', 'POST', 'DELETE']) {
      const { status, body, isDone } = await pinFrom(headers, { cors_allowed_methods: [method] }, method)
      expect([status, isDone]).toEqual([403, false])
      expect(body).toContain('cors_allowed_origins')
    }
  })

  test.each(['https://blog.pages.example', 'http://blog.pages.example.:8090', 'null'])(
    'no wildcard lets the gateway page %s write, but its exact origin does',
    async (origin) => {
      const from = (...cors_allowed_origins: string[]) =>
        pinFrom([['Origin', origin]], { cors_allowed_origins, cors_allowed_methods: ['POST'] })
      expect(await from('*', 'https://*', 'http://*', 'nul*')).toMatchObject({ status: 403, isDone: false })
      expect(await from(origin)).toMatchObject({ status: 200, isDone: true })
    },
  )

  test.each<[string, Headers, Record<string, unknown>]>([
    ['without an origin, as from a script', [], {}],
    [
      'from the same origin',
      [
        ['Host', '127.0.0.1:PORT'],
        ['Origin', 'http://127.0.0.1:PORT'],
        ['Sec-Fetch-Site', 'same-origin'],
      ],
      {},
    ],
    [
      'from the same origin on localhost',
      [
        ['Host', 'localhost:PORT'],
        ['Origin', 'http://localhost:PORT'],
      ],
      {},
    ],
    [
      'from an allowed origin',
      [['Origin', 'https://app.example']],
      { cors_allowed_origins: ['https://*.example', 'https://app.example'] },
    ],
    [
      'from any origin with a password, if CORS allows the method',
      WITH_PASSWORD,
      { ...USERS, cors_allowed_methods: ['GET', 'POST'] },
    ],
  ])('accepts a write %s', async (_, headers, config) => {
    expect(await pinFrom(headers, config)).toMatchObject({ status: 200, isDone: true })
  })

  test.each([[{}], [{ cors_allowed_origins: [], cors_allowed_methods: [] }]])(
    'with %j, a page cannot write with a password that the browser has stored',
    async (config) => {
      expect(await pinFrom(WITH_PASSWORD, { ...USERS, ...config })).toMatchObject({ status: 403, isDone: false })
    },
  )
})

test('any page that has a password can read, and learns of a wrong one', async () => {
  const { port } = await startServer(fakeApi(), USERS)
  for (const [headers, status] of [
    [WITH_PASSWORD, 200],
    [WITH_PASSWORD.slice(0, 1), 401],
  ] as const)
    expect(await rawRequest(port, { path: `/pins/${CID}`, headers })).toMatchObject({
      status,
      headers: expect.arrayContaining([['Access-Control-Allow-Origin', '*']]),
    })
})

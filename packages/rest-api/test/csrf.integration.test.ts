import { describe, expect, test } from 'vitest'
import { CID } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

type Headers = readonly (readonly [string, string])[]

const GATEWAY = { url: 'https://pages.example', hasSubdomains: true, domains: ['pages.example'] }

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
    [
      'through DNS rebinding',
      [
        ['Host', 'evil.example:PORT'],
        ['Origin', 'http://evil.example:PORT'],
      ],
    ],
  ])('rejects a write %s', async (_, headers) => {
    for (const method of ['POST', 'DELETE']) {
      const { status, body, isDone } = await pinFrom(headers, {}, method)
      expect([status, isDone]).toEqual([403, false])
      expect(body).toContain('cors_allowed_origins')
    }
    expect(await pinFrom(headers, {}, 'GET')).toMatchObject({ status: 200, isDone: true })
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
      'from any origin, if CORS allows the method',
      [['Origin', 'https://any.example']],
      { cors_allowed_methods: ['GET', 'POST'] },
    ],
  ])('accepts a write %s', async (_, headers, config) => {
    expect(await pinFrom(headers, config)).toMatchObject({ status: 200, isDone: true })
  })
})

describe('the pins of a peer that has a gateway', () => {
  const page: Headers = [['Origin', 'https://app.example']]
  const get = async (path: string, headers: Headers, config: Record<string, unknown> = {}, hidesPins = true) => {
    const api = Object.assign(fakeApi(), { gateway: () => GATEWAY })
    const { port } = await startServer(api, config, undefined, { hidesPins })
    const response = await rawRequest(port, { path, headers })
    return [
      response.status,
      response.headers.find(([name]) => name.toLowerCase() === 'access-control-allow-origin')?.[1],
    ]
  }

  test.each(['/allocations', '/pins'])('are hidden at %s from a page that is not listed', async (path) => {
    expect((await get(path, page))[1]).toBeUndefined()
    const cors_allowed_origins = ['*', 'https://*.example']
    expect((await get(path, [['Origin', 'https://blog.pages.example']], { cors_allowed_origins }))[1]).toBeUndefined()
    expect((await get(path, page, { cors_allowed_origins }))[1]).toBe('https://app.example')
  })

  test('stay readable for web apps if the configuration does not set `serve`', async () => {
    const browser: Headers = [...page, ['Host', 'api.example'], ['Accept-Language', 'en']]
    expect(await get(`/pins/${CID}`, browser, {}, false)).toEqual([200, '*'])
  })

  test('are refused to a browser under a domain that is not listed', async () => {
    const browser: Headers = [
      ['Host', 'other.example'],
      ['Accept-Language', 'en'],
    ]
    expect((await get('/allocations', browser))[0]).toBe(403)
    expect((await get('/health', browser))[0]).toBe(204)
  })

  test('are shown to any page that has a password, which also learns of a wrong one', async () => {
    const config = { basic_auth_credentials: { a: 'b' } }
    expect(await get(`/pins/${CID}`, [...page, ['Authorization', `Basic ${btoa('a:b')}`]], config)).toEqual([200, '*'])
    expect(await get('/pins', page, config)).toEqual([401, '*'])
  })
})

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { type IncomingMessage, request } from 'node:http'
import { type AccessToken, type ClusterApi, ClusterError, SCOPES, type Scope } from '@cluster/interface'
import { ACCOUNT_HEADER, type Access, missingScope, ROUTES, type Route } from '@cluster/interface/api'
import { unlessAborted } from '@cluster/runtime'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { type FastifyInstance, fastify } from 'fastify'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { prepareScope } from '../src/http/api-scope.ts'
import { createRestServer, restApiConfig } from '../src/index.ts'
import { createPinningService } from '../src/pinning-service/index.ts'
import { routesOf } from '../src/pinning-service/plugin.ts'
import { INTERCEPTED } from '../src/proxy/handler.ts'
import { REQUEST, TOKEN, viewOfFake, withAccounts } from './busy-accounts.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf } from './server-for-test.ts'

type Headers = Readonly<Record<string, string>>

const USERS = { alice: 'secret' }
const ALICE = { authorization: `Basic ${btoa('alice:secret')}` }
const MULTIPART = { 'content-type': 'multipart/form-data; boundary=b' }

const sender =
  (port: number) =>
  async (line: string, headers: Headers = {}, body?: string) => {
    const [method = '', path = ''] = line.split(' ')
    const response = await rawRequest(port, { method, path, body, headers: Object.entries(headers) })
    return { ...response, header: (name: string) => response.headers.find(([key]) => key.toLowerCase() === name)?.[1] }
  }

/** Starts all three APIs on a cluster whose tokens the test controls. */
async function setUp(section: object = { basic_auth_credentials: USERS }) {
  const api = withAccounts(fakeApi())
  const view = Object.assign(fakeApi(), { requests: api.viewOf().requests })
  const tokens = new Map<string, AccessToken | ClusterError>()
  const listeners = new Set<() => void>()
  const accounts = Object.assign(api.accounts, {
    isEnabled: true,
    onChange: (listener: () => void) => {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    authenticate: (text: string) => {
      const token = tokens.get(text) ?? new ClusterError('TOKEN_INVALID', { why: 'unknown' })
      if (token instanceof ClusterError) throw token
      return token
    },
  })
  const viewOf = vi.spyOn(api, 'viewOf').mockReturnValue(viewOfFake(view))
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', ...section })
  const start = async (create: typeof createPinningService) => {
    const server = create({ api, clock, logger }, config)
    await server.start()
    onTestFinished(() => server.stop())
    return portOf(server.addresses[0] ?? '')
  }
  const daemon = await startProxy((_, res) => res.end('{}'), { api, users: () => config.basic_auth_credentials })
  const ports = { rest: await start(createRestServer), service: await start(createPinningService), proxy: daemon.port }
  const issue = (scopes: readonly Scope[], more: Partial<AccessToken> = {}) => {
    const text = `ipfsc_${tokens.size}`
    tokens.set(text, { ...TOKEN, scopes, ...more })
    return { authorization: `Bearer ${text}` }
  }
  return {
    api,
    view,
    viewOf,
    accounts,
    clock,
    logger,
    daemon,
    ports,
    issue,
    rest: sender(ports.rest),
    service: sender(ports.service),
    proxy: sender(ports.proxy),
    end: (
      { authorization }: { authorization: string },
      error: ClusterError = new ClusterError('TOKEN_INVALID', { why: 'revoked' }),
    ) => tokens.set(authorization.replace('Bearer ', ''), error),
    changed: () => {
      for (const listener of listeners) listener()
    },
  }
}

/** Starts a request. With `partialBody`, the upload never ends. */
function begin(port: number, line: string, headers: Headers, partialBody?: string) {
  const [method, path] = line.split(' ')
  const sent = request({ host: '127.0.0.1', port, method, path, headers: { host: 'golden', ...headers }, agent: false })
  onTestFinished(() => void sent.destroy())
  const state = { isClosed: false, response: undefined as IncomingMessage | undefined }
  sent.on('error', () => {}).on('close', () => Object.assign(state, { isClosed: true }))
  sent.on('response', (response) => Object.assign(state, { response: response.resume() }))
  if (partialBody === undefined) sent.end()
  else sent.write(partialBody)
  return { state, sent }
}
const until = (check: () => boolean) => eventually(check, { intervalMs: 1 })
const cookieOf = ({ header }: { header(name: string): string | undefined }) => ({
  cookie: header('set-cookie')?.split(';')[0] ?? '',
})

test('a route that declares no scope does not start', async () => {
  const app = fastify().register(async (scope) => {
    const config = restApiConfig.parse({})
    prepareScope(scope, {
      cluster: fakeApi(),
      config: () => config,
      clock: new VirtualClock(),
      logger: new MemoryLogger(),
      errorBody: String,
      unmatchedStatus: () => 404 as const,
      answersAll: false,
    })
    scope.get('/new', async () => '')
  })
  await expect(app.ready()).rejects.toThrow('GET /new declares no scope')
})

test('the proxy checks its commands before it listens', async () => {
  const command = INTERCEPTED.get('pin/ls') ?? { access: undefined }
  const { access } = command
  onTestFinished(() => void Object.assign(command, { access }))
  Object.assign(command, { access: undefined })
  await expect(startProxy((_, res) => res.end())).rejects.toThrow('pin/ls declares no scope')
})

test.each([
  ['REST API', createRestServer],
  ['pinning service', createPinningService],
])('the %s checks its routes before it listens', async (_, create) => {
  const dropScope = (message: unknown) =>
    (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', (route) => {
      if (route.url === '/pins') route.config = {}
    })
  subscribe('fastify.initialization', dropScope)
  onTestFinished(() => void unsubscribe('fastify.initialization', dropScope))
  const server = create({ api: fakeApi() }, restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }))
  onTestFinished(() => server.stop())
  await expect(server.start()).rejects.toThrow('GET /pins declares no scope')
  expect(server.addresses).toEqual([])
})

describe('a refusal does not wait for the body', () => {
  type Row = readonly [line: string, access: Access]
  const rowOf = ({ method, path, access }: Pick<Route, 'method' | 'path' | 'access'>): Row => [
    `${method} ${path.replace(':namespace', 'ipfs').replace(/:\w+|\*/g, CID)}`,
    access,
  ]
  const tables = {
    rest: [...Object.values<Route>(ROUTES).map(rowOf), ['POST /unknown', 'any']],
    service: routesOf(async () => expect.fail('the handler has run')).map(rowOf),
    proxy: [
      ...INTERCEPTED.entries().map(([name, { access }]): Row => [`POST /api/v0/${name}?pin=true`, access]),
      ['POST /api/v0/config/replace', 'admin'],
    ],
  } satisfies Record<string, readonly Row[]>

  test.each(['rest', 'service', 'proxy'] as const)('on any route: %s', async (name) => {
    const { ports, issue, api, view, daemon } = await setUp()
    /** The body never ends, and the clock stands still, so a route that reads it first never responds. */
    const statusOf = async (line: string, credentials: Headers) => {
      const headers = { ...credentials, 'content-type': 'application/json', 'content-length': '2' }
      const { state, sent } = begin(ports[name], line, headers, '{')
      await expect.poll(() => state.response, { interval: 1, message: `${line} waits for its body` }).toBeDefined()
      sent.destroy()
      return state.response?.statusCode
    }
    for (const [line, access] of tables[name].filter(([, access]) => access !== 'open')) {
      expect(await statusOf(line, {}), line).toBe(401)
      const lacking = SCOPES.map((one) => [one]).filter((scopes) => missingScope(access, scopes) !== undefined)
      for (const scopes of lacking) expect(await statusOf(line, issue(scopes)), `${line} with ${scopes}`).toBe(403)
    }
    expect([api.calls, view.calls, daemon.seen]).toEqual([[], [], []])
  })
})

describe('a token', () => {
  test('is served from its view, under a name that identifies it', async () => {
    const { api, view, viewOf, rest, proxy, issue } = await setUp()
    const [pin, add] = [vi.spyOn(view, 'pin'), vi.spyOn<Pick<ClusterApi, 'add'>, 'add'>(view, 'add')]
    const token = issue(['pin', 'add'])
    await rest(`POST /pins/${CID}`, token)
    await proxy('POST /api/v0/add', { ...token, ...MULTIPART }, '--b--\r\n')
    expect([pin.mock.calls[0]?.[1]?.by?.user, add.mock.calls[0]?.[2]?.by?.user]).toEqual(
      Array(2).fill(`acme:${TOKEN.id}`),
    )
    expect(viewOf).toHaveBeenCalledWith('acme', ['pin', 'add'])
    expect(api.calls).toEqual([])
  })

  test('that is unknown is looked up again after catching up, one call at a time', async () => {
    const { accounts, rest, issue, clock } = await setUp()
    const calls: (() => void)[] = []
    accounts.catchUp = () => new Promise((resolve) => calls.push(resolve))
    const authenticate = vi.spyOn(accounts, 'authenticate')
    const first = rest('GET /id', { authorization: 'Bearer ipfsc_0' })
    await until(() => calls.length === 1)
    const later = Array.from({ length: 5 }, () => rest('GET /id', { authorization: 'Bearer ipfsc_never' }))
    await until(() => authenticate.mock.calls.length === 6)
    issue(['read'])
    calls[0]?.()
    expect((await first).status).toBe(200)
    await clock.advance(2_000)
    expect((await Promise.all(later)).map(({ status }) => status)).toEqual(Array(5).fill(401))
    expect(calls).toHaveLength(2)
  })

  test('does not make an administrator of a peer that has not heard of accounts yet', async () => {
    const { accounts, rest, proxy } = await setUp({})
    accounts.isEnabled = false
    const token = { authorization: 'Bearer ipfsc_new' }
    expect([(await rest('GET /peers', token)).status, (await proxy('POST /api/v0/id', token)).status]).toEqual([
      401, 401,
    ])
  })

  test('neither causes nor suffers a lockout of its address', async () => {
    const { rest, issue, end } = await setUp()
    const [revoked, valid] = [issue(['read']), issue(['read'])]
    end(revoked)
    for (let i = 0; i < 15; i++)
      for (const token of [revoked, { authorization: `Bearer ipfsc_x${i}` }])
        expect((await rest('GET /id', token)).status).toBe(401)
    expect((await rest('GET /id', ALICE)).status).toBe(200)
    const guess = (n: number) => rest('GET /id', { authorization: `Basic ${btoa(`alice:guess ${n}`)}` })
    for (let n = 0; n < 11; n++) await guess(n)
    expect([(await guess(11)).status, (await rest('GET /id', valid)).status]).toEqual([429, 200])
  })

  test('gets 429 over its rate and 503 while tokens are suspended, on every API', async () => {
    const { accounts, rest, service, proxy, issue, end } = await setUp()
    const ask = async (headers: Headers) =>
      (
        await Promise.all([
          rest('GET /pins', headers),
          service('GET /pins', headers),
          proxy('POST /api/v0/pin/ls', headers),
        ])
      ).map(({ status, header }) => (status < 300 ? 'ok' : [status, header('retry-after')].join()))
    const token = issue(['read'])
    accounts.admit = async () => {
      throw new ClusterError('RATE_LIMITED', { limit: 1, retryAfterMs: 1_001 })
    }
    expect(await ask(token)).toEqual(Array(3).fill('429,2'))
    end(token, new ClusterError('TOKENS_SUSPENDED', { limitMs: 30_000 }))
    expect(await ask(token)).toEqual(Array(3).fill('503,'))
    expect(await ask(ALICE)).toEqual(Array(3).fill('ok'))
  })

  test('waits for its turn, and gives it up when the client disconnects or the token ends', async () => {
    const { accounts, rest, ports, issue, end } = await setUp()
    const waiting: { resolve: () => void; signal: AbortSignal | undefined }[] = []
    accounts.admit = (_, { signal } = {}) => new Promise((resolve) => waiting.push({ resolve, signal }))
    const token = issue(['read'])
    const { sent } = begin(ports.rest, 'GET /id', token)
    await until(() => waiting.length === 1)
    sent.destroy()
    await until(() => waiting[0]?.signal?.aborted === true)
    const answers = [rest('GET /id', token), rest('GET /id', issue(['read']))]
    await until(() => waiting.length === 3)
    end(token)
    for (const { resolve } of waiting) resolve()
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual([401, 200])
  })

  test('is served only after the peer has caught up, on every API', async () => {
    const { accounts, viewOf, rest, service, proxy, issue } = await setUp()
    for (const headers of [issue(['read']), { ...ALICE, [ACCOUNT_HEADER]: 'acme' }]) {
      const calls: (() => void)[] = []
      accounts.catchUp = () => new Promise((resolve) => calls.push(resolve))
      viewOf.mockClear()
      const answers = [rest('GET /pins', headers), service('GET /pins', headers), proxy('POST /api/v0/pin/ls', headers)]
      await until(() => calls.length === 3)
      expect(viewOf).not.toHaveBeenCalled()
      for (const resolve of calls) resolve()
      for (const { status } of await Promise.all(answers)) expect(status).toBeLessThan(300)
    }
  })

  test('is served from the local state during an election, which delays only the first requests', async () => {
    const { accounts, rest, issue, clock } = await setUp()
    const calls: (() => void)[] = []
    accounts.catchUp = () => new Promise((resolve) => calls.push(resolve))
    const token = issue(['read'])
    const first = rest('GET /id', token)
    await until(() => calls.length === 1)
    await clock.advance(2_000)
    expect([(await first).status, (await rest('GET /id', token)).status, calls.length]).toEqual([200, 200, 1])
    calls[0]?.()
    const afterElection = rest('GET /id', token)
    await until(() => calls.length === 2)
    calls[1]?.()
    expect((await afterElection).status).toBe(200)
  })

  test('with the scope admin cannot extend its own life', async () => {
    const { rest, service, issue } = await setUp()
    const admin = issue(['admin'], { expiresAt: Date.UTC(2130, 0) })
    const create = (scope: string, expiry: string | null) =>
      JSON.stringify({ account: 'acme', scopes: [scope], expires_at: expiry })
    for (const headers of [admin, cookieOf(await rest('POST /login', admin))]) {
      const refused = [
        rest('POST /token', headers),
        service('POST /token', headers),
        rest('POST /invitations', headers),
        rest('POST /tokens', headers, create('admin', '2129-01-01T00:00:00Z')),
        rest('POST /tokens', headers, create('read', '2130-01-01T00:00:01Z')),
        rest('POST /tokens', headers, create('read', null)),
      ]
      for (const { status } of await Promise.all(refused)) expect([401, 403]).toContain(status)
      expect((await rest('POST /tokens', headers, create('read', '2130-01-01T00:00:00Z'))).status).toBe(200)
    }
  })

  test('is not logged, even from a URL', async () => {
    const { rest, logger } = await setUp()
    expect((await rest('DELETE /tokens/ipfsc_secret', ALICE)).status).toBe(400)
    await until(() => JSON.stringify(logger.lines).includes('/tokens/ipfsc_'))
    expect(JSON.stringify(logger.lines)).not.toContain('ipfsc_secret')
  })
})

describe('the session of a token', () => {
  test('has its scopes, cannot renew itself, and ends with the token', async () => {
    const { rest, issue, end } = await setUp()
    const token = issue(['read'])
    const session = cookieOf(await rest('POST /login', token))
    const who = JSON.parse((await rest('GET /account', session)).body)
    expect(who).toMatchObject({
      administrator: false,
      scopes: ['read'],
      account: { name: 'acme' },
      token: { id: TOKEN.id },
    })
    expect([(await rest('GET /peers/names', session)).status, (await rest('POST /login', session)).status]).toEqual([
      403, 401,
    ])
    end(token)
    expect((await rest('GET /account', session)).status).toBe(401)
  })

  test('evicts only sessions of the same token', async () => {
    const { rest, issue } = await setUp()
    const greedy = issue(['read'])
    const sessions = []
    for (const headers of [ALICE, issue(['read']), greedy]) sessions.push(cookieOf(await rest('POST /login', headers)))
    for (let i = 0; i < 100; i++) await rest('POST /login', greedy)
    expect(await Promise.all(sessions.map(async (session) => (await rest('GET /id', session)).status))).toEqual([
      200, 200, 401,
    ])
  })
})

describe('open requests', () => {
  const PART = '--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nx'

  test.each(['at once', 'within a second'])('of a token that has ended are closed %s, on every API', async (when) => {
    const { ports, issue, end, changed, clock, daemon, viewOf, rest } = await setUp()
    const [ended, other] = [issue(['read', 'pin', 'add']), issue(['read'])]
    const spared = begin(ports.rest, 'GET /events', other)
    const open = [
      begin(ports.rest, 'GET /events', ended),
      begin(ports.rest, 'POST /add', { ...ended, ...MULTIPART }, PART),
      begin(ports.service, 'POST /pins', ended, '{'),
      begin(ports.proxy, 'POST /api/v0/add', { ...ended, ...MULTIPART }, PART),
    ]
    await until(() => viewOf.mock.calls.length === 5 && open[0]?.state.response !== undefined)
    end(ended)
    if (when === 'at once') changed()
    else await Promise.all([clock.advance(1_000), daemon.clock.advance(1_000)])
    await until(() => open.every(({ state }) => state.isClosed))
    expect([(await rest('GET /id', other)).status, spared.state.isClosed]).toEqual([200, false])
  })

  test.each([
    ['rest', `POST /pins/ipfs/${CID}/a`],
    ['proxy', `POST /api/v0/pin/add?arg=/ipfs/${CID}/a`],
  ] as const)('that wait are cancelled when their token ends, even after a disconnect: %s', async (port, line) => {
    const { view, ports, issue, end, changed, clock, daemon } = await setUp()
    const signals: (AbortSignal | undefined)[] = []
    vi.spyOn<Pick<ClusterApi, 'pinPath'>, 'pinPath'>(view, 'pinPath').mockImplementation((_path, _pin, options) => {
      signals.push(options?.signal)
      return unlessAborted(new Promise<never>(() => {}), options?.signal)
    })
    const wait = async (token: ReturnType<typeof issue>) => {
      const count = signals.length
      const started = begin(ports[port], line, token)
      await until(() => signals.length > count)
      return started
    }
    const [revoked, expired, valid] = [
      issue(['pin']),
      issue(['pin'], { expiresAt: clock.now() + 1_000 }),
      issue(['pin']),
    ]
    for (const { sent, state } of [await wait(revoked), await wait(expired), await wait(valid)]) {
      sent.destroy()
      await until(() => state.isClosed)
    }
    // By this response, the server has seen the disconnects.
    await sender(ports[port])('GET /unknown')
    end(revoked)
    changed()
    expect(signals.map((signal) => signal?.aborted)).toEqual([true, false, false])
    end(expired, new ClusterError('TOKEN_INVALID', { why: 'expired' }))
    await (port === 'proxy' ? daemon.clock : clock).advance(1_000)
    expect(signals.map((signal) => signal?.aborted)).toEqual([true, true, false])
  })

  test('without credentials get no response once the first account exists', async () => {
    const { api, accounts, ports, changed } = await setUp({})
    accounts.isEnabled = false
    const pinned = Promise.withResolvers<never>()
    const pin = vi.spyOn(api, 'pin').mockReturnValue(pinned.promise)
    const open = [
      begin(ports.rest, `POST /pins/${CID}`, {}),
      begin(ports.service, 'POST /pins', {}, JSON.stringify({ cid: CID })),
      begin(ports.proxy, `POST /api/v0/pin/add?arg=${CID}`, {}),
    ]
    open[1]?.sent.end()
    await until(() => pin.mock.calls.length === 3)
    accounts.isEnabled = true
    changed()
    pinned.reject(new ClusterError('PIN_REQUESTED', { cid: CID, accounts: ['acme'] }))
    await until(() => open.every(({ state }) => state.isClosed))
    expect(open.map(({ state }) => state.response)).toEqual([undefined, undefined, undefined])
  })
})

test('X-Cluster-Account selects an existing account, on the routes of accounts only', async () => {
  const { api, view, accounts, rest, issue } = await setUp()
  const acme = { 'x-cluster-account': 'acme' }
  const statusOf = async (...args: Parameters<typeof rest>) => (await rest(...args)).status
  expect(await statusOf(`POST /pins/${CID}`, { ...ALICE, ...acme })).toBe(200)
  expect(await statusOf('GET /tokens', { ...ALICE, ...acme })).toBe(200)
  expect(await statusOf('POST /ipfs/gc', { ...ALICE, ...acme })).toBe(403)
  expect(await statusOf('GET /id', { ...issue(['read']), ...acme })).toBe(200)
  expect(await statusOf('GET /id', { ...issue(['read'], { account: 'other' }), ...acme })).toBe(403)
  vi.spyOn(accounts, 'get').mockRejectedValue(new ClusterError('ACCOUNT_NOT_FOUND', { account: '' }))
  expect(await statusOf(`DELETE /pins/${CID}`, { ...ALICE, 'x-cluster-account': '' })).toBe(404)
  expect([api.calls, view.calls]).toEqual([[], [`pin ${CID}`, 'id']])
})

test('only a listed origin can send a token', async () => {
  const { rest, issue } = await setUp({ cors_allowed_origins: ['*', 'https://app.example'] })
  const preflight = {
    'access-control-request-method': 'GET',
    'access-control-request-headers': 'authorization,x-cluster-account',
  }
  const allowed = async (origin: string) =>
    [
      await rest('OPTIONS /pins', { origin, ...preflight }),
      await rest('GET /pins', { origin, ...issue(['read']) }),
    ].map(({ header }) => header('access-control-allow-origin'))
  expect(await allowed('https://app.example')).toEqual(['*', 'https://app.example'])
  expect(await allowed('https://other.example')).toEqual([undefined, '*'])
})

describe('the proxy', () => {
  test('forwards nothing for anybody but an administrator, and never the credentials', async () => {
    const { proxy, daemon, issue } = await setUp()
    for (const line of ['POST /api/v0/swarm/peers', 'OPTIONS /api/v0/pin/ls', 'GET /webui', 'POST /api/v0//pin/ls'])
      expect([(await proxy(line)).status, (await proxy(line, issue(['read', 'pin']))).status]).toEqual([401, 403])
    expect([(await proxy('POST /api/v0/pin/ls')).status, daemon.seen]).toEqual([401, []])
    for (const headers of [ALICE, issue(['admin'])]) {
      expect((await proxy('POST /api/v0/version', { ...headers, cookie: 'cluster_session=x' })).body).toBe('{}')
      await proxy('POST /api/v0/add', { ...headers, ...MULTIPART }, '--b--\r\n')
    }
    expect(daemon.seen.map(({ url }) => url)).toContain('/api/v0/config?arg=Import')
    expect(JSON.stringify(daemon.seen)).not.toMatch(/authorization|cookie/i)
  })

  test('needs no credentials without users and accounts, and forwards those for the daemon', async () => {
    const { proxy, daemon, accounts } = await setUp({})
    accounts.isEnabled = false
    expect((await proxy('POST /api/v0/id', { authorization: 'Bearer kubo' })).status).toBe(200)
    expect(daemon.seen[0]?.headers).toContain('Bearer kubo')
  })
})

describe('the pinning service of an account', () => {
  test('searches its requests, and explains a failure', async () => {
    const { service, view, issue } = await setUp()
    const list = vi.spyOn(view.requests, 'list')
    const times = 'before=1970-01-01T00:00:02.0005Z&after=1970-01-01T00:00:01.0005Z'
    const { body } = await service(
      `GET /pins?name=a&match=ipartial&meta=%7B%22k%22:%22v%22%7D&${times}`,
      issue(['read']),
    )
    expect(list.mock.calls[0]?.[0]).toEqual({
      name: 'a',
      match: 'ipartial',
      metadata: { k: 'v' },
      statuses: ['pinned'],
      before: 2_001,
      after: 1_000,
      limit: 10,
      withCount: true,
    })
    const result = {
      requestid: 'r1',
      created: '2026-01-01T00:00:00.003Z',
      info: { status_details: REQUEST.error, final: 'false' },
    }
    expect(JSON.parse(body)).toMatchObject({ count: 2, results: [result] })
  })

  test('reads metadata in brackets, and refuses an unknown filter', async () => {
    const { service, view, issue } = await setUp()
    const list = vi.spyOn(view.requests, 'list')
    expect((await service('GET /pins?app=shop', issue(['read']))).status).toBe(400)
    await service('GET /pins?meta[app]=shop', issue(['read']))
    expect(list.mock.calls.map(([query]) => query?.metadata)).toEqual([{ app: 'shop' }])
  })

  test('reports a full quota as the specification says', async () => {
    const { service, view, issue } = await setUp()
    vi.spyOn(view.requests, 'create').mockRejectedValue(
      new ClusterError('QUOTA_EXCEEDED', { quota: 'pins', limit: 1, needed: 2 }),
    )
    const { status, body } = await service('POST /pins', issue(['pin']), JSON.stringify({ cid: CID }))
    expect([status, JSON.parse(body).error]).toEqual([
      409,
      { reason: 'INSUFFICIENT_FUNDS', details: expect.stringContaining('limit for pins is 1') },
    ])
  })
})

test('a client that keeps sending an old password locks nobody out of any API', async () => {
  const { rest, service, proxy } = await setUp()
  const old = { authorization: `Basic ${btoa('alice:old')}` }
  for (const [send, line, status] of [
    [rest, 'POST /login', 204],
    [service, 'GET /pins', 200],
    [proxy, 'POST /api/v0/version', 200],
  ] as const) {
    const refused = await Promise.all(Array.from({ length: 20 }, () => send(line, old)))
    expect(new Set(refused.map((each) => each.status))).toEqual(new Set([401]))
    expect((await send(line, ALICE)).status).toBe(status)
  }
})

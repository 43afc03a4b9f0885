// tests/e2e/test/authorization.e2e.test.ts tries every route. These are the ways in which a caller is recognized.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { eventually, NEEDS_LINUX, NEEDS_ROOT, needs } from '@cluster/testkit'
import { fastify } from 'fastify'
import { describe, expect, onTestFinished, test } from 'vitest'
import { whyStranger } from '../src/http/anonymous.ts'
import { restApi, restApiConfig } from '../src/index.ts'
import { createPinningService, pinningService } from '../src/pinning-service/index.ts'
import { ipfsProxy } from '../src/proxy/index.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf, startServer } from './server-for-test.ts'

type Headers = Readonly<Record<string, string>>

const USERS = { alice: 'secret' }
const ALICE = { authorization: `Basic ${btoa('alice:secret')}` }
const WRONG = { authorization: 'Bearer any-key' }
const PROXIED = { 'x-forwarded-for': '192.0.2.1' }

const send = (port: number, line: string, headers: Headers = {}) => {
  const [method = '', path = ''] = line.split(' ')
  return rawRequest(port, { method, path, headers: Object.entries(headers) })
}
const statusOf = async (...args: Parameters<typeof send>) => (await send(...args)).status

test.each([
  ['::ffff:127.0.0.1', undefined],
  ['::1', undefined],
  [undefined, undefined],
  ['192.0.2.1', 'comes from 192.0.2.1'],
  ['::ffff:192.0.2.1', 'comes from ::ffff:192.0.2.1'],
])('where the system does not tell its user, a client at %s is refused because it: %s', (value, expected) => {
  const socket = Object.defineProperty(new Socket(), 'remoteAddress', { value })
  expect(whyStranger(new IncomingMessage(socket))).toBe(expected)
})

test('a refusal names the cause and the fix', async () => {
  const { port } = await startServer(fakeApi())
  const { status, body } = await send(port, 'GET /id', PROXIED)
  expect(status).toBe(403)
  expect(body).toMatch(/x-forwarded-for of a reverse proxy: .*basic_auth_credentials.*cluster\.allow_anonymous/)
})

describe('a request whose connection has ended before the peer reads it', () => {
  // The server's event loop stands still while the client runs.
  const client = (port: number, uid: number | undefined, end: string) =>
    execFileSync(process.execPath, [
      '-e',
      `${uid === undefined ? '' : `process.setuid(${uid})`}
      const socket = net.connect(${port}, '127.0.0.1', () =>
        socket.write('POST /pins/${CID} HTTP/1.1\\r\\nHost: localhost\\r\\n\\r\\n', () => socket.${end}()))`,
    ])
  const changesNothing = async (uid: number | undefined, end: string) => {
    const api = fakeApi()
    const { port, logger } = await startServer(api)
    client(port, uid, end)
    await eventually(() => expect(JSON.stringify(logger.lines)).toContain(`/pins/${CID}`))
    expect([await statusOf(port, 'GET /id'), api.pinset.size]).toEqual([200, 0])
  }

  test('changes nothing if another user has sent it', NEEDS_ROOT, () => changesNothing(65_534, 'destroy'))
  test('is not taken for one on a Unix socket, although a reset leaves no address', NEEDS_LINUX, () =>
    changesNothing(undefined, 'resetAndDestroy'),
  )
})

describe('DNS rebinding', () => {
  const host = 'cluster.example:9094'
  const browser = { host, 'user-agent': 'Mozilla/5.0', 'accept-language': 'en' }

  test.each<[string, Headers, object, number, number]>([
    ['a browser under a domain name', browser, {}, 403, 403],
    ['a page that disguises itself', { ...browser, 'user-agent': 'curl', 'x-forwarded-proto': 'https' }, {}, 403, 403],
    ['curl under a domain name', { host, 'user-agent': 'curl/8' }, {}, 403, 200],
    ['a browser behind a TLS proxy', { ...browser, 'sec-fetch-mode': 'cors' }, {}, 403, 200],
    ['a browser under a listed name', browser, { cors_allowed_origins: [`http://${host}`] }, 403, 200],
    ['a browser under an IP address', { ...browser, host: '127.0.0.1:9094' }, {}, 200, 200],
    ['a browser that has logged in', { ...browser, ...ALICE }, { basic_auth_credentials: USERS }, 200, 200],
  ])('%s, without and with allowAnonymous', async (_, headers, config, ...expected) => {
    const servers = [false, true].map((allowAnonymous) => startServer(fakeApi(), config, undefined, { allowAnonymous }))
    const statuses = servers.map(async (server) => statusOf((await server).port, 'GET /id', headers))
    expect(await Promise.all(statuses)).toEqual(expected)
  })
})

test('allowAnonymous serves strangers, but neither other websites nor join tokens', async () => {
  const { port } = await startServer(fakeApi(), { cors_allowed_methods: ['GET', 'POST'] }, undefined, {
    allowAnonymous: true,
  })
  expect(await statusOf(port, `POST /pins/${CID}`, PROXIED)).toBe(200)
  for (const line of ['GET /pins', `POST /pins/${CID}`])
    expect(await statusOf(port, line, { origin: 'https://other.example' })).toBe(403)
  expect(await send(port, 'POST /invitations', PROXIED)).toMatchObject({
    status: 403,
    body: expect.stringContaining('does not cover join tokens'),
  })
})

test.each([
  ['*', 403],
  ['https://app.example', 200],
])('the proxy of a daemon that allows the origin %s answers that page with %i', async (allowed, status) => {
  const { post } = await startProxy((_, res) => res.setHeader('Access-Control-Allow-Origin', allowed).end())
  for (const command of ['pin/ls', 'cat'])
    expect((await post(command, undefined, [['Origin', 'https://app.example']])).status).toBe(status)
})

describe('an API without users of its own', () => {
  const startService = async () => {
    const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
    const service = createPinningService({ api: fakeApi() }, config, { fallbackUsers: () => USERS })
    await service.start()
    onTestFinished(() => service.stop())
    return portOf(service.addresses[0] ?? '')
  }

  test.each([
    ['GET /pins', startService],
    ['POST /api/v0/pin/ls', async () => (await startProxy((_, res) => res.end(), { users: () => USERS })).port],
  ])("serves %s only to the REST API's users", async (line, start) => {
    const port = await start()
    const callers = [{}, WRONG, PROXIED, { ...PROXIED, ...WRONG }, { ...PROXIED, ...ALICE }]
    expect(await Promise.all(callers.map((headers) => statusOf(port, line, headers)))).toEqual([
      401, 401, 401, 401, 200,
    ])
  })
})

test.each([
  [{}, 0o700],
  [{ basic_auth_credentials: USERS }, 0o777],
])('with %j and no umask, a Unix socket has the mode %i', needs('a process', isMainThread), async (config, mode) => {
  const folder = mkdtempSync(join(tmpdir(), 'socket-'))
  const umask = process.umask(0)
  onTestFinished(() => {
    process.umask(umask)
    rmSync(folder, { recursive: true })
  })
  await startServer(fakeApi(), { ...config, http_listen_multiaddress: `/unix${folder}/api` })
  expect([statSync(join(folder, 'api')).mode & 0o777, process.umask(0)]).toEqual([mode, 0])
})

test.each([
  [undefined, 403],
  [true, 200],
])('with allowAnonymous %s, the plugins answer another machine with %i', async (allowAnonymous, status) => {
  const app = fastify()
  onTestFinished(() => app.close())
  const options = { cluster: fakeApi(), allowAnonymous }
  app.register(restApi, { ...options, prefix: '/rest' })
  app.register(pinningService, { ...options, prefix: '/service' })
  app.register(ipfsProxy, { ...options, daemon: false, prefix: '/proxy' })
  for (const url of ['/rest/id', '/service/pins', '/proxy/api/v0/pin/ls'])
    expect((await app.inject({ url, remoteAddress: '192.0.2.1' })).statusCode, url).toBe(status)
})

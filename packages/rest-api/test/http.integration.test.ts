import { once } from 'node:events'
import { mkdtempSync, readFileSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { createRestServer, restApiConfig } from '../src/index.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf, startServer } from './server-for-test.ts'

const LOOPBACK = '/ip4/127.0.0.1/tcp/0'
const TLS = {
  ssl_cert_file: join(import.meta.dirname, 'tls/cert.pem'),
  ssl_key_file: join(import.meta.dirname, 'tls/key.pem'),
}

const temporaryFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'rest-api-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const serverOf = (section: object, folder = '.') =>
  createRestServer(
    { api: fakeApi(), clock: new VirtualClock(), logger: new MemoryLogger() },
    restApiConfig.parse(section),
    { folder },
  )

/** Sends raw bytes, and returns everything received until the server closes the connection. */
const exchange = async (port: number, bytes: string): Promise<string> => {
  const socket = connect(port, '127.0.0.1')
  socket.write(bytes)
  let text = ''
  for await (const chunk of socket) text += chunk
  return text
}

describe('listeners', () => {
  test('all serve requests', async () => {
    const socket = join(temporaryFolder(), 'api.sock')
    const { server } = await startServer(fakeApi(), {
      http_listen_multiaddress: [LOOPBACK, `/unix${socket}`, LOOPBACK, LOOPBACK],
    })
    expect(server.addresses).toHaveLength(4)
    for (const address of server.addresses) {
      const client = createClient({ host: address })
      expect(await client.version()).toBe('1.1.6')
    }
  })

  test('a port in use is reported, and no listener stays open', async () => {
    const { server: first } = await startServer(fakeApi())
    const [taken = ''] = first.addresses
    const free = await freePort()
    const second = serverOf({ http_listen_multiaddress: [`/ip4/127.0.0.1/tcp/${free}`, taken] })
    await expect(second.start()).rejects.toMatchObject({ code: 'PORT_IN_USE', data: { address: taken } })
    await expect(rawRequest(free, { path: '/id' })).rejects.toThrow('ECONNREFUSED')
  })

  test('a stale Unix socket is replaced, but a live socket or another file is not', async () => {
    const folder = temporaryFolder()
    const [abandoned, inUse, file] = ['old', 'used', 'file'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ]
    const killed = createServer().listen(`${abandoned}-before`)
    await once(killed, 'listening')
    renameSync(`${abandoned}-before`, abandoned)
    await once(killed.close(), 'close')
    await startServer(fakeApi(), { http_listen_multiaddress: `/unix${abandoned}` })
    expect((await rawRequest(abandoned, { path: '/version' })).status).toBe(200)

    await startServer(fakeApi(), { http_listen_multiaddress: `/unix${inUse}` })
    writeFileSync(file, 'mine')
    for (const path of [inUse, file])
      await expect(serverOf({ http_listen_multiaddress: `/unix${path}` }).start()).rejects.toMatchObject({
        code: 'PORT_IN_USE',
      })
    expect((await rawRequest(inUse, { path: '/version' })).status).toBe(200)
    expect(readFileSync(file, 'utf8')).toBe('mine')
  })

  test('a path that is too long for a Unix socket is rejected with the limit', async () => {
    const server = serverOf({ http_listen_multiaddress: `/unix/tmp/${'a'.repeat(120)}` })
    await expect(server.start()).rejects.toThrow('too long for a Unix socket: use a path of at most 103 bytes')
  })

  test.each(['/ip4/127.0.0.1/udp/1', '/ip4/127.0.0.1', '/nonsense', '/ip4/127.0.0.1/tcp/99999', '/ip4/1.2.3/tcp/1'])(
    '%s is rejected with an error that names it',
    async (address) => {
      const server = serverOf({ http_listen_multiaddress: address })
      await expect(server.start()).rejects.toMatchObject({
        code: 'CONFIG_INVALID',
        message: expect.stringContaining(address),
      })
    },
  )

  test('an attached connection is served', async () => {
    const { server } = await startServer(fakeApi())
    const front = createServer((socket) => server.attach(socket)).listen(0, '127.0.0.1')
    await once(front, 'listening')
    onTestFinished(() => void front.close())
    const address = front.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    expect((await rawRequest(port, { path: '/version' })).status).toBe(200)
  })

  test('stopping closes idle connections and frees the port', async () => {
    const server = serverOf({ http_listen_multiaddress: LOOPBACK })
    await server.start()
    const port = portOf(server.addresses[0] ?? '')
    await createClient({ host: server.addresses[0] ?? '' }).version()
    await server.stop()
    await expect(rawRequest(port, { path: '/id' })).rejects.toThrow('ECONNREFUSED')
  })
})

test.each(['/peers', `/pins/QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6`])(
  'a stalled small body times out and closes the connection: POST %s',
  async (path) => {
    const { port, clock } = await startServer(fakeApi())
    const timers = vi.spyOn(clock, 'schedule')
    const socket = connect(port, '127.0.0.1')
    let text = ''
    socket.on('data', (chunk) => {
      text += chunk
    })
    const closed = once(socket, 'close')
    socket.write(`POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{"`)
    await eventually(() => expect(timers).toHaveBeenCalledWith(30_000, expect.any(Function)))
    await clock.advance(30_000)
    await closed
    expect(text).toMatch(/^HTTP\/1.1 400 /)
  },
)

describe('TLS', () => {
  test('serves the same API', async () => {
    const { url } = await startServer(fakeApi(), TLS)
    expect(await createClient({ host: url, verifyTls: false }).version()).toBe('1.1.6')
    await expect(createClient({ host: url }).version()).rejects.toThrow('self-signed')
  })

  test('explains the error to a plain HTTP client', async () => {
    const { port } = await startServer(fakeApi(), TLS)
    const text = await exchange(port, 'GET /id HTTP/1.1\r\nHost: x\r\n\r\n')
    expect(text).toBe('HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n')
  })

  test.each(['', '\u0016'])('stops while a client has connected and sent only %j', async (bytes) => {
    const { server, port, clock } = await startServer(fakeApi(), { ...TLS, read_header_timeout: '0s' })
    const silent = connect(port, '127.0.0.1')
    await once(silent, 'connect')
    silent.write(bytes)
    const closed = once(silent, 'close')
    // Once this succeeds, the server has also accepted the earlier connection.
    await createClient({ host: server.addresses[0] ?? '', tls: true, verifyTls: false }).version()
    const stopped = server.stop()
    await clock.advance(3_000)
    await stopped
    await closed
  })

  test('closes a stalled handshake after read_header_timeout', async () => {
    const { port } = await startServer(fakeApi(), { ...TLS, read_header_timeout: '200ms' })
    const stalled = connect(port, '127.0.0.1')
    stalled.write('\u0016\u0003\u0001')
    stalled.resume()
    await once(stalled, 'close')
  })

  test('fails to start if the files cannot be loaded', async () => {
    const server = serverOf({ ssl_cert_file: 'missing.pem', ssl_key_file: 'missing.key' }, temporaryFolder())
    await expect(server.start()).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringContaining('error loading TLS certificate/key'),
    })
  })
})

describe('limits', () => {
  test('headers beyond the limit and its slack get 431 with a message', async () => {
    const { port } = await startServer(fakeApi())
    const request = (size: number) => exchange(port, `GET /id HTTP/1.1\r\nHost: x\r\nX: ${'y'.repeat(size)}\r\n\r\n`)
    const refused = await request(9_000)
    expect(refused).toMatch(/^HTTP\/1.1 431 Request Header Fields Too Large\r\n/)
    expect(refused).toMatch(/Connection: close\r\n\r\n431 Request Header Fields Too Large$/)
    const accepted = await rawRequest(port, { path: '/id', headers: [['X', 'y'.repeat(6_000)]] })
    expect(accepted.status).toBe(200)
  })

  test.each(['nonsense\r\n\r\n', 'GET /id HTTP/1.1\r\n\r\n', '\u0000\u0001\r\n\r\n'])(
    '%j is a bad request',
    async (bytes) => {
      const { port } = await startServer(fakeApi())
      expect(await exchange(port, bytes)).toMatch(/^HTTP\/1.1 400 Bad Request\r\n/)
    },
  )

  test('a non-ASCII URL is rejected with an explanation', async () => {
    const { port } = await startServer(fakeApi())
    const response = await exchange(port, 'GET /pins?name=café HTTP/1.1\r\nHost: x\r\n\r\n')
    expect(response).toMatch(/^HTTP\/1.1 400 Bad Request\r\n.*percent-encoded/s)
  })

  test('a response that exceeds write_timeout is aborted', async () => {
    const api = fakeApi()
    api.id = () => new Promise(() => {})
    const { port, clock } = await startServer(api, { write_timeout: '1s' })
    const response = rawRequest(port, { path: '/id' })
    const failed = expect(response).rejects.toThrow()
    // Once this second request completes, the first one is in progress.
    await rawRequest(port, { path: '/version' })
    await clock.advance(1_000)
    await failed
  })
})

test.each([
  ['PROPFIND', '/id', 405],
  ['TRACE', '/pins', 405],
  ['M-SEARCH', '/nosuch', 404],
])('%s %s gets %i, like any method without a route', async (method, path, status) => {
  const { port } = await startServer(fakeApi())
  expect((await rawRequest(port, { method, path })).status).toBe(status)
})

test.each([
  ['http://elsewhere/id', 200],
  ['http://elsewhere', 404],
  ['*', 400],
  ['/id#fragment', 404],
  ['/i%64', 200],
  ['/id?', 200],
  ['/id?a=%zz&;&=&&', 200],
])('the target %s gets %i', async (path, status) => {
  const { port } = await startServer(fakeApi())
  expect((await rawRequest(port, { path })).status).toBe(status)
})

describe('headers', () => {
  test('configured headers are set on JSON, error and empty responses only', async () => {
    const { port } = await startServer(fakeApi(), { headers: { 'X-One': ['a', 'b'] } })
    const valuesAt = async (method: string, path: string) =>
      (await rawRequest(port, { method, path })).headers.filter(([name]) => name === 'X-One').map(([, value]) => value)
    expect(await valuesAt('GET', '/id')).toEqual(['a', 'b'])
    expect(await valuesAt('GET', '/allocations')).toEqual(['a', 'b'])
    expect(await valuesAt('GET', '/nosuch')).toEqual(['a', 'b'])
    expect(await valuesAt('PUT', '/id')).toEqual([])
    expect(await valuesAt('GET', '/id/')).toEqual([])
  })

  test.each([{ 'X One': ['a'] }, { 'X-One': ['a', 'b\nc'] }, { 'X-One': ['5 €'] }])(
    '%j is rejected in the configuration',
    (headers) => {
      expect(() => restApiConfig.parse({ headers })).toThrow('must have valid header names')
    },
  )

  test('preflights may name several headers and are cached as long as configured', async () => {
    const { port } = await startServer(fakeApi(), {
      cors_allowed_origins: ['https://*.example.com'],
      cors_allowed_headers: ['X-A', 'x-b'],
      cors_max_age: '90s',
    })
    const preflight = async (origin: string, names: string) =>
      Object.fromEntries(
        (
          await rawRequest(port, {
            method: 'OPTIONS',
            path: '/anything',
            headers: [
              ['Origin', origin],
              ['Access-Control-Request-Method', 'GET'],
              ['Access-Control-Request-Headers', names],
            ],
          })
        ).headers,
      )
    expect(await preflight('https://a.example.com', 'x-a,x-b')).toMatchObject({
      'Access-Control-Allow-Origin': 'https://a.example.com',
      'Access-Control-Allow-Headers': 'x-a,x-b',
      'Access-Control-Max-Age': '90',
    })
    expect(await preflight('https://example.org', 'x-a')).not.toHaveProperty('Access-Control-Allow-Origin')
    expect(await preflight('https://a.example.com', 'x-a, x-c')).not.toHaveProperty('Access-Control-Allow-Origin')
  })
})

describe('credentials', () => {
  const section = { basic_auth_credentials: { alice: 'secret', ü: 'pässword' } }

  test('a password, or a token issued for it, grants full access', async () => {
    const { url } = await startServer(fakeApi(), section)
    const withPassword = createClient({ host: url, auth: { user: 'ü', password: 'pässword' } })
    const token = await withPassword.token()
    expect(await createClient({ host: url, auth: { token } }).version()).toBe('1.1.6')
    await expect(createClient({ host: url }).version()).rejects.toMatchObject({ status: 401, code: 'UNAUTHORIZED' })
  })

  test.each(['/health', '/health/live', '/health/ready'])('%s needs none', async (path) => {
    const { port } = await startServer(fakeApi(), section)
    expect((await rawRequest(port, { path })).status).toBeLessThan(300)
  })

  test.each(['/health?x', '/Health', '/health/graph', '//health', '/health/', '/%68ealth'])(
    '%s needs them, because it is not exactly an open path',
    async (path) => {
      const { port } = await startServer(fakeApi(), section)
      expect((await rawRequest(port, { path })).status).toBe(path === '/health?x' ? 204 : 401)
    },
  )
})

describe('the access log', () => {
  test('has one line per request, in Common Log Format', async () => {
    const folder = temporaryFolder()
    const server = serverOf({ http_listen_multiaddress: LOOPBACK, http_log_file: 'http.log' }, folder)
    await server.start()
    const port = portOf(server.addresses[0] ?? '')
    await rawRequest(port, { path: '/version' })
    await rawRequest(port, { path: '/peers?x=1' })
    await rawRequest(port, { method: 'POST', path: '/pins/notacid' })
    await rawRequest(port, { path: '/id"200\\' })
    await server.stop()
    const lines = readFileSync(join(folder, 'http.log'), 'utf8').split('\n')
    expect(lines).toEqual([
      '127.0.0.1 - - [01/Jan/2026:00:00:00 +0000] "GET /version HTTP/1.1" 200 20 0.000',
      expect.stringMatching(/ "GET \/peers\?x=1 HTTP\/1.1" 200 \d+ 0\.000$/),
      expect.stringMatching(/ "POST \/pins\/notacid HTTP\/1.1" 400 90 0\.000$/),
      expect.stringContaining(String.raw` "GET /id\"200\\ HTTP/1.1" `),
      '',
    ])
    expect(statSync(join(folder, 'http.log')).mode & 0o777).toBe(0o644 & ~process.umask())
  })

  test('resumes when disk space is available again', async () => {
    const file = join(temporaryFolder(), 'http.log')
    symlinkSync('/dev/full', file)
    const { port, clock, logger } = await startServer(fakeApi(), { http_log_file: file })
    await rawRequest(port, { path: '/lost' })
    await eventually(() => expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1))
    rmSync(file)
    await clock.advance(10_000)
    await rawRequest(port, { path: '/found' })
    await eventually(() =>
      expect(readFileSync(file, 'utf8')).toMatch(/^127.+ "GET \/found HTTP\/1.1" 404 \d+ 0\.000\n$/),
    )
  })

  test('records the user, and continues in a new file after rotation', async () => {
    const file = join(temporaryFolder(), 'http.log')
    const section = { http_log_file: file, basic_auth_credentials: { 'ada l': 'secret' } }
    const { port, clock } = await startServer(fakeApi(), section)
    const headers: [string, string][] = [['Authorization', `Basic ${btoa('ada l:secret')}`]]
    await rawRequest(port, { path: '/old', headers })
    await eventually(() => expect(readFileSync(file, 'utf8')).toMatch(/^127\.0\.0\.1 - ada%20l \[/))
    renameSync(file, `${file}.1`)
    await eventually(async () => {
      await clock.advance(1_000)
      await rawRequest(port, { path: '/new' })
      expect(readFileSync(file, 'utf8')).toMatch(/^127\.0\.0\.1 - - .*"GET \/new HTTP\/1\.1" 401/)
    })
    expect(readFileSync(`${file}.1`, 'utf8')).toContain('"GET /old ')
  })

  test('fails the start if it cannot be opened', async () => {
    const server = serverOf({ http_listen_multiaddress: LOOPBACK, http_log_file: '/nonexistent/http.log' })
    await expect(server.start()).rejects.toThrow('/nonexistent/http.log')
  })
})

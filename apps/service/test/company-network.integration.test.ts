import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { type AddressInfo, connect, createServer as createTcpServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { inspect, promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { silentLogger } from '@cluster/runtime'
import { get, HttpClient } from '@cluster/runtime/http'
import { freePort, TestAuthority, TestProxy } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { fetchSource } from '../src/config/source.ts'
import { OtlpTracing } from '../src/tracing/otlp-tracing.ts'

const authority = new TestAuthority()
const tls = authority.issue('server.test', '127.0.0.1')
const defaultAuthorities = getCACertificates('default')
let proxy: TestProxy
let folder: string
let caFile: string

const setProxy = (value: string) => void vi.stubEnv('HTTP_PROXY', value).stubEnv('HTTPS_PROXY', value)

beforeEach(async () => {
  proxy = await TestProxy.start({ credentials: 'me:p@ss word' })
  folder = mkdtempSync(join(tmpdir(), 'authorities-'))
  caFile = join(folder, 'company.crt')
  writeFileSync(caFile, authority.certificate)
  setProxy(`me:p%40ss%20word@${proxy.address}`)
  // Node reads the system's authorities only once, so only child processes get theirs from a variable.
  setDefaultCACertificates([authority.certificate])
  vi.stubEnv('NO_PROXY', '').stubEnv('no_proxy', '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  setDefaultCACertificates(defaultAuthorities)
  proxy[Symbol.dispose]()
  rmSync(folder, { recursive: true })
})

async function listen(server: Server): Promise<number> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return (server.address() as AddressInfo).port
}

const hello: RequestListener = (req, res) => res.end(`hello${req.headers['proxy-authorization'] ?? ''}`)
/** Returns an origin that only the proxy can resolve. */
const serve = async (scheme: string, listener = hello) =>
  `${scheme}://server.test:${await listen(scheme === 'https' ? createTlsServer(tls, listener) : createServer(listener))}`
const onLoopback = (origin: string) => origin.replace('server.test', '127.0.0.1')

async function read(url: string, options = {}): Promise<string> {
  using response = await get(url, options)
  return await text(response.body)
}

/** A SOCKS 5 proxy that needs a password. Records the messages of its clients. */
const socksProxy = (messages: Buffer[], reply = 0) =>
  listen(
    createTcpServer(async (socket) => {
      for (const response of [
        [5, 2],
        [1, 0],
        [5, reply, 0, 1, 0, 0, 0, 0, 0, 0],
      ]) {
        messages.push((await once(socket, 'data'))[0])
        socket.write(Buffer.from(response))
      }
      if (reply === 0)
        pipeline(socket, connect(messages[2]?.subarray(-2).readUInt16BE() ?? 0, '127.0.0.1'), socket, () => {})
    }),
  )

describe.each(['http', 'https'])('behind a proxy, with %s', (scheme) => {
  it('fetches a remote configuration, and does not show the server the password', async () => {
    const origin = await serve(scheme)
    expect(Buffer.from(await fetchSource(`${origin}/a?b`)).toString()).toBe('hello')
    expect(proxy.requests).toEqual([scheme === 'http' ? `GET ${origin}/a?b` : `CONNECT ${new URL(origin).host}`])
  })

  it('reaches loopback directly', async () => {
    expect([await read(onLoopback(await serve(scheme))), proxy.requests]).toEqual(['hello', []])
  })

  it.each([
    ['wants another password', () => proxy.address, '407'],
    ['is down', async () => `127.0.0.1:${await freePort()}`, 'no proxy is listening'],
    ['hangs up', async () => `127.0.0.1:${await listen(createTcpServer((socket) => socket.resume().end()))}`, ''],
  ])('names a proxy that %s, and its variable, but not the password', async (_, addressOf, reason) => {
    const address = await addressOf()
    setProxy(`me:secret@${address}`)
    const { code, message } = await fetchSource(`${scheme}://server.test:1`).catch((err) => err)
    expect(code).toBe('CONFIG_UNREACHABLE')
    expect(message).toContain(`the proxy http://${address} in ${scheme.toUpperCase()}_PROXY`)
    expect(message).toContain(reason)
    expect(message).not.toContain('secret')
  })

  it('uses a proxy that speaks TLS itself', async () => {
    using secure = await TestProxy.start({ tls })
    setProxy(`https://${secure.address}`)
    expect(await read(await serve(scheme))).toBe('hello')
  })

  it('uses a SOCKS proxy, which resolves the name', async () => {
    const messages: Buffer[] = []
    setProxy(`socks5://me:pw@127.0.0.1:${await socksProxy(messages)}`)
    expect(await read(await serve(scheme))).toBe('hello')
    expect(messages.map(String)).toEqual([
      '\x05\x02\0\x02',
      '\x01\x02me\x02pw',
      expect.stringContaining('\x03\x0bserver.test'),
    ])
  })

  it('reuses connections', async () => {
    const client = new HttpClient(await serve(scheme), { pool: { keepAlive: true } })
    onTestFinished(() => client.close())
    const send = async () => {
      const request = client.request({ method: 'GET', path: '/' }).end()
      await once(
        request.on('response', (response) => response.resume()),
        'close',
      )
      return request.reusedSocket
    }
    expect([await send(), await send()]).toEqual([false, true])
  })

  it.each([
    ['through the proxy', (origin: string) => origin, 1],
    ['to loopback directly', onLoopback, 0],
  ])('exports traces %s', async (_, addressOf, proxied) => {
    const paths: unknown[] = []
    const origin = await serve(scheme, (req, res) => req.resume().on('end', () => res.end(void paths.push(req.url))))
    await exportSpan(addressOf(origin))
    expect([paths, proxy.requests.length]).toEqual([['/v1/traces'], proxied])
  })

  it("configures the clients of a plugin's command", async () => {
    vi.stubEnv('SSL_CERT_FILE', caFile)
    const origin = await serve(scheme)
    const script = `
      import { configureOtherClients } from '@cluster/runtime/http'
      import { get } from 'node:${scheme}'
      configureOtherClients()
      for (const url of process.argv.slice(1)) {
        console.log(await (await fetch(url)).text())
        await new Promise((resolve) => get(url, (response) => resolve(console.log(response.resume().statusCode))))
      }
      process.exit()`
    expect(await runScript(script, origin, onLoopback(origin))).toBe('hello\n200\n'.repeat(2))
    expect(proxy.requests).toHaveLength(2)
  })
})

async function exportSpan(otlp_endpoint: string): Promise<void> {
  const config = { enable_tracing: true, otlp_endpoint, jaeger_agent_endpoint: '', sampling_prob: 1, service_name: '' }
  const tracing = new OtlpTracing(config, { peer: 'a', peername: 'a', version: '1', logger: silentLogger })
  tracing.request(undefined, (end) => end('GET /id', {}))
  await tracing.stop()
}

async function runScript(script: string, ...args: string[]): Promise<string> {
  const words = ['--conditions=@cluster/source', '--input-type=module', '--eval', script, ...args]
  return (await promisify(execFile)(process.execPath, words, { cwd: import.meta.dirname })).stdout
}

describe('a proxy that never responds', () => {
  it('is given up when the request is cancelled', async () => {
    const stop = new AbortController()
    const closed = Promise.withResolvers()
    const onConnection = (socket: Socket) => socket.on('data', () => stop.abort()).on('close', closed.resolve)
    setProxy(`127.0.0.1:${await listen(createTcpServer(onConnection))}`)
    await expect(read('https://server.test', { signal: stop.signal })).rejects.toMatchObject({ name: 'AbortError' })
    await closed.promise
  })

  it.each(['http', 'https', 'socks5'])('is given up after the timeout (%s)', async (scheme) => {
    setProxy(`${scheme}://127.0.0.1:${await listen(createTcpServer())}`)
    const request = new HttpClient('https://server.test', { connectTimeoutMs: 50 }).request({
      method: 'GET',
      path: '/',
    })
    await expect(once(request.end(), 'response')).rejects.toThrow('in HTTPS_PROXY: no connection within 0.05 s')
  })
})

it('gives a SOCKS proxy an IPv6 address, and reports its refusal without the password', async () => {
  const messages: Buffer[] = []
  setProxy(`socks5://me:secret@127.0.0.1:${await socksProxy(messages, 2)}`)
  const err = await read('http://[2001:db8::1]').catch((err) => err)
  expect(err.message).toMatch(/in HTTP_PROXY: .*NotAllowed/)
  expect(inspect(err, { depth: null, showHidden: true })).not.toContain('secret')
  expect(messages[2]?.toString('hex')).toBe('0501000420010db80000000000000000000000010050')
})

it.each([
  ['password', 'x'.repeat(256), 'server.test'],
  ['host', 'pw', `${'a.'.repeat(128)}test`],
])('fails only the request if its %s is too long for SOCKS', async (_, password, host) => {
  setProxy(`socks5://me:${password}@127.0.0.1:${await socksProxy([])}`)
  await expect(read(`http://${host}`)).rejects.toThrow('255 bytes')
})

it('lets no path change the host that a proxy is asked for', async () => {
  const origin = await serve('http')
  const [response] = await once(
    new HttpClient(origin).request({ method: 'GET', path: '*@other.test' }).end(),
    'response',
  )
  expect([await text(response), proxy.requests]).toEqual(['hello', [`GET ${origin}/*@other.test`]])
})

describe('certificate authorities', () => {
  it('are not trusted unless they are configured', async () => {
    setDefaultCACertificates(defaultAuthorities)
    const origin = await serve('https')
    await expect(read(origin)).rejects.toThrow(/in HTTPS_PROXY: unable to verify/)
    await expect(read(onLoopback(origin))).rejects.toThrow(/^unable to verify/)
  })

  it('do not vouch for another name', async () => {
    await expect(read((await serve('https')).replace('server', 'other'))).rejects.toThrow('altnames')
  })

  it.each([
    ['SSL_CERT_FILE', () => caFile],
    ['SSL_CERT_DIR', () => folder],
    ['NODE_EXTRA_CA_CERTS', () => caFile],
  ])('are read from %s, whatever other files are there', async (name, pathOf) => {
    writeFileSync(join(folder, 'broken.pem'), '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n')
    vi.stubEnv(name, pathOf())
    const script = `import { get } from '@cluster/runtime/http'; using r = await get(process.argv[1]); console.log(r.status)`
    expect(await runScript(script, await serve('https'))).toBe('200\n')
  })

  it("and client certificates for traces come from OpenTelemetry's variables", async () => {
    setDefaultCACertificates(defaultAuthorities)
    vi.stubEnv('OTEL_EXPORTER_OTLP_CERTIFICATE', caFile)
    for (const [name, pem] of Object.entries({ CERTIFICATE: tls.cert, KEY: tls.key })) {
      writeFileSync(join(folder, name), pem)
      vi.stubEnv(`OTEL_EXPORTER_OTLP_TRACES_CLIENT_${name}`, join(folder, name))
    }
    const listener = vi.fn(hello)
    const port = await listen(createTlsServer({ ...tls, ca: authority.certificate, requestCert: true }, listener))
    await exportSpan(`https://server.test:${port}`)
    expect(listener).toHaveBeenCalledOnce()
  })
})

describe('a download', () => {
  it('chooses the proxy again after a redirect, and keeps credentials from other origins', async () => {
    const seen: unknown[] = []
    const other = await serve('https', (req, res) => res.end(void seen.push(req.headers.authorization)))
    const origin = await serve('http', (req, res) => {
      seen.push(req.headers.authorization)
      res.writeHead(302, { location: req.url === '/' ? '/next' : other }).end()
    })
    await read(onLoopback(origin).replace('//', '//a:b@'))
    expect([seen, proxy.requests.length]).toEqual([['Basic YTpi', 'Basic YTpi', undefined], 1])
  })

  it('stops in a redirect loop', async () => {
    const origin = await serve('http', (_, res) => res.writeHead(301, { location: '/' }).end())
    await expect(read(origin)).rejects.toThrow('stopped after 20 redirects')
  })

  it('is decompressed, and fails if it is truncated', async () => {
    const whole = gzipSync('hello')
    const origin = await serve('https', (req, res) => {
      if (req.url === '/cut')
        return void res.writeHead(200, { 'content-length': 9 }).write('hello', () => res.destroy())
      res.writeHead(200, { 'content-encoding': 'gzip' }).end(req.url === '/' ? whole : whole.subarray(0, -4))
    })
    expect(await read(origin)).toBe('hello')
    await expect(read(`${origin}/short`)).rejects.toThrow('unexpected end')
    await expect(read(`${origin}/cut`)).rejects.toThrow('aborted')
  })
})

import { once } from 'node:events'
import { type IncomingMessage, request, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { ClusterError, pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const OTHER = 'QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu'

const ok = (_req: IncomingMessage, res: ServerResponse) => void res.end('{}')
const headerOf = (headers: readonly string[], name: string) =>
  headers[headers.findIndex((word, i) => i % 2 === 0 && word.toLowerCase() === name) + 1]

describe('a forwarded request', () => {
  test('reaches the daemon unchanged, with the address of the client', async () => {
    const { seen, port } = await startProxy(ok, { allowAnonymous: true })
    await rawRequest(port, {
      method: 'PATCH',
      path: '/any/path%20x/?a=1&a=2',
      headers: [
        ['Host', 'name:1'],
        ['X-Own', 'v'],
        ['X-Forwarded-For', '10.0.0.7'],
        ['Connection', 'X-Drop'],
        ['X-Drop', 'hop'],
      ],
    })
    const [{ method, url, headers } = { method: '', url: '', headers: [] }] = seen
    expect([method, url]).toEqual(['PATCH', '/any/path%20x/?a=1&a=2'])
    expect(headerOf(headers, 'host')).toBe('name:1')
    expect(headerOf(headers, 'x-own')).toBe('v')
    expect(headerOf(headers, 'x-forwarded-for')).toBe('10.0.0.7, 127.0.0.1')
    expect(headers).not.toContain('X-Drop')
  })

  test('may have a body of any length in both directions, with trailers', async () => {
    const { port } = await startProxy((req, res) => {
      res.writeHead(201, ['Trailer', 'X-Stream-Error'])
      req.pipe(res, { end: false })
      req.once('end', () => {
        res.addTrailers({ 'X-Stream-Error': 'late' })
        res.end()
      })
    })
    const body = 'x'.repeat(3_000_000)
    const reply = await rawRequest(port, { method: 'POST', path: '/api/v0/files/write', body })
    expect(reply.status).toBe(201)
    expect(reply.body.length).toBe(body.length)
    expect(reply.trailers).toEqual([['X-Stream-Error', 'late']])
  })

  test.each(['GET', 'DELETE', 'OPTIONS', 'POST'])(
    '%s cannot smuggle a second request through its headers',
    async (method) => {
      const bodies: string[] = []
      const { port, seen } = await startProxy(async (req, res) => {
        bodies.push(await text(req))
        res.end()
      })
      const body = 'POST /smuggled HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n'
      await rawRequest(port, { method, path: '/first', body, headers: [['Connection', 'Content-Length']] })
      await rawRequest(port, { path: '/second' })
      expect(seen.map(({ url }) => url)).toEqual(['/first', '/second'])
      expect(bodies).toEqual([body, ''])
    },
  )

  test('lets the client finish sending a body that the daemon rejects', async () => {
    // The fake daemon writes this response to the raw socket, because Node's HTTP server would close the connection
    // while the request body is in flight.
    const refusal = 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno'
    const { port, stopListening } = await startProxy((req) => void req.socket.write(refusal))
    const body = Buffer.alloc(32 * 1024 * 1024)
    const socket = connect(port, '127.0.0.1')
    onTestFinished(() => void socket.destroy())
    socket.write(`POST /api/v0/files/write HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n`)
    const sent = new Promise((resolve) => socket.write(body, resolve))
    const [reply] = await once(socket, 'data')
    expect(String(reply)).toMatch(/^HTTP\/1.1 400 /)
    stopListening()
    await sent
  })

  test('applies backpressure when the client does not read', async () => {
    let sent = 0
    const { port } = await startProxy((_req, res) => {
      const chunk = Buffer.alloc(64 * 1024)
      const more = () => {
        while (!res.destroyed && res.write(chunk)) sent += chunk.length
        res.once('drain', more)
      }
      more()
    })
    const client = request({ port, host: '127.0.0.1', path: '/endless' }).end()
    const [reply] = await once(client, 'response')
    reply.pause()
    let before = -1
    await eventually(() => {
      const settled = sent === before
      before = sent
      if (!settled) throw new Error('still growing')
    })
    expect(sent).toBeLessThan(64 * 1024 * 1024)
    client.destroy()
  })

  test('is cancelled at the daemon when the client disconnects', async () => {
    let left = false
    const { port, seen } = await startProxy((_req, res) => {
      res.once('close', () => {
        left = true
      })
      res.write('first')
    })
    const client = request({ port, host: '127.0.0.1', path: '/api/v0/log/tail', method: 'POST' }).end()
    client.on('error', () => undefined)
    await once(client, 'response')
    client.destroy()
    await eventually(() => expect(left).toBe(true))
    expect(seen).toHaveLength(1)
  })

  test('gets 502 while the daemon is down', async () => {
    const { stopListening, post } = await startProxy(ok)
    expect((await post('id')).status).toBe(200)
    stopListening()
    expect(await post('id')).toMatchObject({ status: 502, body: '' })
  })

  test.each([
    ['POST', '/api/v0/block/get?arg=x'],
    ['POST', '/api/v0/dag/put?pin=true'],
    ['OPTIONS', '/api/v0/pin/add'],
    ['GET', '/webui'],
  ])('%s %s gets 501 with the reason if IPFS is embedded', async (method, path) => {
    const { port, seen, post } = await startProxy(ok, { daemon: false })
    const { status, body, headers } = await rawRequest(port, {
      method,
      path,
      body: method === 'POST' ? 'x' : undefined,
    })
    expect(status).toBe(501)
    expect(headerOf(headers.flat(), 'content-type')).toBe('application/json')
    expect(JSON.parse(body)).toEqual({ Message: expect.stringContaining('embedded'), Code: 0, Type: 'error' })
    expect((await post('pin/ls')).status).toBe(200)
    expect(seen).toEqual([])
  })

  test.each([
    ['HEAD', '/api/v0/pin/ls'],
    ['DELETE', '/api/v0/pin/ls'],
    ['OPTIONS', '/api/v0/pin/add'],
    ['POST', '/api/v0/pin/ls/'],
    ['POST', `/api/v0/pin/add/ipfs/${CID}`],
    ['POST', '/api/v0/block/put?pin=false'],
    ['POST', '/api/v0/dag/put'],
    ['POST', '/pin/ls'],
  ])('%s %s goes to the daemon', async (method, path) => {
    const { port, seen, api } = await startProxy(ok)
    await rawRequest(port, { method, path })
    expect(seen).toHaveLength(1)
    expect(api.calls).toEqual([])
  })

  test('is redirected to its normalized path', async () => {
    const { port, seen } = await startProxy(ok)
    const reply = await rawRequest(port, { method: 'POST', path: '/api//v0/./pin/ls/?arg=x' })
    expect(reply.status).toBe(301)
    expect(reply.headers).toContainEqual(['Location', '/api/v0/pin/ls/?arg=x'])
    expect(seen).toEqual([])
  })
})

describe('an intercepted request', () => {
  test('cannot be a GET through DNS rebinding, or from a page that the browser does not name', async () => {
    const { api, port } = await startProxy((_, res) => res.end())
    const get = (host: string, command: string, ...more: [string, string][]) =>
      rawRequest(port, { method: 'GET', path: `/api/v0/${command}`, headers: [['Host', host], ...more] })
    expect((await get('evil.example', `pin/add?arg=${CID}`)).status).toBe(403)
    expect((await get('0.0.0.0', `pin/add?arg=${CID}`, ['Accept-Language', 'en'])).status).toBe(405)
    expect(api.pinset.size).toBe(0)
    expect((await get('evil.example', 'pin/ls')).status).toBe(403)
    for (const host of ['localhost:9095', '127.0.0.1', 'ipfs'])
      expect((await get(host, `pin/add?arg=${CID}`)).status).toBe(200)
  })

  test('from another site is only served if the daemon allows the origin', async () => {
    const { post, api } = await startProxy((req, res) => {
      const { origin } = req.headers
      if (origin === 'https://allowed.example') res.setHeader('Access-Control-Allow-Origin', origin)
      res.end()
    })
    const from = (origin: string) => post(`pin/add?arg=${CID}`, undefined, [['Origin', origin]])
    const refused = await from('https://evil.example')
    expect(refused.status).toBe(403)
    expect(JSON.parse(refused.body).Message).toContain('requests from https://evil.example are not allowed')
    expect(api.pinset.size).toBe(0)
    expect((await from('https://allowed.example')).status).toBe(200)
    expect(api.pinset.size).toBe(1)
  })

  test('from a page of the gateway is refused even if the daemon allows all origins', async () => {
    const { post, api, seen } = await startProxy((_, res) => res.setHeader('Access-Control-Allow-Origin', '*').end())
    Object.assign(api, {
      gateway: () => ({ url: 'https://pages.example', hasSubdomains: true, domains: ['pages.example'] }),
    })
    for (const origin of ['https://blog.pages.example', 'null'])
      for (const command of [`pin/add?arg=${CID}`, 'shutdown'])
        expect((await post(command, undefined, [['Origin', origin]])).status).toBe(403)
    expect([api.pinset.size, seen.length]).toEqual([0, 0])
  })

  test('gets the CORS headers of the daemon', async () => {
    const { post, seen, clock } = await startProxy(
      (req, res) => {
        if (req.method === 'OPTIONS') res.setHeader('Access-Control-Allow-Origin', req.headers.origin ?? '')
        else res.setHeader('Access-Control-Expose-Headers', 'X-One').setHeader('X-Extra', 'e')
        res.end()
      },
      { extract_headers_extra: ['X-Extra'], extract_headers_ttl: 1_000 },
    )
    const { headers } = await post('repo/stat?size-only=true', undefined, [['Origin', 'http://web']])
    expect(headers).toEqual(
      expect.arrayContaining([
        ['Access-Control-Allow-Origin', 'http://web'],
        ['Access-Control-Expose-Headers', 'X-One'],
        ['X-Extra', 'e'],
        ['Server', 'ipfs-cluster/ipfsproxy/1.1.6'],
      ]),
    )
    expect(seen.map(({ method, url }) => `${method} ${url}`).sort()).toEqual([
      'OPTIONS /api/v0/repo/stat',
      'OPTIONS /api/v0/version',
      'POST /api/v0/version',
    ])
    await post('repo/stat?size-only=true')
    expect(seen).toHaveLength(4)
    await clock.advance(1_001)
    await post('repo/stat?size-only=true')
    expect(seen).toHaveLength(6)
  })

  test('is served while the daemon is down', async () => {
    const { post, api, stopListening } = await startProxy(ok)
    stopListening()
    expect(await post(`pin/add/${CID}`)).toMatchObject({ status: 200, body: `{"Pins":["${CID}"]}` })
    expect([...api.pinset.keys()]).toEqual([CID])
  })

  test('pins direct with type=direct', async () => {
    const { post, api } = await startProxy(ok)
    await post(`pin/add?arg=/ipfs/${CID}&type=direct`)
    expect(api.pinset.get(CID)?.mode).toBe('direct')
  })

  test.each([
    ['', 'path does not have enough components'],
    ['/ipfs', 'path does not have enough components'],
    ['/ipfs/', 'path does not have enough components'],
    ['/other/x', 'unknown namespace'],
    ['/ipfs/notacid', 'invalid cid: selected encoding not supported'],
  ])('rejects %s as a path', async (arg, why) => {
    const { post } = await startProxy(ok)
    const reply = await post(`pin/add?arg=${arg}`)
    expect(reply.status).toBe(500)
    expect(JSON.parse(reply.body).Message).toMatch(`Error parsing IPFS Path: invalid path "${arg}"`)
    expect(reply.body).toContain(why)
  })

  test('updates a pin, and unpins the old one unless unpin=false', async () => {
    const { post, api } = await startProxy(ok)
    await api.pin(pinOf(CID, { name: 'kept' }))
    await post(`pin/update?arg=${CID}&arg=${OTHER}&unpin=false`)
    expect([...api.pinset.keys()].sort()).toEqual([OTHER, CID].sort())
    expect(await post(`pin/update?arg=${CID}&arg=${OTHER}`)).toMatchObject({ body: `{"Pins":["${CID}","${OTHER}"]}` })
    expect(api.pinset.get(OTHER)).toMatchObject({ name: 'kept', pinUpdate: CID })
    expect(api.pinset.has(CID)).toBe(false)
  })

  test('keeps a pin that is updated to itself', async () => {
    const { post, api } = await startProxy(ok)
    await api.pin(pinOf(CID))
    expect((await post(`pin/update?arg=${CID}&arg=${CID}`)).status).toBe(200)
    expect(api.pinset.has(CID)).toBe(true)
  })

  test('answers only-hash with the CID, and adds nothing', async () => {
    const { post, api } = await startProxy(ok)
    const type: [string, string][] = [['Content-Type', 'multipart/form-data; boundary=b']]
    const part = 'Content-Disposition: form-data; name="file"; filename="a"'
    const reply = await post('add?only-hash=true', `--b\r\n${part}\r\n\r\nhello\n\r\n--b--`, type)
    expect(reply.body).toBe('{"Name":"a","Hash":"QmZULkCELmmk5XNfCgTnCyFgAVxBRBXyDHGGMVoLFLiXEN","Size":"14"}\n')
    expect(api.adds).toEqual([])
  })

  test('understands trickle and pin=false', async () => {
    const { post, api } = await startProxy(ok)
    const part = '--b\r\nContent-Disposition: form-data; filename="f"\r\n\r\nx\r\n--b--\r\n'
    await post('add?trickle=true&pin=false', part, [['Content-Type', 'multipart/form-data; boundary=b']])
    expect(api.adds[0]?.options).toMatchObject({ layout: 'trickle', noPin: true })
    const bad = await post('add?layout=odd', part, [['Content-Type', 'multipart/form-data; boundary=b']])
    expect(bad.body).toContain('"error parsing options:layout parameter is invalid: ')
  })

  test('lists a long pinset in chunks', async () => {
    const { post, api } = await startProxy(ok)
    const cids = Array.from({ length: 500 }, (_, i) => `${CID.slice(0, -3)}${String(i + 111).padStart(3, '1')}`)
    for (const cid of cids) api.pinset.set(cid, pinOf(cid))
    const reply = await post('pin/ls')
    expect(reply.chunked).toBe(true)
    expect(Object.keys(JSON.parse(reply.body).Keys)).toHaveLength(api.pinset.size)
  })
})

describe('blocks and nodes that are put with pin=true', () => {
  const lines = `{"Key":"${CID}","Size":3}\n{"Key":"${OTHER}","Size":4}\n`

  test('are put by the daemon and pinned by the cluster', async () => {
    let body = ''
    const { post, api, seen } = await startProxy((req, res) => {
      if (req.url?.startsWith('/api/v0/block/put?') !== true) return void res.end()
      req.setEncoding('utf8').on('data', (text) => {
        body += text
      })
      req.once('end', () => res.end(lines))
    })
    const reply = await post('block/put?pin=true&cid-codec=raw', 'the body')
    expect(reply.body).toBe(lines)
    expect(body).toBe('the body')
    expect([...api.pinset.keys()]).toEqual([CID, OTHER])
    expect(seen.at(-1)?.url).toBe('/api/v0/block/put?pin=false&cid-codec=raw')
  })

  test('report pin failures in the trailer', async () => {
    const { post, api } = await startProxy((_req, res) => void res.end(lines))
    api.failNext('pin', new ClusterError('PIN_INVALID', { why: 'no' }))
    const reply = await post('block/put?pin=true', 'x', [['TE', 'trailers']])
    expect(JSON.parse(reply.body).Key).toBe(OTHER)
    expect(reply.trailers).toEqual([['X-Stream-Error', 'no']])
    expect([...api.pinset.keys()]).toEqual([OTHER])
  })

  test('are not pinned by the daemon itself', async () => {
    const { post, api, seen } = await startProxy((_req, res) => void res.end(`{"Cid":{"/":"${CID}"}}\n`))
    const reply = await post('dag/put?pin=true&store-codec=dag-cbor', 'x')
    expect(reply.body).toBe(`{"Cid":{"/":"${CID}"}}\n`)
    expect(seen.at(-1)?.url).toBe('/api/v0/dag/put?pin=false&store-codec=dag-cbor')
    expect([...api.pinset.keys()]).toEqual([CID])
  })

  test('relay errors of the daemon', async () => {
    const { post, api } = await startProxy((_req, res) => void res.writeHead(400).end('{"Message":"bad"}'))
    expect(await post('dag/put?pin=true', 'x')).toMatchObject({ status: 400, body: '{"Message":"bad"}' })
    expect(api.pinset.size).toBe(0)
  })
})

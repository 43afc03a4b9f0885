import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { type ClusterApi, PinType, pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** Starts a server with a custom, possibly misbehaving, listener. */
const customServer = async (listener: RequestListener): Promise<string> => {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  const address = server.address()
  return `http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`
}

test('aborting a call also cancels it on the server', async () => {
  const api: Partial<ClusterApi> = fakeApi()
  const state = { began: false, aborted: false }
  api.status = (_cid, { signal } = {}) => {
    state.began = true
    return new Promise((_, reject) =>
      signal?.addEventListener('abort', () => {
        state.aborted = true
        reject(signal.reason)
      }),
    )
  }
  const { url, logger } = await startServer(api)
  const controller = new AbortController()
  const call = createClient({ host: url }).status(CID, { signal: controller.signal })
  const failed = expect(call).rejects.toMatchObject({ status: 0 })
  await eventually(() => state.began, { intervalMs: 1 })
  controller.abort()
  await failed
  await eventually(() => state.aborted, { intervalMs: 1 })
  // An aborted call is not a failure that should be logged.
  expect(await createClient({ host: url }).version()).toBe('1.1.6')
  expect(logger.lines.filter(({ level }) => level === 'error')).toEqual([])
})

test('a call times out', async () => {
  const host = await customServer(() => {})
  await expect(createClient({ host, timeoutMs: 20 }).id()).rejects.toMatchObject({ status: 0 })
})

test.each([60_000.5, 2 ** 31, 2 ** 32, Number.POSITIVE_INFINITY])(
  'a call waits with a timeout of %d ms',
  async (timeoutMs) => {
    const host = await customServer((_, response) => setTimeout(() => response.end('{"version":"1.1.6"}'), 10))
    expect(await createClient({ host, timeoutMs }).version()).toBe('1.1.6')
  },
)

test('a stream times out', async () => {
  const api: Partial<ClusterApi> = fakeApi()
  api.pins = async function* (_filter, { signal } = {}) {
    yield [pinOf(CID)]
    await new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
  }
  const { url } = await startServer(api)
  const listing = Array.fromAsync(createClient({ host: url, timeoutMs: 100 }).allocations(PinType.all))
  await expect(listing).rejects.toMatchObject({ status: 0 })
})

test('a truncated stream is an error, not a short list', async () => {
  const host = await customServer((_req, res) => {
    res.writeHead(200)
    res.write(`{"cid":"${CID}"}\n`, () => res.destroy())
  })
  const seen: string[] = []
  const reading = (async () => {
    for await (const { cid } of createClient({ host }).allocations(PinType.all)) seen.push(cid)
  })()
  await expect(reading).rejects.toMatchObject({ status: 0 })
  expect(seen).toEqual([CID])
})

test('an error in the trailers of a Go peer is thrown after the items', async () => {
  const host = await customServer((_req, res) => {
    res.writeHead(200, { Trailer: 'X-Stream-Error' })
    res.write(`{"cid":"${CID}"}\n`)
    res.addTrailers([
      ['X-Stream-Error', ''],
      ['X-Stream-Error', 'broken'],
      ['X-Stream-Error', 'twice'],
    ])
    res.end()
  })
  const seen: string[] = []
  const reading = (async () => {
    for await (const { cid } of createClient({ host }).allocations(PinType.all)) seen.push(cid)
  })()
  await expect(reading).rejects.toMatchObject({ status: 500, message: 'broken; twice' })
  expect(seen).toEqual([CID])
})

test('records may be split across chunks at any point', async () => {
  const bytes = Buffer.from(`{"cid":"${CID}","name":"ü"}\n{"cid":"${CID}","name":"😀"}`)
  const host = await customServer(async (_req, res) => {
    for (let at = 0; at < bytes.length; at += 3) {
      res.write(bytes.subarray(at, at + 3))
      await new Promise((resolve) => setImmediate(resolve))
    }
    res.end()
  })
  const pins = await Array.fromAsync(createClient({ host }).allocations(PinType.all))
  expect(pins.map(({ name }) => name)).toEqual(['ü', '😀'])
})

test.each([
  [200, 'no JSON'],
  [200, '"no object"'],
  [200, ''],
])('a response %i with %j is an error that names the host', async (status, body) => {
  const host = await customServer((_req, res) => res.writeHead(status).end(body))
  await expect(createClient({ host }).id()).rejects.toThrow(host)
})

test('an error body that is not JSON becomes the message', async () => {
  const host = await customServer((_req, res) => res.writeHead(503).end('Unavailable\n'))
  await expect(createClient({ host }).id()).rejects.toMatchObject({ status: 503, message: 'Unavailable' })
})

test('an error response is not retried on another host', async () => {
  let asked = 0
  const refusing = await customServer((_req, res) => {
    asked++
    res.writeHead(500).end('{"code":500,"message":"no"}')
  })
  const { url } = await startServer(fakeApi())
  await expect(createClient({ host: [refusing, url] }).id()).rejects.toMatchObject({ status: 500 })
  expect(asked).toBe(1)
})

test('a write passes over a host that is down, but is not repeated if its response is lost', async () => {
  const writes: string[] = []
  const serve = (name: string) =>
    customServer((req, res) => {
      if (req.method === 'GET') return void res.end('{}')
      writes.push(name)
      res.destroy()
    })
  const down = await customServer((_req, res) => res.destroy())
  const client = createClient({ host: [down, await serve('first'), await serve('second')] })
  await expect(client.unpin(CID)).rejects.toMatchObject({
    status: 0,
    message: expect.stringContaining('may or may not have been applied'),
  })
  expect(writes).toEqual(['first'])
})

test('the host that responded last is tried first', async () => {
  let asked = 0
  const broken = await customServer((_req, res) => {
    asked++
    res.destroy()
  })
  const { url } = await startServer(fakeApi())
  const client = createClient({ host: [broken, url] })
  await client.id()
  await client.id()
  expect(asked).toBe(1)
})

test('the server survives responding to a disconnected client', async () => {
  const api = fakeApi()
  const { promise, resolve } = Promise.withResolvers<void>()
  let began = false
  api.id = async () => {
    began = true
    await promise
    return api.self
  }
  const { url, logger } = await startServer(api)
  const controller = new AbortController()
  const call = createClient({ host: url }).id({ signal: controller.signal })
  const failed = expect(call).rejects.toMatchObject({ status: 0 })
  await eventually(() => began, { intervalMs: 1 })
  controller.abort()
  await failed
  resolve()
  expect(await createClient({ host: url }).version()).toBe('1.1.6')
  expect(logger.lines.filter(({ level }) => level === 'error')).toEqual([])
})

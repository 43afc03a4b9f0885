import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { ClusterError, type Pin, PinType, pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { describe, expect, test, vi } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient } from '../src/client/index.ts'
import { inOneBuffer, repeated } from './one-buffer.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PIN = { ...pinOf(CID, { name: 'a name' }), timestamp: 1_767_225_600_000_000_000n }
const CHUNK = Array.from({ length: 100 }, () => PIN)

/** A fake pin listing that counts the items consumed, and records whether it was closed. */
const countedPins = (chunks: number) => {
  const state = { taken: 0, left: false, aborted: false }
  const pins = async function* (
    _filter: number,
    { signal }: { signal?: AbortSignal } = {},
  ): AsyncIterable<readonly Pin[]> {
    signal?.addEventListener('abort', () => {
      state.aborted = true
    })
    try {
      for (; state.taken < chunks; state.taken++) yield CHUNK
    } finally {
      state.left = true
    }
  }
  return { state, pins }
}

const request = (port: number, path: string): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => get({ port, path, agent: false }, resolve).on('error', reject))

/** Makes all other work take no time. On a busy server, a list sends several chunks per turn. */
const asIfIdle = () => vi.spyOn(performance, 'now').mockReturnValue(performance.now())

test('a list is sent in chunks of many records', async () => {
  using _ = asIfIdle()
  const api = fakeApi()
  const { pins } = countedPins(50)
  api.pins = pins
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  socket.write('GET /allocations HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n')
  let text = ''
  for await (const bytes of socket) text += bytes
  const sizes = [...text.matchAll(/\r\n([0-9a-f]+)\r\n\{/g)].map(([, size = '']) => Number.parseInt(size, 16))
  expect(text.match(/"cid"/g)).toHaveLength(5_000)
  expect(sizes.length).toBeLessThan(110)
  expect(Math.max(...sizes)).toBeLessThan(40_000)
})

test.each([100, 10])(
  'concurrent lists alternate every %i pins, and yield to the event loop in between',
  async (pins) => {
    using _ = asIfIdle()
    const api = fakeApi()
    let taken = 0
    api.pins = async function* () {
      for (let i = 0; i < 20; i++, taken++) yield CHUNK.slice(0, pins)
    }
    const { port } = await startServer(api)
    let most = 0
    let before = 0
    let watching = true
    const watch = () => {
      most = Math.max(most, taken - before)
      before = taken
      if (watching) setImmediate(watch)
    }
    watch()
    await Promise.all(Array.from({ length: 30 }, () => rawRequest(port, { path: '/allocations' })))
    watching = false
    expect(taken).toBe(600)
    expect(most).toBeLessThan(7)
  },
)

test('a burst of new connections is not delayed by running lists', async () => {
  const api = fakeApi()
  let taken = 0
  let answering = true
  api.pins = async function* () {
    for (; answering; taken++) yield CHUNK
  }
  const seen: number[] = []
  api.version = () => {
    seen.push(taken)
    return '1'
  }
  const { port } = await startServer(api)
  const lists = Array.from({ length: 10 }, () => rawRequest(port, { path: '/allocations' }))
  await eventually(() => taken > 20)
  await Promise.all(Array.from({ length: 40 }, () => rawRequest(port, { path: '/version' })))
  answering = false
  await Promise.all(lists)
  expect(seen).toHaveLength(40)
  expect((seen.at(-1) ?? 0) - (seen[0] ?? 0)).toBeLessThan(20)
})

test('the first records are sent immediately, however long the next ones take', async () => {
  const api = fakeApi()
  const more = Promise.withResolvers<void>()
  api.pins = async function* () {
    yield [PIN]
    await more.promise
    yield [PIN]
  }
  const { port } = await startServer(api)
  const res = await request(port, '/allocations')
  const [first] = await once(res, 'data')
  expect(JSON.parse(String(first)).cid).toBe(CID)
  more.resolve()
  const [second] = await once(res, 'data')
  expect(JSON.parse(String(second)).cid).toBe(CID)
})

test('a slow client causes backpressure instead of buffering', async () => {
  const api = fakeApi()
  const { state, pins } = countedPins(10_000)
  api.pins = pins
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  socket.pause()
  socket.write('GET /allocations HTTP/1.1\r\nHost: x\r\n\r\n')
  let before = -1
  await eventually(
    () => {
      const stalled = state.taken > 0 && state.taken === before
      before = state.taken
      return stalled
    },
    { intervalMs: 100 },
  )
  expect(state.taken).toBeLessThan(2_000)
  expect(state.left).toBe(false)
  socket.destroy()
  await eventually(() => state.left && state.aborted)
})

test('a client that never reads is eventually disconnected', async () => {
  const api = fakeApi()
  const { state, pins } = countedPins(100_000)
  api.pins = pins
  const { port, clock } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  socket.pause()
  socket.write('GET /allocations HTTP/1.1\r\nHost: x\r\n\r\n')
  await eventually(async () => {
    await clock.advance(10 * 60_000)
    return state.left
  })
  socket.destroy()
})

test('a disconnect cancels the work for the request', async () => {
  const api = fakeApi()
  const { state, pins } = countedPins(100_000)
  api.pins = pins
  const { url } = await startServer(api)
  for await (const { cid } of createClient({ host: url }).allocations(PinType.all)) {
    expect(cid).toBe(CID)
    break
  }
  await eventually(() => state.left && state.aborted)
})

test('other requests are served while a long list is sent', async () => {
  const api = fakeApi()
  const { state, pins } = countedPins(500)
  api.pins = pins
  const { port, url } = await startServer(api)
  const listing = Array.fromAsync(createClient({ host: url }).allocations(PinType.all))
  await eventually(() => state.taken > 0, { intervalMs: 1 })
  expect((await rawRequest(port, { path: '/version' })).status).toBe(200)
  expect(state.left).toBe(false)
  expect(await listing).toHaveLength(50_000)
})

test('an error before the first record gets an error status', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  api.failNext('pins', new ClusterError('CATCHING_UP', { applied: 1, target: 5 }))
  const response = await rawRequest(port, { path: '/allocations' })
  expect(response.status).toBe(503)
  expect(response.headers).toContainEqual(['X-Cluster-Error', 'CATCHING_UP'])
  expect(JSON.parse(response.body)).toEqual({ code: 503, message: 'catching up: 1 of 5 log entries applied' })
})

test('an error after the first record is a trailer on one line', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  api.failNext('peers', new Error('broken\r\nX-Injected: yes\n ü'), 1)
  const response = await rawRequest(port, { path: '/peers' })
  expect(response.status).toBe(200)
  expect(response.trailers).toEqual([
    ['X-Stream-Error', ''],
    ['X-Stream-Error', 'broken X-Injected: yes  ü'],
  ])
})

describe('with Accept: application/x-ndjson', () => {
  const ndjson = (accept = 'application/x-ndjson'): [string, string][] => [['Accept', accept]]
  const busy = new ClusterError('BUSY', { queue: 'x <y>', limit: 3 })

  test('an error after the first record is the last line, with its code, and a trailer', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    for (const [method, path] of [
      ['peers', '/peers'],
      ['pins', '/allocations'],
      ['statusAll', '/pins'],
    ] as const) {
      await api.pin(PIN)
      api.failNext(method, busy, 1)
      const response = await rawRequest(port, { path, headers: ndjson() })
      expect([response.status, response.trailers]).toEqual([200, [['X-Stream-Error', busy.message]]])
      expect(response.headers).toContainEqual(['Content-Type', 'application/x-ndjson'])
      expect(response.headers).toContainEqual(['Trailer', 'X-Stream-Error'])
      const [item = '', last = '', ...rest] = response.body.split('\n')
      expect(rest).toEqual([''])
      expect(JSON.parse(item)).not.toHaveProperty('stream_error')
      expect(JSON.parse(last)).toEqual({ stream_error: { code: 503, message: busy.message, error: 'BUSY' } })
    }
  })

  test('other outcomes are unchanged', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    const get = (path: string, accept?: string) => rawRequest(port, { path, headers: ndjson(accept) })
    expect(await get('/allocations')).toMatchObject({ status: 204, body: '' })
    api.failNext('peers', busy)
    expect(await get('/peers')).toMatchObject({ status: 503 })
    const whole = await get('/peers')
    expect([whole.status, whole.trailers, whole.body.split('\n').length]).toEqual([200, [], 2])
    api.failNext('peers', busy, 1)
    expect((await get('/peers', 'text/html, Application/X-NDJSON;q=0.5')).body).toContain('stream_error')
    for (const accept of ['*/*', 'application/json', 'application/x-ndjson;q=0', 'application/x-ndjson ; Q=0.00']) {
      api.failNext('peers', busy, 1)
      expect((await get('/peers', accept)).trailers).toHaveLength(2)
    }
  })

  test('an HTTP/1.0 client also sees that a list is incomplete', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    api.failNext('peers', busy, 1)
    const response = await rawRequest(port, { path: '/peers', version: '1.0', headers: ndjson() })
    expect(response.body).toContain('"error":"BUSY"')
  })

  test('a failed upload reports the error in its last line and in a trailer', async () => {
    const api = fakeApi()
    const { port } = await startServer(api)
    api.added = () => [{ name: 'a', cid: CID, bytes: undefined, size: 1n, allocations: undefined }]
    const headers: [string, string][] = [...ndjson(), ['Content-Type', 'multipart/form-data; boundary=b']]
    const body = '--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nx\r\n--b--\r\n'
    const send = (path: string) => rawRequest(port, { method: 'POST', path, headers, body })
    expect(await send('/add')).toMatchObject({
      status: 200,
      trailers: [],
      body: `{"name":"a","cid":"${CID}","size":1}\n`,
    })
    api.failNext('add', busy, 1)
    const failed = await send('/add')
    expect(failed.trailers).toEqual([['X-Stream-Error', busy.message]])
    expect(failed.body.split('\n')[1]).toBe(
      JSON.stringify({ stream_error: { code: 503, message: busy.message, error: 'BUSY' } }).replace(
        /[<>]/g,
        (c) => `\\u00${c.charCodeAt(0).toString(16)}`,
      ),
    )
    expect((await send('/add?stream-channels=false')).body).toMatch(/^\[/)
  })

  test('clients get the code of a trailing error, even without access to trailers', async () => {
    const api = fakeApi()
    const { url } = await startServer(api)
    for (const create of [createClient, createBrowserClient]) {
      api.failNext('peers', busy, 1)
      const peers = Array.fromAsync(create({ host: url }).peers())
      await expect(peers).rejects.toMatchObject({ status: 503, code: 'BUSY', message: busy.message })
    }
  })
})

test('the status of several CIDs may fail partially', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  api.failNext('status', new Error('no answer'))
  const response = await rawRequest(port, { path: `/pins?cids=${CID},${CID}` })
  expect(response.status).toBe(200)
  expect(response.body.split('\n')).toHaveLength(2)
  expect(response.trailers[1]).toEqual(['X-Stream-Error', 'no answer'])
  api.failNext('status', new Error('no answer'))
  expect((await rawRequest(port, { path: `/pins?cids=${CID}` })).status).toBe(500)
})

test('an HTTP/1.0 client gets no trailers, and a failed list never looks complete', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const whole = await rawRequest(port, { path: '/peers', version: '1.0' })
  expect([whole.status, whole.chunked]).toEqual([200, false])
  api.failNext('peers', new Error('broken'), 1)
  await expect(rawRequest(port, { path: '/peers', version: '1.0' })).rejects.toThrow()
  const { pins } = countedPins(50)
  api.pins = async function* () {
    yield* pins(0)
    throw new Error('broken')
  }
  // The request must fail even though most of the pins are sent before the error occurs.
  await expect(rawRequest(port, { path: '/allocations', version: '1.0' })).rejects.toThrow()
})

test.each([1_000, 250_000])('an upload may reuse one buffer for chunks of %d bytes', async (size) => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const added = createClient({ host: url }).add([{ type: 'file', path: 'f', content: inOneBuffer('abcdefgh', size) }])
  for await (const _ of added);
  expect(api.adds[0]?.entries[0]?.content).toBe(repeated('abcdefgh', size))
})

import { get, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { ClusterError, pinOf, type StateChange } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** Subscribes to the events. `text` holds everything received so far. */
const listen = async (port: number, path = '/events', headers: Readonly<Record<string, string>> = {}) => {
  const res = await new Promise<IncomingMessage>((resolve, reject) =>
    get({ port, path, headers, agent: false }, resolve).on('error', reject),
  )
  onTestFinished(() => void res.destroy())
  const reader = { res, text: '', isOver: false }
  res.setEncoding('utf8').on('data', (chunk) => {
    reader.text += chunk
  })
  res.on('end', () => {
    reader.isOver = true
  })
  return reader
}

const eventsOf = ({ text }: { text: string }) =>
  text
    .split('\n\n')
    .filter((block) => block.startsWith('id:'))
    .map((block) => Object.fromEntries(block.split('\n').map((line) => line.split(/: (.*)/s, 2))))
const until = (condition: () => boolean) => eventually(condition, { intervalMs: 1 })

test('changes are sent as server-sent events, each with its index', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const reader = await listen(port)
  expect(reader.res.headers).toMatchObject({
    'content-type': 'text/event-stream',
    'cache-control': 'no-cache',
    'x-cluster-applied-index': '1',
  })
  await until(() => api.calls.includes('changes 1'))
  await api.pin(pinOf(CID, { name: 'two\nlines' }))
  await api.unpin(CID)
  api.change({ type: 'replaced', index: 9 })
  await until(() => eventsOf(reader).length === 3)
  expect(reader.text).toMatch(/^retry: 1000\n\nid: 2\nevent: pin\ndata: \{"index":2,"type":"pin",/)
  expect(eventsOf(reader).map(({ id, event }) => `${event} ${id}`)).toEqual(['pin 2', 'unpin 3', 'replaced 9'])
  expect(JSON.parse(eventsOf(reader)[0]?.data ?? '')).toMatchObject({ cid: CID, pin: { cid: CID, name: 'two\nlines' } })
  expect(JSON.parse(eventsOf(reader)[1]?.data ?? '')).toEqual({ index: 3, type: 'unpin', cid: CID })
  expect(JSON.parse(eventsOf(reader)[2]?.data ?? '')).toEqual({ index: 9, type: 'replaced' })
})

test('a reconnecting browser resumes after its last event', async () => {
  const api = fakeApi()
  for (let n = 0; n < 4; n++) await api.pin(pinOf(CID))
  const { port } = await startServer(api)
  const fresh = await listen(port, '/events?since=1')
  const back = await listen(port, '/events?since=1', { 'Last-Event-ID': '4' })
  await until(() => eventsOf(fresh).length === 4 && eventsOf(back).length === 1)
  expect(eventsOf(fresh).map(({ id }) => id)).toEqual(['2', '3', '4', '5'])
  expect(eventsOf(back).map(({ id }) => id)).toEqual(['5'])
})

test('sends heartbeats while idle', async () => {
  const { port, clock } = await startServer(fakeApi())
  const [events, lines] = [await listen(port), await listen(port, '/events', { Accept: 'application/x-ndjson' })]
  await clock.advance(45_000)
  await until(() => events.text.endsWith(':\n\n') && lines.text.endsWith('\n'))
  expect(events.text.replace(/^retry.*\n\n/, '')).toMatch(/^(:\n\n){1,3}$/)
  expect(lines.text).toMatch(/^\n{1,3}$/)
})

test('an error is the last event', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const busy = new ClusterError('BUSY', { queue: 'x', limit: 1 })
  await api.pin(pinOf(CID))
  api.failNext('changes', busy, 1)
  const reader = await listen(port, '/events?since=1')
  await until(() => reader.isOver)
  const json = JSON.stringify({ stream_error: { code: 503, message: busy.message, error: 'BUSY' } })
  expect(reader.text.split('\n\n').slice(-2)).toEqual([`event: stream_error\ndata: ${json}`, ''])
})

test('a stopping server ends subscriptions immediately, with the reason', async () => {
  const api = fakeApi()
  const { server, port, url } = await startServer(api)
  const reader = await listen(port)
  const following = Array.fromAsync(createClient({ host: url, timeoutMs: 1 }).changes())
  const failed = expect(following).rejects.toMatchObject({ code: 'STOPPED', status: 503 })
  await until(() => reader.text !== '' && api.calls.length === 2)
  // The clock is virtual, so the shutdown grace period never elapses. `stop` only resolves if it ends the subscription
  // itself.
  await server.stop()
  await failed
  await until(() => reader.isOver)
  expect(reader.text).toContain('"error":"STOPPED"')
})

test('a slow subscriber causes backpressure instead of buffering', async () => {
  const api = fakeApi()
  const state = { given: 0, left: false }
  const change: StateChange = { type: 'pin', index: 1, pin: pinOf(CID, { name: 'x'.repeat(500) }) }
  api.changes = async function* () {
    try {
      for (; state.given < 100_000; state.given++) yield Array.from({ length: 20 }, () => change)
    } finally {
      state.left = true
    }
  }
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  socket.pause()
  socket.write('GET /events HTTP/1.1\r\nHost: x\r\n\r\n')
  let before = -1
  await eventually(
    () => {
      const stalled = state.given > 0 && state.given === before
      before = state.given
      return stalled
    },
    { intervalMs: 100 },
  )
  expect(state.given).toBeLessThan(2_000)
  expect(state.left).toBe(false)
  socket.destroy()
  await until(() => state.left)
})

test('a disconnect ends the subscription', async () => {
  const api = fakeApi()
  let ended = false
  const { changes } = api
  api.changes = async function* (options) {
    try {
      yield* changes.call(api, options)
    } finally {
      ended = true
    }
  }
  const { port } = await startServer(api)
  const reader = await listen(port)
  reader.res.destroy()
  await until(() => ended)
})

test('the client resumes from its last index on another peer', async () => {
  const [one, two] = [fakeApi(), fakeApi()]
  for (const api of [one, two]) for (let n = 0; n < 5; n++) await api.pin(pinOf(CID))
  const first = await startServer(one)
  const second = await startServer(two)
  const client = createClient({ host: [first.url, second.url] })
  const seen: number[] = []
  const follow = async (count: number) => {
    for await (const { index } of client.changes({ since: seen.at(-1) ?? 1 })) {
      seen.push(index)
      if (--count === 0) return
    }
  }
  await follow(2)
  await first.server.stop()
  await follow(3)
  expect(seen).toEqual([2, 3, 4, 5, 6])
})

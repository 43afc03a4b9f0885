import { once } from 'node:events'
import { connect } from 'node:net'
import { pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

test('pipelined requests are handled one at a time', async () => {
  const api = fakeApi()
  const gates: (() => void)[] = []
  api.id = async () => {
    await new Promise<void>((resolve) => gates.push(resolve))
    return Array.fromAsync(api.peers()).then(([self]) => self ?? expect.unreachable())
  }
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  let answers = ''
  socket.on('data', (chunk) => {
    answers += chunk.toString()
  })
  socket.write('GET /id HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(3))
  const other = fetch(`http://127.0.0.1:${port}/version`)
  expect((await other).status).toBe(200)
  for (let started = 1; started <= 3; started++) {
    await eventually(() => gates.length === started)
    expect(answers.match(/200 OK/g)?.length ?? 0).toBe(started - 1)
    gates.at(-1)?.()
    await eventually(() => answers.match(/200 OK/g)?.length === started)
  }
  socket.end()
  await once(socket, 'close')
})

test('a connection that pipelines thousands of requests is closed', async () => {
  const api = fakeApi()
  let started = 0
  api.id = () => {
    started++
    return new Promise(() => {})
  }
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  const ended = new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve))
  socket.write('GET /id HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(3_000))
  await ended
  expect((await fetch(`http://127.0.0.1:${port}/version`)).status).toBe(200)
  // The client is gone, so its queued requests must not start.
  expect(started).toBeLessThan(2)
})

/** Opens `count` clients that each request `path` and read the response. */
const crowd = async (port: number, count: number, path: string): Promise<() => void> => {
  const sockets = Array.from({ length: count }, () => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined)
    socket.resume().write(`GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`)
    return socket
  })
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  return () => {
    for (const socket of sockets) socket.destroy()
  }
}

test('a cheap request does not wait behind a thousand others', async () => {
  const api = fakeApi()
  let started = 0
  api.pinGet = async () => {
    started++
    return pinOf(CID)
  }
  const { port } = await startServer(api)
  const leave = await crowd(port, 1_000, `/allocations/${CID}`)
  expect((await fetch(`http://127.0.0.1:${port}/id`)).status).toBe(200)
  expect(started).toBeLessThan(800)
  await eventually(() => started === 1_000, { timeoutMs: 20_000 })
  leave()
})

test('a request does not wait behind long-running lists', async () => {
  const api = fakeApi()
  let started = 0
  api.pins = async function* () {
    started++
    for (let chunk = 0; chunk < 4; chunk++) {
      for (const end = performance.now() + 5; performance.now() < end;);
      yield [pinOf(CID)]
    }
  }
  const { port } = await startServer(api)
  const leave = await crowd(port, 100, '/allocations')
  expect((await fetch(`http://127.0.0.1:${port}/id`)).status).toBe(200)
  expect(started).toBeLessThan(80)
  await eventually(() => started === 100, { timeoutMs: 20_000 })
  leave()
})

test('a list gets a share of the time of a busy server', async () => {
  const api = fakeApi()
  api.pins = async function* () {
    yield Array.from({ length: 5_000 }, () => pinOf(CID))
  }
  const { port } = await startServer(api)
  let iterations = 0
  const work = () => {
    iterations++
    for (const end = performance.now() + 20; performance.now() < end;);
    next = setImmediate(work)
  }
  let next = setImmediate(work)
  const list = await fetch(`http://127.0.0.1:${port}/allocations`)
    .then((response) => response.text())
    .finally(() => clearImmediate(next))
  expect(list.trimEnd().split('\n')).toHaveLength(5_000)
  // With one chunk per iteration, the list would take over 100.
  expect(iterations).toBeLessThan(60)
})

test.each([`/allocations/${CID}`, '/allocations'])(
  'blocked requests for %s do not hold up other requests',
  async (path) => {
    const api = fakeApi()
    let started = 0
    const never = () => {
      started++
      return new Promise<never>(() => {})
    }
    api.pinGet = never
    // biome-ignore lint/correctness/useYield: this list never has an item
    api.pins = async function* () {
      await never()
    }
    const { port } = await startServer(api)
    const leave = await crowd(port, 300, path)
    await eventually(() => started === 300, { timeoutMs: 20_000 })
    expect((await fetch(`http://127.0.0.1:${port}/pins/${CID}`)).status).toBe(200)
    leave()
  },
)

import { once } from 'node:events'
import { connect } from 'node:net'
import { pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

test('requests that come in a row on one connection are worked on one after the other', async () => {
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
  for (let begun = 1; begun <= 3; begun++) {
    await eventually(() => gates.length === begun)
    expect(answers.match(/200 OK/g)?.length ?? 0).toBe(begun - 1)
    gates.at(-1)?.()
    await eventually(() => answers.match(/200 OK/g)?.length === begun)
  }
  socket.end()
  await once(socket, 'close')
})

test('a connection ends that sends thousands of requests and waits for no answer', async () => {
  const api = fakeApi()
  let begun = 0
  api.id = () => {
    begun++
    return new Promise(() => {})
  }
  const { port } = await startServer(api)
  const socket = connect(port, '127.0.0.1')
  const ended = new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve))
  socket.write('GET /id HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(3_000))
  await ended
  expect((await fetch(`http://127.0.0.1:${port}/version`)).status).toBe(200)
  // The client is gone, so the other requests must not begin.
  expect(begun).toBeLessThan(2)
})

/** So many clients who each ask for this, and read the answer. */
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

test('who asks for little beside a thousand requests does not wait for all of them', async () => {
  const api = fakeApi()
  let begun = 0
  api.pinGet = async () => {
    begun++
    return pinOf(CID)
  }
  const { port } = await startServer(api)
  const leave = await crowd(port, 1_000, `/allocations/${CID}`)
  expect((await fetch(`http://127.0.0.1:${port}/id`)).status).toBe(200)
  expect(begun).toBeLessThan(800)
  await eventually(() => begun === 1_000, { timeoutMs: 20_000 })
  leave()
})

test('nor does who asks beside lists that keep the peer busy', async () => {
  const api = fakeApi()
  let begun = 0
  api.pins = async function* () {
    begun++
    for (let chunk = 0; chunk < 4; chunk++) {
      for (const end = performance.now() + 5; performance.now() < end; );
      yield [pinOf(CID)]
    }
  }
  const { port } = await startServer(api)
  const leave = await crowd(port, 100, '/allocations')
  expect((await fetch(`http://127.0.0.1:${port}/id`)).status).toBe(200)
  expect(begun).toBeLessThan(80)
  await eventually(() => begun === 100, { timeoutMs: 20_000 })
  leave()
})

test.each([`/allocations/${CID}`, '/allocations'])(
  'requests for %s that wait for something else do not keep others waiting',
  async (path) => {
    const api = fakeApi()
    let begun = 0
    const never = () => {
      begun++
      return new Promise<never>(() => {})
    }
    api.pinGet = never
    // biome-ignore lint/correctness/useYield: this list never has an item
    api.pins = async function* () {
      await never()
    }
    const { port } = await startServer(api)
    const leave = await crowd(port, 300, path)
    await eventually(() => begun === 300, { timeoutMs: 20_000 })
    expect((await fetch(`http://127.0.0.1:${port}/pins/${CID}`)).status).toBe(200)
    leave()
  },
)

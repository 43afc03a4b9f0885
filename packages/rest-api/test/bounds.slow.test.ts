import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { BulkLine } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import { eventually } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { busyCluster, requestOf } from './busy-cluster.ts'
import { startServer } from './server-for-test.ts'

const open = (port: number): Socket => {
  const socket = connect(port, '127.0.0.1')
  // Ignore socket errors. Whether the server closes the connection is covered by other tests.
  socket.on('error', () => undefined)
  onTestFinished(() => void socket.destroy())
  return socket
}

const CHUNK = `10000\r\n${' '.repeat(0x10000)}\r\n`

/** Sends chunks for as long as the server accepts them. */
const sendWithoutEnd = async (socket: Socket): Promise<void> => {
  while (!socket.destroyed && socket.writable) {
    // The server may close the connection once it has responded.
    if (!socket.write(CHUNK)) await Promise.race([once(socket, 'drain'), once(socket, 'close')]).catch(() => undefined)
  }
}

describe('an endless request body does not block the response', () => {
  // These bodies are streamed to the cluster rather than buffered, so the API has no size limit for them.
  const streamed = ['add', 'restore', 'merge', 'importDenylist']
  for (const [name, route] of Object.entries<Route>(ROUTES).filter(([name]) => !streamed.includes(name))) {
    test(name, async () => {
      const api = Object.assign(await busyCluster(), {
        async *bulk(lines: AsyncIterable<BulkLine>) {
          for await (const line of lines)
            if (line.type === 'invalid')
              yield [{ cid: line.cid, error: line.error, name: '', change: 'keep' as const, what: '' }]
        },
      })
      const { port } = await startServer(api)
      const socket = open(port)
      const { method, path } = requestOf(route)
      let response = ''
      socket.on('data', (bytes) => {
        response += bytes
      })
      const account = route.path.includes(':bucket') ? 'X-Cluster-Account: acme\r\n' : ''
      socket.write(`${method} ${path} HTTP/1.1\r\nHost: x\r\n${account}Transfer-Encoding: chunked\r\n\r\n`)
      const sending = sendWithoutEnd(socket)
      await eventually(() => response.includes('\r\n\r\n'), { intervalMs: 5 })
      // Lists, and routes that change the cluster, read the body to detect options that belong in the query. They therefore
      // reject a body that is too long. `bulk` limits each line instead, and reports the line without waiting for its end.
      const isList = route.isStrict || ['stream', 'events', 'text'].includes(route.answer.kind)
      const rejectsBody = name !== 'bulk' && (route.method !== 'GET' || name.startsWith('plan') || isList)
      expect(response).toMatch(rejectsBody ? /^HTTP\/1.1 40[01] / : /^HTTP\/1.1 20[04] /)
      if (name === 'bulk')
        await expect.poll(() => response).toContain('line 1 of the body: the line exceeds 65536 bytes')
      socket.destroy()
      await sending
    })
  }
})

describe('a client that sends requests but never reads', () => {
  // Only routes with large responses are tested, because socket buffers can absorb small responses for a long time.
  test.each(['/allocations', '/pins', '/health/bandwidth', '/openapi.json', '/events'])(
    'gets a bounded number of responses to GET %s',
    async (path) => {
      const api = await busyCluster()
      api.protocols.set('x'.repeat(20_000), { totalIn: 0n, totalOut: 0n, rateIn: 0, rateOut: 0 })
      const { port } = await startServer(api)
      const socket = open(port)
      socket.pause()
      // The requests have long headers to fill the socket buffers quickly once the server stops reading.
      const request = `GET ${path} HTTP/1.1\r\nHost: x\r\nX: ${'x'.repeat(2_000)}\r\n\r\n`.repeat(30)
      let isTaken = true
      // An error is tolerated, because the server may close the connection instead of just pausing.
      const isDrained = () => Promise.race([once(socket, 'drain').catch(() => undefined), quiet()])
      for (let n = 0; isTaken && n < 1_000; n++) isTaken = socket.write(request) || (await isDrained()) !== undefined
      expect(isTaken).toBe(false)
      expect(api.calls.length).toBeLessThan(30_000)
    },
  )
})

/** Waits long enough that a server that is still reading would have drained the socket. */
const quiet = (): Promise<undefined> => new Promise((resolve) => setTimeout(() => resolve(undefined), 1_000))

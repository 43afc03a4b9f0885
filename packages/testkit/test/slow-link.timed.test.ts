import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { SlowLink } from '../src/index.ts'

/** Listens on loopback until the scope ends. */
async function serve(onConnection: (socket: Socket) => void): Promise<AsyncDisposable & { port: number }> {
  const server = createServer({ allowHalfOpen: true }, onConnection).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { port, [Symbol.asyncDispose]: async () => void server.close() }
}

const dial = (port: number): Socket => createConnection({ port, host: '127.0.0.1', allowHalfOpen: true })

it('adds the configured latency in both directions and delivers all data sent before a close', async () => {
  const delayMs = 30
  const large = Buffer.alloc(3 << 20, 'x')
  await using server = await serve((socket) => {
    buffer(socket.iterator({ destroyOnReturn: false })).then((asked) => socket.end(Buffer.concat([asked, large])))
  })
  await using link = await SlowLink.to(server.port, { delayMs })
  const socket = dial(link.port)
  const started = performance.now()
  socket.end('asked, ')
  const answer = await buffer(socket)
  expect(performance.now() - started).toBeGreaterThanOrEqual(2 * delayMs - 1)
  expect(answer.equals(Buffer.concat([Buffer.from('asked, '), large]))).toBe(true)
  expect(link.bytes).toBe(large.length + 2 * 'asked, '.length)
})

it('resets the connection if the target is unreachable', async () => {
  // Nothing listens on this port.
  await using link = await SlowLink.to(1, {})
  await expect(buffer(dial(link.port))).rejects.toThrow('ECONNRESET')
})

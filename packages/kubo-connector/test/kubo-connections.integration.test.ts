import { once } from 'node:events'
import { createServer as createHttpServer, type RequestListener, type ServerResponse } from 'node:http'
import { createServer, type Server, type Socket } from 'node:net'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { eventually, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'

const ID = '{"ID":"12D3KooWGBxCSV4Ek2cu8EYkRUtZPXfZbtk3RpvrdMqgqcFQDgeo"}'

async function connectorAt(server: Server, suffix = '') {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const node_multiaddress = `/ip4/127.0.0.1/tcp/${Object(server.address()).port}${suffix}`
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress }), clock: new VirtualClock() })
  onTestFinished(async () => {
    await kubo.stop()
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return { kubo, sockets }
}

const daemon = (listener: RequestListener) => connectorAt(createHttpServer(listener))

it('reuses one connection for sequential calls', async () => {
  const { kubo, sockets } = await daemon((_request, response) => response.end(ID))
  for (let n = 0; n < 5; n++) await kubo.id()
  expect(sockets).toHaveLength(1)
})

it('aborts running and queued calls on stop, and opens no new connection', async () => {
  let requests = 0
  const { kubo, sockets } = await daemon(() => requests++)
  const calls = Promise.allSettled(Array.from({ length: 40 }, () => kubo.id()))
  await eventually(() => requests === 32)
  await kubo.stop()
  expect((await calls).map(({ status }) => status)).toEqual(Array(40).fill('rejected'))
  expect(sockets).toHaveLength(32)
})

it('does not send a call that was aborted while queued, and does not leak a connection', async () => {
  const unanswered: ServerResponse[] = []
  const { kubo, sockets } = await daemon((_request, response) => unanswered.push(response))
  for (let round = 0; round < 2; round++) {
    const running = Array.from({ length: 32 }, () => kubo.id())
    await eventually(() => unanswered.length === 32)
    const control = new AbortController()
    const waiting = kubo.id({ signal: control.signal })
    control.abort(new Error('given up'))
    await expect(waiting).rejects.toThrow('given up')
    for (const response of unanswered.splice(0)) response.end(ID)
    await Promise.all(running)
  }
  expect(unanswered).toEqual([])
  expect(sockets).toHaveLength(32)
})

it('reports IPFS as unreachable if connecting takes more than 10 s', async () => {
  // This server never completes the TLS handshake.
  const server = createServer()
  const { kubo } = await connectorAt(server, '/https')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const call = kubo.id()
  await once(server, 'connection')
  vi.advanceTimersByTime(10_000)
  await expect(call).rejects.toMatchObject({
    code: 'IPFS_UNREACHABLE',
    message: expect.stringContaining('within 10 s'),
  })
})

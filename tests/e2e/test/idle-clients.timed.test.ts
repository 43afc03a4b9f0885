import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { needs } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import { cidOf, pin } from '../src/pins.ts'

const IDLE = 10_000
const SLOW = 100
const filesMax = execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' }).trim()
const NEEDS_FILES = needs(
  'a limit of over 11,000 open files',
  filesMax === 'unlimited' || Number(filesMax) > IDLE + 1_000,
)

it('10,000 idle clients and 100 slow ones do not block other requests', NEEDS_FILES, async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer(PLAIN)
  peer.start()
  await peer.ready()
  for (let n = 0; n < 200; n++) await pin(peer, cidOf(`pin ${n}`), `?name=${'n'.repeat(1_000)}`)
  using clients = new DisposableStack()
  const open = async (): Promise<Socket> => {
    const socket = connect(peer.setup.ports.rest, '127.0.0.1')
    clients.defer(() => socket.destroy())
    socket.on('error', () => undefined)
    await once(socket, 'connect')
    return socket
  }
  for (let n = 0; n < IDLE; n += 500) await Promise.all(Array.from({ length: 500 }, open))
  const slow = await Promise.all(Array.from({ length: SLOW }, open))
  for (const [n, socket] of slow.entries()) {
    // Half of the slow clients request the pinset and never read the response. The other half send their request very
    // slowly (slowloris).
    if (n % 2 === 0) socket.pause().write('GET /allocations HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(20))
    else socket.write('POST /add HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n-')
  }
  const dripping = setInterval(() => {
    for (const [n, socket] of slow.entries()) if (n % 2 === 1) socket.write('-')
  }, 100)
  clients.defer(() => clearInterval(dripping))

  const times: number[] = []
  for (let n = 0; n < 100; n++) {
    const from = performance.now()
    await pin(peer, cidOf(`beside the crowd ${n}`))
    times.push(performance.now() - from)
  }
  times.sort((a, b) => a - b)
  expect(times[50]).toBeLessThan(100)
  expect(peer.running).toBe(true)
})

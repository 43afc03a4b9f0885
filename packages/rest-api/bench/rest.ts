/**
 * Measures the overhead of the REST server, compared with a bare fastify handler that has the same output. Also
 * measures the throughput for long lists. The servers and the load generator run in separate processes.
 * Run: `node --conditions=@cluster/source packages/rest-api/bench/rest.ts [--seconds N]`.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:http'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'

const { values } = parseArgs({ options: { seconds: { type: 'string', default: '2' } }, strict: false })
const SECONDS = Number(values.seconds)
const RECORDS = 100_000
/**
 * The two servers are measured alternately for this many rounds, so that background load affects both alike. The result
 * is the median ratio of their costs.
 */
const ROUNDS = 9
/** Maximum allowed cost of a request to the REST server, as a multiple of its cost with the bare fastify handler. */
const LIMIT = 1.5

interface Server {
  port: number
  /** CPU time so far, in microseconds. */
  cpu(): Promise<number>
  stop(): void
}

const startServer = async (kind: string): Promise<Server> => {
  const child = fork(new URL('server.ts', import.meta.url), [kind, String(RECORDS)], {
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
  })
  if (child.stdout === null) throw new Error('the server has no output')
  for await (const line of createInterface(child.stdout)) {
    return {
      port: Number(line),
      cpu: async () => {
        child.send('cpu')
        const [value] = await once(child, 'message')
        return Number(value)
      },
      stop: () => void child.kill(),
    }
  }
  throw new Error(`the ${kind} server did not start`)
}

/** Repeats one request on one connection. `responseBytes` is the length of its response. */
const hammer = async (port: number, request: string, responseBytes: number, until: number): Promise<number> => {
  const socket = connect(port, '127.0.0.1').setNoDelay()
  await once(socket, 'connect')
  let received = 0
  socket.on('data', (bytes) => {
    received += bytes.length
    if (received % responseBytes !== 0) return
    if (performance.now() > until) socket.destroy()
    else socket.write(request)
  })
  socket.write(request)
  await once(socket, 'close')
  return received / responseBytes
}

const responseLength = async (port: number, request: string): Promise<number> => {
  const socket = connect(port, '127.0.0.1')
  socket.write(request)
  const [bytes] = await once(socket, 'data')
  socket.destroy()
  return bytes.length
}

interface Load {
  perSecond: number
  cpuMicros: number
}

const load = async (server: Server, route: string, connections: number, seconds = SECONDS): Promise<Load> => {
  const request = `${route} HTTP/1.1\r\nHost: bench\r\nContent-Length: 0\r\n\r\n`
  const length = await responseLength(server.port, request)
  const cpu = await server.cpu()
  const start = performance.now()
  const until = start + seconds * 1000
  const counts = await Promise.all(
    Array.from({ length: connections }, () => hammer(server.port, request, length, until)),
  )
  const took = (performance.now() - start) / 1000
  const requests = counts.reduce((sum, count) => sum + count, 0)
  return { perSecond: requests / took, cpuMicros: ((await server.cpu()) - cpu) / requests }
}

const compare = async (route: string, connections: number): Promise<void> => {
  const rounds: { base: Load; own: Load; cost: number }[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const base = await load(bare, route, connections, SECONDS / ROUNDS)
    const own = await load(ours, route, connections, SECONDS / ROUNDS)
    rounds.push({ base, own, cost: own.cpuMicros / base.cpuMicros })
  }
  const median = rounds.sort((a, b) => a.cost - b.cost)[ROUNDS >> 1]
  if (median === undefined) return
  const { base, own, cost } = median
  console.log(
    `${route}, ${connections} connections: ${own.perSecond.toFixed(0)}/s and ${own.cpuMicros.toFixed(0)} us of CPU each; ` +
      `bare ${base.perSecond.toFixed(0)}/s, ${base.cpuMicros.toFixed(0)} us: ${cost.toFixed(2)} times (limit ${LIMIT}) ${cost <= LIMIT ? 'ok' : 'TOO SLOW'}`,
  )
}

const listing = (port: number): Promise<{ seconds: number; firstByteMs: number; bytes: number }> =>
  new Promise((resolve, reject) => {
    const start = performance.now()
    get({ port, path: '/allocations', agent: false }, (res) => {
      let bytes = 0
      let firstByteMs = 0
      res.on('data', (chunk) => {
        if (bytes === 0) firstByteMs = performance.now() - start
        bytes += chunk.length
      })
      res.on('end', () => resolve({ seconds: (performance.now() - start) / 1000, firstByteMs, bytes }))
    }).on('error', reject)
  })

const ours = await startServer('rest')
const bare = await startServer('bare')
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
for (const route of ['GET /id', `GET /allocations/${CID}`, `POST /pins/${CID}`]) {
  await load(ours, route, 16)
  await load(bare, route, 16)
  for (const connections of [1, 16, 64, 256]) await compare(route, connections)
}
for (const [name, server] of [
  ['ours', ours],
  ['bare, with precomputed strings', bare],
] as const) {
  await listing(server.port)
  const cpu = await server.cpu()
  const { seconds, firstByteMs, bytes } = await listing(server.port)
  const micros = ((await server.cpu()) - cpu) / RECORDS
  console.log(
    `GET /allocations, ${RECORDS} pins, ${name}: ${(RECORDS / seconds).toFixed(0)} records/s (${micros.toFixed(2)} us of ` +
      `CPU time each), ${(bytes / 1e6 / seconds).toFixed(0)} MB/s, first byte ${firstByteMs.toFixed(1)} ms`,
  )
}
ours.stop()
bare.stop()

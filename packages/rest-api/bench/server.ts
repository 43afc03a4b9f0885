/**
 * A server process for benchmarks. In `rest` mode, it runs the REST server on an in-memory ClusterApi. In `bare` mode,
 * it runs plain fastify with the same output.
 */
import { Readable } from 'node:stream'
import { type Logger, pinOf } from '@cluster/interface'
import { ROUTES, storedPin } from '@cluster/interface/api'
import { systemClock } from '@cluster/runtime'
import { FakeClusterApi } from '@cluster/testkit'
import { fastify } from 'fastify'
import { createRestServer, restApiConfig } from '../src/index.ts'

const [, , kind, recordsText] = process.argv
const records = Number(recordsText)
const CHUNK = 100

const api = new FakeClusterApi({ clock: systemClock })
const pins = Array.from({ length: CHUNK }, (_, i) => ({
  ...pinOf('QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6', {
    name: `pin ${i}`,
    replicationFactorMin: 2,
    replicationFactorMax: 3,
  }),
  allocations: [api.self.id, api.self.id],
  timestamp: BigInt(1_767_225_600 + i) * 1_000_000_000n,
}))
const ONE = pins[0] ?? pinOf('')
api.id = async () => api.self
api.pinGet = async () => ONE
api.pin = async () => ONE
api.pins = async function* () {
  for (let i = 0; i < records; i += CHUNK) yield pins
}

const SILENT: Logger = {
  child: () => SILENT,
  debugEnabled: () => false,
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
}

const startRest = async (): Promise<string> => {
  const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
  const server = createRestServer({ api, clock: systemClock, logger: SILENT }, config)
  await server.start()
  return server.addresses[0] ?? ''
}

const startBare = async (): Promise<string> => {
  const app = fastify()
  const id = `${ROUTES.id.answer.codec.encode(api.self)}\n`
  const lines = pins.map((pin) => `${storedPin.encode(pin)}\n`).join('')
  app.get('/id', (_request, reply) => reply.type('application/json').send(id))
  const one = `${storedPin.encode(ONE)}\n`
  app.get('/allocations/:hash', (_request, reply) => reply.type('application/json').send(one))
  app.post('/pins/:hash', (_request, reply) => reply.type('application/json').send(one))
  app.get('/allocations', (_request, reply) =>
    reply.type('application/json').send(
      Readable.from(
        (function* () {
          for (let i = 0; i < records; i += CHUNK) yield lines
        })(),
      ),
    ),
  )
  return app.listen({ port: 0, host: '127.0.0.1' })
}

const address = await (kind === 'rest' ? startRest() : startBare())
console.log(/\d+$/.exec(address)?.[0])
/** Reports CPU time in microseconds, which background load distorts less than wall-clock time. */
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send?.(user + system)
})
process.once('SIGTERM', () => process.exit())

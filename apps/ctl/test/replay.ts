import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type GlobalPinInfo, pinOf } from '@cluster/interface'
import { type Codec, ROUTES } from '@cluster/interface/api'
import {
  readAdded,
  readAlerts,
  readBandwidth,
  readGc,
  readGraph,
  readMetrics,
  readPeers,
  readPins,
  readStatuses,
} from './read-text.ts'

export interface Recording {
  name: string
  argv: string[]
  env: Record<string, string>
  peerIds: Record<string, string>
  exit: number
  stdout: string
  stderr: string
  filesAfter?: Record<string, string>
}

interface Reply {
  status: number
  body: string
}
/** The server's responses, by method and path. */
export type Script = ReadonlyMap<string, Reply>

const STRING_OR_SPACE = /("(?:\\.|[^"\\])*")|\s+/g

/** The JSON values in an output, compacted to one per line. Numbers are preserved exactly. */
const compactLines = (json: string): string =>
  json
    .split(/(?<=^[\]}]$)\n|(?<=^(?:\[\]|\{\})$)\n/m)
    .map((value) => value.replace(STRING_OR_SPACE, '$1'))
    .filter((value) => value !== '')
    .join('\n')

/** Returns the API error response that the recorded stdout shows, or undefined if it shows none. */
function errorOf({ stdout }: Recording): Reply | undefined {
  const text = /^An error occurred:\n {2}Code: (\d+)\n {2}Message: ([\s\S]*)\n$/m.exec(stdout)
  const json = /^\{\n {4}"code": (\d+),\n {4}"message": (".*")\n\}$/m.exec(stdout)
  const status = Number(text?.[1] ?? json?.[1] ?? 0)
  if (status === 0) return undefined
  const message: unknown = text?.[2] ?? JSON.parse(json?.[2] ?? '""')
  return { status, body: JSON.stringify({ code: status, message }) }
}

const statusOf = (cid: string): GlobalPinInfo => ({
  cid,
  name: '',
  allocations: [],
  origins: [],
  created: 0n,
  metadata: {},
  peerMap: new Map(),
  replication: { status: 'pinned', confirmed: 1, required: 1, isStored: true, unreachable: [] },
})

const lines = <T>(codec: Codec<T>, values: readonly T[]): string =>
  values.map((value) => codec.encode(value)).join('\n')
const CODEC = { status: ROUTES.statusAll.answer.codec, pin: ROUTES.allocations.answer.codec } as const

const FAILED_STATUS =
  'CID:\n    > one                  : PIN_ERROR: x | 2026-11-24T06:30:12Z | Attempts: 2 | Priority: true'
const PINNING_SERVICE = '{"count":0,"results":[]}'

/** Reconstructs the responses that produced the recorded output. `args` are the positional arguments. */
export function scriptOf(recording: Recording, args: readonly string[], nowMs: number): Script {
  const { stdout, argv } = recording
  const [command = '', verb = '', subject = ''] = args
  const isJson = argv.includes('--enc=json')
  const reply = (text: () => string): string => (isJson ? compactLines(stdout) : stdout === '' ? '' : text())
  const script = new Map<string, Reply>()
  const error = errorOf(recording)
  const on = (route: string, body: string) => {
    script.set(route, error ?? { status: body === '' ? 204 : 200, body })
  }
  const statuses = () => lines(CODEC.status, readStatuses(stdout, recording.peerIds))
  const cidOfOutput = /Qm\w{44}|bafk\w+/.exec(stdout)?.[0] ?? subject
  // Go responds with the pin as it was asked for.
  const asAsked = (cid: string) => pinOf(cid, { name: argv.find((_, i) => argv[i - 1] === '--name') ?? '' })
  const pinCommand = (route: string, cid: string) => {
    const isPin = argv.some((word) => /^--?(no-status|ns)$/.test(word))
    on(route, isPin ? reply(() => lines(CODEC.pin, readPins(stdout))) : CODEC.pin.encode(asAsked(cid)))
    on(`GET /pins/${cid}`, isPin ? CODEC.status.encode(statusOf(cid)) : reply(statuses))
  }
  // In these recordings, the API accepts the pin request, but the later status request shows a pinning error.
  if (/while attempting to reach status/.test(recording.stderr)) {
    on(`POST /pins/ipfs/${subject}`, CODEC.pin.encode(asAsked(subject)))
    on(`GET /pins/${subject}`, lines(CODEC.status, readStatuses(FAILED_STATUS.replace('CID', subject), {})))
    return script
  }
  // These recordings ran against the pinning service API, which also serves a listing at `/pins`.
  if (recording.name.startsWith('ctl1-wrong-api'))
    return new Map([['GET /pins', { status: 200, body: PINNING_SERVICE }]])
  const path = (text: string) => (text.startsWith('/') ? text : `/ipfs/${text}`)
  switch (command === 'pin' || command === 'peers' || command === 'health' ? `${command} ${verb}` : command) {
    case 'id':
      on(
        'GET /id',
        reply(() => lines(ROUTES.id.answer.codec, readPeers(stdout))),
      )
      break
    case 'version':
      on(
        'GET /version',
        reply(() => JSON.stringify({ version: stdout.trim() })),
      )
      break
    case 'peers ls':
      on(
        'GET /peers',
        reply(() => lines(ROUTES.peers.answer.codec, readPeers(stdout))),
      )
      break
    case 'peers rm':
      on(`DELETE /peers/${subject}`, '')
      break
    case 'pin ls':
      on(
        subject === '' ? 'GET /allocations' : `GET /allocations/${subject}`,
        reply(() => lines(CODEC.pin, readPins(stdout))),
      )
      break
    case 'pin add':
      pinCommand(`POST /pins${path(subject)}`, cidOfOutput)
      break
    case 'pin rm':
      pinCommand(`DELETE /pins${path(subject)}`, cidOfOutput)
      break
    case 'pin update':
      pinCommand(`POST /pins${path(args[3] ?? '')}`, cidOfOutput)
      break
    case 'status':
      on(args.length === 2 ? `GET /pins/${verb}` : 'GET /pins', reply(statuses))
      break
    case 'recover':
      on(verb === '' ? 'POST /pins/recover' : `POST /pins/${verb}/recover`, reply(statuses))
      break
    case 'add':
      on(
        'POST /add',
        reply(() => lines(ROUTES.add.answer.codec, readAdded(stdout))),
      )
      on(`GET /allocations/${cidOfOutput}`, CODEC.pin.encode(pinOf(cidOfOutput)))
      on(`GET /pins/${cidOfOutput}`, CODEC.status.encode(statusOf(cidOfOutput)))
      break
    case 'health graph': {
      const dot = Object.values(recording.filesAfter ?? {})[0] ?? stdout
      on('GET /health/graph', ROUTES.graph.answer.codec.encode(readGraph(dot)))
      break
    }
    case 'health metrics':
      if (subject === '')
        on(
          'GET /monitor/metrics',
          reply(() => JSON.stringify(stdout.trimEnd().split('\n'))),
        )
      else
        on(
          `GET /monitor/metrics/${subject}`,
          reply(() => ROUTES.metrics.answer.codec.encode(readMetrics(stdout, nowMs))) || '[]',
        )
      break
    case 'health alerts':
      on('GET /health/alerts', reply(() => ROUTES.alerts.answer.codec.encode(readAlerts(stdout, nowMs))) || '[]')
      break
    case 'health bandwidth':
      on('GET /health/bandwidth', reply(() => ROUTES.bandwidth.answer.codec.encode(readBandwidth(stdout))) || '{}')
      break
    case 'ipfs':
      on(
        'POST /ipfs/gc',
        reply(() => ROUTES.repoGc.answer.codec.encode(readGc(stdout, recording.peerIds))),
      )
      break
  }
  return script
}

/** A server that responds according to `script`, and with 404 to anything else. */
export class ReplayServer {
  script: Script = new Map()
  readonly #server: Server

  constructor({ tls = false } = {}) {
    const file = (name: string) => readFileSync(new URL(`tls/${name}`, import.meta.url))
    this.#server = tls ? createTlsServer({ cert: file('cert.pem'), key: file('key.pem') }) : createServer()
    this.#server.on('request', (req, res) => {
      const route = `${req.method} ${decodeURIComponent((req.url ?? '').split('?', 1)[0] ?? '')}`
      const { status, body } = this.script.get(route) ?? { status: 404, body: `{"code":404,"message":"no ${route}"}` }
      // Read the whole upload first, since an early response would abort it.
      req.resume().on('end', () => res.writeHead(status).end(body))
    })
  }

  /** Starts listening, and returns the port. */
  async start(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    // Always an AddressInfo for a server that listens on a port.
    return (this.#server.address() as AddressInfo).port
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }
}

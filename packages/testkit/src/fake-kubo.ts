import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { FakeContent, FakeFault } from './fake-kubo-commands.ts'
import { type FakeCall, FakeKuboCommands } from './fake-kubo-commands.ts'
import { FAKES, FakeRepo } from './fake-kubo-repo.ts'

const MAX_CALLS = 10_000

export interface FakeKuboOptions {
  /**
   * If true, every block is available immediately. Otherwise, a block is available only if this fake node or a
   * connected node has it.
   */
  everythingExists?: boolean
  /** Interval between pin progress reports. Kubo uses 500 ms. */
  progressEveryMs?: number
  /** Listens on a unix socket instead of loopback TCP. */
  socketPath?: string
  /** Requests without this Authorization header get a 403. */
  authorization?: string
  /** Uses HTTPS, as a proxy in front of Kubo would. */
  tls?: { cert: string; key: string }
}

/** A fake of Kubo 0.43's RPC API with fault injection. It implements the commands that the cluster uses. */
export class FakeKubo {
  readonly repo: FakeRepo
  /** The most recent requests, as `command?query`, oldest first. */
  readonly calls: string[] = []
  /** How often each command was called. */
  readonly counts = new Map<string, number>()
  /** The number of in-flight requests per command. */
  readonly inFlight = new Map<string, number>()
  /** How many connections have been accepted. */
  connections = 0
  /** The response to `config/show`. */
  config: Record<string, unknown> = { Datastore: { StorageMax: '10GB' }, Gateway: { Writable: false } }
  /** The Kubo version to emulate. It determines whether pin names are stored and reported. */
  version = '0.43.1'
  /** Delay before each response. */
  delayMs = 0
  /** Peer ids passed to `swarm/peering/add`. */
  readonly peeredWith = new Set<string>()
  readonly contents = new Map<string, FakeContent>()
  readonly #faults = new Map<string, { fault: FakeFault; times: number }>()
  readonly #options: FakeKuboOptions
  readonly #commands: FakeKuboCommands
  #server: Server | undefined
  #port = 0

  private constructor(options: FakeKuboOptions) {
    this.#options = options
    this.repo = new FakeRepo(options.everythingExists ?? false)
    this.#commands = new FakeKuboCommands(this, options.progressEveryMs ?? 20)
  }

  static async start(options: FakeKuboOptions = {}): Promise<FakeKubo> {
    const fake = new FakeKubo(options)
    await fake.resumeListening()
    FAKES.set(fake.repo.peerId, fake.repo)
    return fake
  }

  get id(): string {
    return this.repo.peerId
  }

  /** The multiaddress of the RPC API. */
  get api(): string {
    const { socketPath, tls } = this.#options
    if (socketPath !== undefined) return `/unix${socketPath}`
    return `/ip4/127.0.0.1/tcp/${this.#port}${tls === undefined ? '' : '/https'}`
  }

  /** The address that other fakes use to connect to this one. */
  get swarmAddress(): string {
    return `/ip4/127.0.0.1/tcp/4001/p2p/${this.id}`
  }

  /** Makes the next `times` requests of a command, such as `pin/add`, fail. */
  fail(command: string, fault: FakeFault, times = Number.POSITIVE_INFINITY): void {
    this.#faults.set(command, { fault, times })
  }

  heal(): void {
    this.#faults.clear()
    this.contents.clear()
  }

  /** Stops like a killed daemon: in-flight requests are cut off and the port is closed. */
  async stopListening(): Promise<void> {
    const server = this.#server
    if (server === undefined) return
    this.#server = undefined
    const closed = once(server, 'close')
    server.close()
    server.closeAllConnections()
    await closed
  }

  /** Listens again at the same address, with the same repository. */
  async resumeListening(): Promise<void> {
    const serve = (request: IncomingMessage, response: ServerResponse) => this.#serve(request, response)
    const { socketPath, tls } = this.#options
    const server = tls ? createTlsServer({ ...tls, keepAlive: true }, serve) : createServer({ keepAlive: true }, serve)
    server.on('connection', () => this.connections++)
    server.requestTimeout = 0
    server.keepAliveTimeout = 0
    if (socketPath === undefined) server.listen(this.#port, '127.0.0.1')
    else server.listen(socketPath)
    await once(server, 'listening')
    if (socketPath === undefined) {
      // `address()` never returns a string for a TCP server.
      this.#port = (server.address() as AddressInfo).port
    }
    this.#server = server
  }

  async [Symbol.asyncDispose](): Promise<void> {
    FAKES.delete(this.id)
    await this.stopListening()
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const path = (request.url ?? '').replace('/api/v0/', '')
    const [command = '', query = ''] = path.split('?', 2)
    this.calls.push(path)
    if (this.calls.length > MAX_CALLS) this.calls.splice(0, MAX_CALLS / 2)
    this.counts.set(command, (this.counts.get(command) ?? 0) + 1)
    this.inFlight.set(command, (this.inFlight.get(command) ?? 0) + 1)
    response.once('close', () => this.inFlight.set(command, (this.inFlight.get(command) ?? 1) - 1))
    // Ignore connection errors: tests abort connections on purpose.
    request.on('error', () => {})
    response.on('error', () => {})
    const call = { request, response, command, args: new URLSearchParams(query), fault: this.#faultOf(command) }
    if (this.delayMs > 0) setTimeout(() => this.#answer(call), this.delayMs)
    else this.#answer(call)
  }

  #answer(call: FakeCall): void {
    const { request, response, fault } = call
    const { authorization } = this.#options
    if (authorization !== undefined && request.headers.authorization !== authorization) {
      response.writeHead(403, { 'content-type': 'text/plain' }).end('403 - Forbidden')
    } else if (request.method !== 'POST') {
      response.writeHead(405, { 'content-type': 'text/plain' }).end('405 - Method Not Allowed')
    } else if (fault?.type === 'answer') {
      response.writeHead(fault.status, { 'content-type': fault.contentType ?? 'application/json' }).end(fault.body)
    } else if (fault?.type !== 'hang') {
      this.#commands.run(call)
    }
  }

  #faultOf(command: string): FakeFault | undefined {
    const entry = this.#faults.get(command)
    if (entry === undefined) return undefined
    entry.times--
    if (entry.times <= 0) this.#faults.delete(command)
    return entry.fault
  }
}

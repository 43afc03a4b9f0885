import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { NO_ROUTERS } from '@cluster/testkit'
import {
  type CommandResult,
  CTL,
  type Programs,
  type RunningCommand,
  runCommand,
  SERVICE,
  startCommand,
} from './command.ts'

export interface PeerPorts {
  cluster: number
  rest: number
  proxy: number
  pinsvc: number
  swarm: number
  /** The port at which other peers reach this one, if it differs from `cluster`. */
  announced?: number
}

export interface PeerSetup {
  name: string
  folder: string
  ports: PeerPorts
  /** The cluster secret. If it is undefined, `init` generates one. */
  secret: string | undefined
  /** `embedded`, or the API address of a Kubo. */
  ipfs: 'embedded' | { kubo: string }
  /** Default: raft. */
  consensus?: 'crdt' | undefined
  /** Environment for `init` and every start. */
  env: Record<string, string>
  /** A command prefix that runs programs on the peer's host, if that is not this machine. */
  enter?: readonly string[]
  /** The executables to run, if the peer should run another release. */
  programs?: Programs | undefined
  /** The headers with which helpers read from the REST API, if it requires credentials. */
  headers?: Record<string, string>
}

export interface StartOptions {
  args?: readonly string[]
  env?: Record<string, string>
  /** Restart with the same command after a failure, like systemd's `Restart=on-failure`. */
  isSupervised?: boolean
}

const RESTART_MS = 1_000
const POLL_MS = 20
const QUIET_POLL_MS = 200

/** A cluster peer as an operator sees it: a directory, a daemon that may be running, and its log. */
export class Peer {
  readonly setup: PeerSetup
  /** Everything that the daemon has written to stderr, across all runs. */
  log = ''
  /** How often the supervisor has restarted the daemon. */
  restarts = 0
  #child: ChildProcess | undefined
  /** Aborted when the test stops the daemon, so that the supervisor does not restart it. */
  #stopRequested = new AbortController()
  #isRestarting = false
  #closed: Promise<number | null> = Promise.resolve(null)

  constructor(setup: PeerSetup) {
    this.setup = setup
  }

  get name(): string {
    return this.setup.name
  }

  get programs(): Programs {
    return this.setup.programs ?? { service: SERVICE, ctl: CTL }
  }

  get env(): NodeJS.ProcessEnv {
    return { IPFS_CLUSTER_PATH: this.setup.folder, ...this.setup.env }
  }

  get id(): string {
    return String(JSON.parse(readFileSync(join(this.setup.folder, 'identity.json'), 'utf8')).id)
  }

  get address(): string {
    return `${this.tcpAddress}/p2p/${this.id}`
  }

  /** The peer's multiaddress without the /p2p/ID suffix. Unlike the id, it is known before `init` has run. */
  get tcpAddress(): string {
    const { cluster, announced = cluster } = this.setup.ports
    return `/ip4/127.0.0.1/tcp/${announced}`
  }

  get restUrl(): string {
    return `http://127.0.0.1:${this.setup.ports.rest}`
  }

  get running(): boolean {
    return this.#child !== undefined
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** The environment variables that configure `init`. */
  get initEnv(): Record<string, string> {
    const { ports, secret, ipfs, name } = this.setup
    return {
      ...(secret !== undefined && { CLUSTER_SECRET: secret }),
      CLUSTER_PEERNAME: name,
      CLUSTER_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.cluster}`,
      ...(ports.announced !== undefined && { CLUSTER_ANNOUNCEMULTIADDRESS: this.tcpAddress }),
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.rest}`,
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.proxy}`,
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.pinsvc}`,
      CLUSTER_MDNSINTERVAL: '0s',
      ...(ipfs === 'embedded'
        ? { ...NO_ROUTERS, CLUSTER_EMBEDDED_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.swarm}` }
        : { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: ipfs.kubo, CLUSTER_IPFSPROXY_NODEMULTIADDRESS: ipfs.kubo }),
    }
  }

  async init(args: readonly string[] = []): Promise<void> {
    const { ipfs, name, consensus } = this.setup
    const mode = consensus === undefined ? [] : ['--consensus', consensus]
    const kind = ipfs === 'embedded' ? 'embedded' : 'kubo'
    const { code, stderr } = await this.service(['init', '--ipfs', kind, ...mode, ...args], this.initEnv)
    if (code !== 0) throw new Error(`init of ${name} exited with code ${code}: ${stderr}`)
  }

  /** Runs an `ipfs-cluster-service` command on this peer's directory. */
  service(args: readonly string[], env: Record<string, string> = {}, stdin = ''): Promise<CommandResult> {
    return runCommand(this.programs.service, args, { env: { ...this.env, ...env }, stdin, enter: this.setup.enter })
  }

  ctl(...args: readonly string[]): Promise<CommandResult> {
    return this.startCtl(...args).ended
  }

  startCtl(...args: readonly string[]): RunningCommand {
    return startCommand(this.programs.ctl, ['--host', `/ip4/127.0.0.1/tcp/${this.setup.ports.rest}`, ...args])
  }

  /** Runs a ctl command that must succeed, and returns its output. */
  async ctlOk(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ctl(...args)
    if (code !== 0)
      throw new Error(`ctl ${args.join(' ')} on ${this.name} exited with code ${code}: ${stdout}${stderr}`)
    return stdout
  }

  async writePeerstore(peers: readonly Peer[]): Promise<void> {
    const lines = peers.filter((peer) => peer !== this).map((peer) => `${peer.address}\n`)
    await writeFile(join(this.setup.folder, 'peerstore'), lines.join(''))
  }

  readPeerstore(): Promise<string> {
    return readFile(join(this.setup.folder, 'peerstore'), 'utf8')
  }

  /** Changes keys of service.json, given as dotted paths. */
  async configure(changes: Record<string, unknown>): Promise<void> {
    const file = join(this.setup.folder, 'service.json')
    const config = JSON.parse(await readFile(file, 'utf8'))
    for (const [path, value] of Object.entries(changes)) {
      const keys = path.split('.')
      const last = keys.pop() ?? ''
      const target = keys.reduce((object, key) => {
        object[key] ??= {}
        return object[key]
      }, config)
      if (value === undefined) delete target[last]
      else target[last] = value
    }
    await writeFile(file, JSON.stringify(config, null, 2))
  }

  start(options: StartOptions = {}): void {
    if (this.#child !== undefined || this.#isRestarting) throw new Error(`${this.name} is already running`)
    const { args = [], env = {}, isSupervised = false } = options
    this.#stopRequested = new AbortController()
    const [program = '', ...rest] = [...(this.setup.enter ?? []), this.programs.service, 'daemon', ...args]
    const child = spawn(program, rest, {
      env: { ...process.env, ...this.env, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.#child = child
    child.stderr.setEncoding('utf8').on('data', (chunk) => {
      this.log += chunk
    })
    this.#closed = once(child, 'close').then(([code]) => {
      this.#child = undefined
      return isSupervised && code !== 0 ? this.#restart(code, options) : code
    })
  }

  async #restart(code: number | null, options: StartOptions): Promise<number | null> {
    const { signal } = this.#stopRequested
    this.#isRestarting = true
    await sleep(RESTART_MS, undefined, { signal }).catch(() => undefined)
    this.#isRestarting = false
    if (signal.aborted) return code
    this.restarts++
    this.start(options)
    return this.#closed
  }

  /** Waits for the daemon to exit on its own, and returns its exit code. */
  async exited(timeoutMs = 40_000): Promise<number | null> {
    const timeout = AbortSignal.timeout(timeoutMs)
    const late = new Promise<never>((_, reject) => {
      timeout.addEventListener('abort', () =>
        reject(new Error(`${this.name} is still running after ${timeoutMs} ms\n${this.tail()}`)),
      )
    })
    return Promise.race([this.#closed, late])
  }

  /** Resolves when `GET /health/ready` succeeds. Rejects with the tail of the log on exit or timeout. */
  async ready(timeoutMs = 30_000): Promise<void> {
    const end = performance.now() + timeoutMs
    while (performance.now() < end) {
      if (this.#child === undefined && !this.#isRestarting)
        throw new Error(`${this.name} exited before it was ready\n${this.tail()}`)
      const logged = this.log.length
      const response = await fetch(`${this.restUrl}/health/ready`).catch(() => undefined)
      if (response?.ok) return
      // Requests take the CPU from the starting peer, so the next one waits for a new line of its log, such as READY.
      for (let waited = 0; waited === 0 || (waited < QUIET_POLL_MS && this.log.length === logged); waited += POLL_MS)
        await sleep(POLL_MS)
    }
    throw new Error(`${this.name} was not ready within ${timeoutMs} ms\n${this.tail()}`)
  }

  async stop(): Promise<number | null> {
    this.#stopRequested.abort()
    this.#child?.kill('SIGTERM')
    return this.exited()
  }

  /** Sends SIGKILL: the process flushes nothing and notifies no other peer. */
  async kill(): Promise<void> {
    this.#stopRequested.abort()
    this.#child?.kill('SIGKILL')
    await this.#closed
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal)
  }

  tail(lines = 25): string {
    return `--- ${this.name}\n${this.log.trimEnd().split('\n').slice(-lines).join('\n')}`
  }
}

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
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
  /** At which others reach the peer, where that is not `cluster`. */
  announced?: number
}

export interface PeerSetup {
  name: string
  folder: string
  ports: PeerPorts
  /** Undefined: whatever `init` makes. */
  secret: string | undefined
  /** `embedded`, or the API address of a Kubo. */
  ipfs: 'embedded' | { kubo: string }
  /** Environment of `init` and of every start. */
  env: Record<string, string>
  /** What makes a command run on the peer's host, where that is not the machine itself. */
  enter?: readonly string[]
  /** The programs of another release. */
  programs?: Programs | undefined
}

export interface StartOptions {
  args?: readonly string[]
  env?: Record<string, string>
  /** Started again, with the same command, when it has failed: systemd's `Restart=on-failure`. */
  isSupervised?: boolean
}

const RESTART_MS = 1_000

/** One cluster peer as an operator has it: a folder, a daemon that runs or not, and its log. */
export class Peer {
  readonly setup: PeerSetup
  /** Everything the daemon wrote to stderr since the test began, all runs. */
  log = ''
  /** How often the supervisor had to start it. */
  restarts = 0
  #child: ChildProcess | undefined
  /** Aborted when the test ends the daemon, so that no supervisor starts it again. */
  #told = new AbortController()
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

  /** Where others reach it, known before it has an identity. */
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

  /** What `init` is told of this machine. */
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
        ? { CLUSTER_EMBEDDED_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ports.swarm}` }
        : { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: ipfs.kubo, CLUSTER_IPFSPROXY_NODEMULTIADDRESS: ipfs.kubo }),
    }
  }

  async init(args: readonly string[] = []): Promise<void> {
    const { ipfs, name } = this.setup
    const kind = ipfs === 'embedded' ? 'embedded' : 'kubo'
    const { code, stderr } = await this.service(['init', '--ipfs', kind, ...args], this.initEnv)
    if (code !== 0) throw new Error(`init of ${name} ended with ${code}: ${stderr}`)
  }

  /** Runs another command of the service on this peer's folder. */
  service(args: readonly string[], env: Record<string, string> = {}, stdin = ''): Promise<CommandResult> {
    return runCommand(this.programs.service, args, { env: { ...this.env, ...env }, stdin, enter: this.setup.enter })
  }

  ctl(...args: readonly string[]): Promise<CommandResult> {
    return this.startCtl(...args).ended
  }

  startCtl(...args: readonly string[]): RunningCommand {
    return startCommand(this.programs.ctl, ['--host', `/ip4/127.0.0.1/tcp/${this.setup.ports.rest}`, ...args])
  }

  /** Runs a ctl command that must succeed, and gives what it printed. */
  async ctlOk(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ctl(...args)
    if (code !== 0) throw new Error(`ctl ${args.join(' ')} on ${this.name} ended with ${code}: ${stdout}${stderr}`)
    return stdout
  }

  async writePeerstore(peers: readonly Peer[]): Promise<void> {
    const lines = peers.filter((peer) => peer !== this).map((peer) => `${peer.address}\n`)
    await writeFile(join(this.setup.folder, 'peerstore'), lines.join(''))
  }

  readPeerstore(): Promise<string> {
    return readFile(join(this.setup.folder, 'peerstore'), 'utf8')
  }

  /** Changes keys of service.json, given as paths with dots. */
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
    if (this.#child !== undefined || this.#isRestarting) throw new Error(`${this.name} runs already`)
    const { args = [], env = {}, isSupervised = false } = options
    this.#told = new AbortController()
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
      return isSupervised && code !== 0 ? this.#startAgain(code, options) : code
    })
  }

  async #startAgain(code: number | null, options: StartOptions): Promise<number | null> {
    const { signal } = this.#told
    this.#isRestarting = true
    await sleep(RESTART_MS, undefined, { signal }).catch(() => undefined)
    this.#isRestarting = false
    if (signal.aborted) return code
    this.restarts++
    this.start(options)
    return this.#closed
  }

  /** The exit code of the daemon, when it ends by itself. */
  async exited(timeoutMs = 40_000): Promise<number | null> {
    const timeout = AbortSignal.timeout(timeoutMs)
    const late = new Promise<never>((_, reject) => {
      timeout.addEventListener('abort', () =>
        reject(new Error(`${this.name} still runs after ${timeoutMs} ms\n${this.tail()}`)),
      )
    })
    return Promise.race([this.#closed, late])
  }

  /** Resolves when `GET /health/ready` says so; rejects with the end of the log when it does not come to that. */
  async ready(timeoutMs = 30_000): Promise<void> {
    const end = performance.now() + timeoutMs
    while (performance.now() < end) {
      if (this.#child === undefined && !this.#isRestarting)
        throw new Error(`${this.name} ended before it was ready\n${this.tail()}`)
      const response = await fetch(`${this.restUrl}/health/ready`).catch(() => undefined)
      if (response?.ok) return
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
    throw new Error(`${this.name} was not ready within ${timeoutMs} ms\n${this.tail()}`)
  }

  async stop(): Promise<number | null> {
    this.#told.abort()
    this.#child?.kill('SIGTERM')
    return this.exited()
  }

  /** Like a power cut, for the process: nothing is flushed, nobody is told. */
  async kill(): Promise<void> {
    this.#told.abort()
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

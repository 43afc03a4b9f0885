import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import { eventually } from './eventually.ts'
import { freePort } from './free-ports.ts'
import { kuboProgram } from './go-programs.ts'

const run = promisify(execFile)

/** Returns the reason why this machine cannot run a real Kubo, or undefined if it can. */
export const kuboMissing = async (): Promise<string | undefined> => {
  try {
    await kuboProgram()
    return undefined
  } catch (err) {
    return `no Kubo: ${err instanceof Error ? err.message.split('\n').slice(0, 3).join(' ') : err}`
  }
}

const flipMiddleBit = (bytes: Buffer): Uint8Array =>
  bytes.map((byte, at) => (at === bytes.length >> 1 ? byte ^ 1 : byte))

/** Kubo has no allowlist of addresses, so these ranges surround 127.0.0.0/8 and ::1. */
const ALL_BUT_LOOPBACK = [
  ...[128, 0, 64, 96, 112, 120, 124, 126].map((first, i) => `/ip4/${first}.0.0.0/ipcidr/${i + 1}`),
  ...['8000', '4000', '2000'].map((first, i) => `/ip6/${first}::/ipcidr/${i + 1}`),
]

export interface KuboOptions {
  /**
   * A command prefix that runs Kubo on another host, where it uses its default addresses and ports. Without it, Kubo
   * listens on free loopback ports.
   */
  enter?: readonly string[]
  /** The address that Kubo announces, if other hosts reach Kubo's host under a different address. */
  announce?: string | undefined
  /** Keys to set in sections of Kubo's configuration, such as `{ Datastore: { HashOnRead: true } }`. */
  config?: Readonly<Record<string, object>>
}

/** A Kubo daemon with no bootstrap peers, routing or mDNS. It only connects to addresses given by the test. */
export class Kubo {
  readonly folder: string
  readonly #command: readonly [string, ...string[]]
  readonly #hasHost: boolean
  readonly #announce: string | undefined
  #process: ChildProcess | undefined
  #api = ''

  private constructor(program: string, folder: string, { enter = [], announce }: KuboOptions) {
    const [first = program, ...rest] = [...enter, program]
    this.#command = [first, ...rest]
    this.#hasHost = enter.length > 0
    this.#announce = announce
    this.folder = folder
  }

  static async start(options: KuboOptions = {}): Promise<Kubo> {
    const program = await kuboProgram()
    const kubo = new Kubo(program, await mkdtemp(join(tmpdir(), 'kubo-')), options)
    await kubo.ipfs('init', ...(kubo.#hasHost ? [] : ['--profile=test']))
    await kubo.#isolate()
    await kubo.#configure((config) => {
      for (const [name, keys] of Object.entries(options.config ?? {}))
        config[name] = { ...Object(config[name]), ...keys }
    })
    await kubo.restart()
    return kubo
  }

  /** The multiaddress of the RPC API. It is stable across restarts. */
  get api(): string {
    return this.#api
  }

  /** The daemon's process ID; undefined before the first start. */
  get pid(): number | undefined {
    return this.#process?.pid
  }

  get url(): string {
    const [, , host, , port] = this.#api.split('/')
    return `http://${host}:${port}/api/v0`
  }

  /** The URL of the running daemon's gateway. */
  async gatewayUrl(): Promise<string> {
    return (await readFile(join(this.folder, 'gateway'), 'utf8')).trim()
  }

  /** Runs an `ipfs` command on this repository and returns its output. */
  async ipfs(...args: string[]): Promise<string> {
    const [program, ...first] = this.#command
    const { stdout } = await run(program, [...first, ...args], { env: this.#env(), maxBuffer: 64 * 1024 * 1024 })
    return stdout.trim()
  }

  /** The daemon's addresses, each ending in `/p2p/ID`. */
  async swarmAddresses(): Promise<string[]> {
    return JSON.parse(await this.ipfs('id')).Addresses ?? []
  }

  /** Returns the path of a block's file. */
  fileOf(cid: string): string {
    const name = base32upper.baseEncode(CID.parse(cid).multihash.bytes)
    return join(this.folder, 'blocks', name.slice(-3, -1), `${name}.data`)
  }

  /** Corrupts a block on disk, by default by flipping one bit in the middle. */
  async damage(cid: string, change: (bytes: Buffer) => Uint8Array = flipMiddleBit): Promise<void> {
    const file = this.fileOf(cid)
    const bytes = change(await readFile(file))
    // Make the file writable first, since Kubo's block files are read-only.
    await chmod(file, 0o644)
    await writeFile(file, bytes)
  }

  async restart(): Promise<void> {
    const [program, ...first] = this.#command
    const child = spawn(program, [...first, 'daemon'], { env: this.#env(), stdio: ['ignore', 'pipe', 'pipe'] })
    this.#process = child
    killOnExit(child)
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        output = (output + chunk.toString()).slice(-10_000)
      })
    }
    await eventually(
      () => {
        if (child.exitCode !== null) throw new Error(`ipfs daemon exited: ${output}`)
        return output.includes('Daemon is ready')
      },
      { timeoutMs: 120_000 },
    )
    this.#api = (await readFile(join(this.folder, 'api'), 'utf8')).trim()
  }

  /** Stops the daemon; `SIGKILL` simulates a crash. `restart` starts it again. */
  async kill(signal: 'SIGTERM' | 'SIGKILL' = 'SIGKILL'): Promise<void> {
    const child = this.#process
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill(signal)
    await ended
    // A crashed daemon leaves this file behind, which would make `ipfs` commands wait for the daemon.
    await rm(join(this.folder, 'api'), { force: true })
  }

  /** Stops the daemon and removes its repository. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    await rm(this.folder, { recursive: true, force: true })
  }

  #env(): NodeJS.ProcessEnv {
    return { ...process.env, IPFS_PATH: this.folder, IPFS_TELEMETRY: 'off' }
  }

  async #isolate(): Promise<void> {
    // Any other socket could take an ephemeral port while the daemon restarts.
    const apiPort = await freePort()
    await this.#configure((config) => {
      config.Bootstrap = []
      config.Routing = { Type: 'none' }
      config.Discovery = { MDNS: { Enabled: false } }
      config.AutoConf = { Enabled: false }
      config.AutoTLS = { Enabled: false }
      config.Swarm = { ...Object(config.Swarm), DisableNatPortMap: true }
      config.DNS = { Resolvers: {} }
      config.Ipns = { ...Object(config.Ipns), DelegatedPublishers: [] }
      if (this.#announce) config.Addresses = { ...Object(config.Addresses), Announce: [this.#announce] }
      if (this.#hasHost) return
      // Outside a network namespace, only these settings stop Kubo from following a name or an address to another machine.
      config.DNS = { Resolvers: { '.': 'https://127.0.0.1:1/dns-query' } }
      config.Swarm = { ...Object(config.Swarm), AddrFilters: ALL_BUT_LOOPBACK }
      config.HTTPRetrieval = { Allowlist: ['127.0.0.1'] }
      config.Addresses = {
        ...Object(config.Addresses),
        API: `/ip4/127.0.0.1/tcp/${apiPort}`,
        Gateway: '/ip4/127.0.0.1/tcp/0',
        Swarm: ['/ip4/127.0.0.1/tcp/0'],
      }
    })
  }

  async #configure(change: (config: Record<string, unknown>) => void): Promise<void> {
    const file = join(this.folder, 'config')
    const config = JSON.parse(await readFile(file, 'utf8'))
    change(config)
    await writeFile(file, JSON.stringify(config, null, 2))
  }
}

/**
 * Kills the daemon when this process exits, even on SIGKILL: a shell reads from a pipe held by this process, and kills
 * the daemon when the pipe closes.
 */
const killOnExit = (child: ChildProcess): void => {
  const watch = spawn('sh', ['-c', `cat; kill -9 ${child.pid}`], { stdio: ['pipe', 'ignore', 'ignore'] })
  watch.unref()
  child.once('exit', () => watch.kill('SIGKILL'))
}

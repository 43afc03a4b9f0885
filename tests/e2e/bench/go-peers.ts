import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { openSync, readFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { eventually, goClusterService } from '@cluster/testkit'
import type { Programs } from '../src/command.ts'
import { freePorts } from '../src/ports.ts'

const run = promisify(execFile)
const READY_MS = 120_000

/** Go's programs, if available for comparison. */
export function goPrograms(): Programs | undefined {
  const service = goClusterService('npx pnpm bench')
  return service === undefined ? undefined : { service, ctl: join(dirname(service), 'ipfs-cluster-ctl') }
}

/** A Go peer in its own directory. It logs to a file, as it would in production. */
export class GoPeer implements AsyncDisposable {
  readonly restUrl: string
  readonly #program: string
  readonly #folder: string
  readonly #ports: readonly number[]
  #child: ChildProcess | undefined

  private constructor(program: string, folder: string, ports: readonly number[]) {
    this.#program = program
    this.#folder = folder
    this.#ports = ports
    this.restUrl = `http://127.0.0.1:${ports[1]}`
  }

  static async create(program: string, kubo: string, secret: string): Promise<GoPeer> {
    const folder = await mkdtemp(join(tmpdir(), 'go-bench-'))
    const ports = await freePorts(4)
    const listen = (port: number | undefined) => `/ip4/127.0.0.1/tcp/${port}`
    const env = {
      CLUSTER_SECRET: secret,
      CLUSTER_LISTENMULTIADDRESS: listen(ports[0]),
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: listen(ports[1]),
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: listen(ports[2]),
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: listen(ports[3]),
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: kubo,
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: kubo,
      CLUSTER_MDNSINTERVAL: '0s',
    }
    const peer = new GoPeer(program, folder, ports)
    await peer.command(['init', '--consensus', 'raft'], env)
    return peer
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  get log(): string {
    return readFileSync(join(this.#folder, 'log'), 'utf8')
  }

  get leads(): boolean {
    return [...this.log.matchAll(/entering (leader|follower|candidate) state/g)].at(-1)?.[1] === 'leader'
  }

  async command(args: readonly string[], env: Record<string, string> = {}): Promise<void> {
    await run(this.#program, [...args], { env: { ...process.env, IPFS_CLUSTER_PATH: this.#folder, ...env } })
  }

  /** Starts this peer with a fixed peerset. */
  async start(peers: readonly GoPeer[]): Promise<void> {
    const file = join(this.#folder, 'service.json')
    const config = JSON.parse(await readFile(file, 'utf8'))
    config.consensus.raft.init_peerset = await Promise.all(peers.map((peer) => peer.#id()))
    await writeFile(file, JSON.stringify(config))
    await this.#writePeerstore(peers)
    await this.#daemon()
  }

  /** Starts this peer as a new member of a running cluster. */
  async join(members: readonly GoPeer[]): Promise<void> {
    const [first = ''] = await this.#writePeerstore(members)
    await this.#daemon('--bootstrap', first)
  }

  /** Go does not advertise loopback addresses, so a peer is given those of all other peers. Returns them. */
  async #writePeerstore(peers: readonly GoPeer[]): Promise<string[]> {
    const addressOf = async (peer: GoPeer) => `/ip4/127.0.0.1/tcp/${peer.#ports[0]}/p2p/${await peer.#id()}`
    const addresses = await Promise.all(peers.filter((peer) => peer !== this).map(addressOf))
    await writeFile(join(this.#folder, 'peerstore'), addresses.map((address) => `${address}\n`).join(''))
    return addresses
  }

  async #daemon(...args: string[]): Promise<void> {
    const log = openSync(join(this.#folder, 'log'), 'a')
    // Enable the `raftlib` logger, whose output reveals which peer is the leader.
    this.#child = spawn(this.#program, ['-l', 'info,raftlib:info', 'daemon', ...args], {
      env: { ...process.env, IPFS_CLUSTER_PATH: this.#folder },
      stdio: ['ignore', 'ignore', log],
    })
    await eventually(
      () => {
        if (!this.log.includes('IPFS Cluster is READY')) throw new Error(this.log.slice(-2_000))
      },
      { timeoutMs: READY_MS },
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const child = this.#child
    if (child !== undefined && child.exitCode === null && child.kill('SIGKILL')) await once(child, 'close')
    await rm(this.#folder, { recursive: true, force: true })
  }

  async #id(): Promise<string> {
    return JSON.parse(await readFile(join(this.#folder, 'identity.json'), 'utf8')).id
  }
}

/** Initializes the peers of one cluster without starting them. */
export async function createGoPeers(program: string, kubos: readonly string[]): Promise<readonly GoPeer[]> {
  const secret = randomBytes(32).toString('hex')
  return Promise.all(kubos.map((kubo) => GoPeer.create(program, kubo, secret)))
}

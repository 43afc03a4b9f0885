import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { freePorts } from '@cluster/e2e/ports.ts'
import { FakeKubo, goClusterService, needs } from '@cluster/testkit'
import type { GoMember, GoOptions, InitialPeer } from './go-member.ts'
import { RunningProgram } from './process.ts'

const run = promisify(execFile)
const READY_MS = 30_000
/** Enables the `raftlib` logger, whose output reveals which peer is the leader and which peers install snapshots. */
const LOG_LEVELS = 'info,raftlib:info'

/** Path of Go's `ipfs-cluster-service`, if available. */
export const GO_SERVICE = goClusterService('npx pnpm exec vitest run --project interop tests/interop')
export const NEEDS_GO_SERVICE = needs("Go's ipfs-cluster-service in GO_CLUSTER_SERVICE", Boolean(GO_SERVICE))

/** The real Go service, in its own directory, with a fake IPFS daemon. */
export class GoService implements GoMember {
  readonly id: string
  readonly address: string
  readonly restUrl: string
  readonly folder: string
  readonly #program: string
  readonly #options: GoOptions
  readonly #ipfs: FakeKubo
  #running: RunningProgram | undefined

  private constructor(program: string, options: GoOptions, folder: string, ports: number[], ipfs: FakeKubo) {
    this.#program = program
    this.#options = options
    this.folder = folder
    this.#ipfs = ipfs
    this.id = JSON.parse(readFileSync(join(folder, 'identity.json'), 'utf8')).id
    this.address = `/ip4/127.0.0.1/tcp/${ports[0]}/p2p/${this.id}`
    this.restUrl = `http://127.0.0.1:${ports[1]}`
  }

  /** Initializes a peer without starting it. */
  static async create(program: string, options: GoOptions): Promise<GoService> {
    const folder = await mkdtemp(join(tmpdir(), 'go-service-'))
    const ports = await freePorts(4)
    const ipfs = await FakeKubo.start({ everythingExists: true })
    const listen = (port: number | undefined) => `/ip4/127.0.0.1/tcp/${port}`
    const env = {
      IPFS_CLUSTER_PATH: folder,
      CLUSTER_SECRET: options.secret,
      CLUSTER_PEERNAME: options.name,
      CLUSTER_LISTENMULTIADDRESS: listen(ports[0]),
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: listen(ports[1]),
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: listen(ports[2]),
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: listen(ports[3]),
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: ipfs.api,
      CLUSTER_MDNSINTERVAL: options.mdns ? '10s' : '0s',
      CLUSTER_MONITORPINGINTERVAL: '2s',
    }
    await run(program, ['init', '--consensus', options.consensus ?? 'raft'], { env: { ...process.env, ...env } })
    return new GoService(program, options, folder, ports, ipfs)
  }

  get name(): string {
    return this.#options.name
  }

  /** The multiaddress of this peer's fake IPFS daemon. */
  get ipfs(): string {
    return this.#ipfs.api
  }

  get running(): boolean {
    return this.#running?.running ?? false
  }

  get log(): string {
    return this.#running?.log ?? ''
  }

  async found(initialPeers: readonly InitialPeer[]): Promise<void> {
    if (!this.#options.mdns) await this.#writePeerstore(initialPeers)
    const ids = initialPeers.map(({ id }) => id)
    await this.#start([], ids)
  }

  /**
   * Go's DHT does not share loopback addresses, so a Go peer only talks to peers in `others` and those that dial it.
   */
  async join(address: string, others: readonly GoMember[] = []): Promise<void> {
    await this.#writePeerstore(others)
    await this.#start(['--bootstrap', address], [])
  }

  async leads(): Promise<boolean> {
    const roles = [...this.log.matchAll(/entering (leader|follower|candidate) state/g)]
    return roles.at(-1)?.[1] === 'leader'
  }

  async rejected(): Promise<number> {
    return [...this.log.matchAll(/error decoding op/g)].length
  }

  async restored(): Promise<number> {
    return [...this.log.matchAll(/Installed remote snapshot/g)].length
  }

  /** Kills the process and removes the peer's directory. */
  async kill(): Promise<void> {
    await this.#running?.kill()
    await this.#ipfs[Symbol.asyncDispose]()
    await rm(this.folder, { recursive: true, force: true })
  }

  async exited(timeoutMs?: number): Promise<void> {
    await this.#running?.exited(timeoutMs)
  }

  tail(): string {
    return this.#running?.tail() ?? `--- ${this.name} was not started`
  }

  async #writePeerstore(peers: readonly InitialPeer[]): Promise<void> {
    const lines = peers.filter((peer) => peer !== this).map((peer) => `${peer.address}\n`)
    await writeFile(join(this.folder, 'peerstore'), lines.join(''))
  }

  async #start(args: readonly string[], initPeerset: readonly string[]): Promise<void> {
    const file = join(this.folder, 'service.json')
    const config = JSON.parse(await readFile(file, 'utf8'))
    if (this.#options.consensus === undefined) Object.assign(config.consensus.raft, { init_peerset: initPeerset })
    const { snapshots } = this.#options
    if (snapshots)
      Object.assign(config.consensus.raft, {
        snapshot_threshold: snapshots.threshold,
        trailing_logs: snapshots.trailing,
        snapshot_interval: '1s',
      })
    await writeFile(file, JSON.stringify(config))
    const env = { IPFS_CLUSTER_PATH: this.folder }
    const running = new RunningProgram(this.name, this.#program, ['-l', LOG_LEVELS, 'daemon', ...args], env)
    this.#running = running
    const end = performance.now() + READY_MS
    while (!running.log.includes('IPFS Cluster is READY')) {
      if (!running.running || performance.now() >= end) throw new Error(`${this.name} is not ready\n${running.tail()}`)
      await pause(20)
    }
  }
}

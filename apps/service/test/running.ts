import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '@cluster/runtime'
import { freePort, MemoryLogger } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import type { ServiceConfig } from '../src/config/schema.ts'
import type { Json } from '../src/config/walk.ts'
import { generateIdentity, type Identity } from '../src/identity.ts'
import { type RunningPeer, runPeer } from '../src/peer/run-peer.ts'
import { changed } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const QUIET = {
  'cluster.mdns_interval': '0s',
  api: { restapi: { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' } },
  // Keep this short: a leader tries to reach a removed peer for four heartbeat timeouts before it gives up.
  'consensus.raft.heartbeat_timeout': '500ms',
  'consensus.raft.election_timeout': '500ms',
  'consensus.raft.leader_lease_timeout': '250ms',
  // Nothing listens on this port.
  'ipfs_connector.ipfshttp.node_multiaddress': '/ip4/127.0.0.1/tcp/1',
}

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567'

/** Returns a raw CID with a random SHA2-256 digest. */
export function randomCid(): string {
  const bytes = [1, 0x55, 0x12, 0x20, ...randomBytes(32)]
  const bits = bytes.map((byte) => byte.toString(2).padStart(8, '0')).join('')
  const digits = bits.match(/.{1,5}/g)?.map((five) => BASE32[Number.parseInt(five.padEnd(5, '0'), 2)]) ?? []
  return `b${digits.join('')}`
}

/** A real peer with its own directory, which can be restarted any number of times. */
export class TestPeer {
  readonly folder = temporaryFolder()
  readonly logger = new MemoryLogger()
  /** Overrides for this peer's service.json. */
  readonly settings: Record<string, Json | undefined> = {}
  readonly #identity: Identity
  readonly #port: number
  running: RunningPeer | undefined

  private constructor(identity: Identity, port: number) {
    this.#identity = identity
    this.#port = port
  }

  static async create(): Promise<TestPeer> {
    const peer = new TestPeer(await generateIdentity(), await freePort())
    onTestFinished(() => peer.stop())
    return peer
  }

  /** Creates peers that bootstrap a cluster together on their first start. */
  static async listed(count: number, settings: Record<string, Json> = {}): Promise<TestPeer[]> {
    const peers = await Promise.all(Array.from({ length: count }, () => TestPeer.create()))
    const list = peers.map(({ address }) => address)
    for (const peer of peers) Object.assign(peer.settings, { 'consensus.raft.init_peerset': list, ...settings })
    return peers
  }

  get id(): string {
    return this.#identity.id
  }

  get logged(): string {
    return this.logger.lines.map(({ text }) => text).join('\n')
  }

  get address(): string {
    return `/ip4/127.0.0.1/tcp/${this.#port}/p2p/${this.id}`
  }

  get restUrl(): string {
    const [, host, port] = [...this.logged.matchAll(/RESTAPI \(HTTP\): \/ip4\/([^/]+)\/tcp\/(\d+)/g)].at(-1) ?? []
    return `http://${host}:${port}`
  }

  /** Removes another peer from the cluster, like `ipfs-cluster-ctl peers rm`. */
  async remove(other: TestPeer): Promise<void> {
    await this.#rest(`/peers/${other.id}`, 'DELETE')
  }

  /** Returns this peer's view of the peerset, sorted. */
  async members(): Promise<readonly string[]> {
    const { cluster_peers: peers } = JSON.parse(await this.#rest('/id', 'GET'))
    return peers.sort()
  }

  /** Returns the cluster id. */
  async cluster(): Promise<string> {
    return JSON.parse(await this.#rest('/health/ready', 'GET')).cluster
  }

  async #rest(path: string, method: string): Promise<string> {
    const answer = await fetch(`${this.restUrl}${path}`, { method })
    const text = await answer.text()
    if (!answer.ok) throw new Error(text)
    return text
  }

  #config(): ServiceConfig {
    const listen = { 'cluster.listen_multiaddress': `/ip4/127.0.0.1/tcp/${this.#port}` }
    return readConfig(changed({ ...QUIET, ...listen, ...this.settings }), 'service.json', this.folder, {}).config
  }

  async start(bootstrap: readonly string[] = []): Promise<RunningPeer> {
    this.running = await runPeer({
      configFolder: this.folder,
      config: this.#config(),
      identity: this.#identity,
      logger: this.logger,
      bootstrap,
      leaveOnShutdown: false,
      stop: new AbortController().signal,
      clock: systemClock,
    })
    return this.running
  }

  async stop(): Promise<void> {
    await this.running?.stop()
  }

  /** Simulates the loss of the peer's volume. */
  wipe(): void {
    for (const name of readdirSync(this.folder)) rmSync(join(this.folder, name), { recursive: true })
  }

  writePeerstore(...peers: readonly TestPeer[]): void {
    writeFileSync(join(this.folder, 'peerstore'), peers.map(({ address }) => `${address}\n`).join(''))
  }
}

/** Starts the peers and resolves when all are ready. */
export async function startAll(peers: readonly TestPeer[]): Promise<void> {
  const running = await Promise.all(peers.map((peer) => peer.start()))
  await Promise.all(running.map(({ ready }) => ready))
}

export async function stopAll(peers: readonly TestPeer[]): Promise<void> {
  await Promise.all(peers.map((peer) => peer.stop()))
}

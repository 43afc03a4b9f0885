import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SlowLink } from '@cluster/testkit'
import { Peer, type PeerSetup } from './peer.ts'
import { freePorts } from './ports.ts'
import { quickInit } from './quick-init.ts'

/** No IPFS daemon listens at this address, so pins enter the pinset but no content is pinned. */
export const NO_IPFS = { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } } as const

type Changes = Partial<PeerSetup> & { initArgs?: readonly string[] }

/** Runs `init` itself for a peer with unusual settings, since they may affect its files in any way. */
const initialize = (peer: Peer, { env = {}, ...changes }: Changes): Promise<void> =>
  Object.keys({ ...changes, ...env }).every((key) => ['ipfs', 'consensus', 'IPFS_CLUSTER_LOG_LEVEL'].includes(key))
    ? quickInit(peer)
    : peer.init(changes.initArgs)

/**
 * Records the Kubo of each peer as admitted, if the others have embedded nodes. `public-backups allow` needs a running
 * cluster, and would add a pin.
 */
export async function admitKubos(peers: readonly Peer[]): Promise<void> {
  if (!peers.some(({ setup }) => setup.ipfs === 'embedded')) return
  for (const { id, setup } of peers.filter(({ setup }) => setup.ipfs !== 'embedded')) {
    await mkdir(join(setup.folder, 'raft'), { recursive: true, mode: 0o700 })
    await writeFile(join(setup.folder, 'raft/own-node.json'), JSON.stringify({ peers: { [id]: 'public' } }))
  }
}

/** Sets up a fixed peerset as documented, then starts all daemons concurrently. Resolves when all are ready. */
export async function startFixed(peers: readonly Peer[], timeoutMs?: number): Promise<void> {
  const ids = peers.map(({ id }) => id)
  for (const peer of peers) {
    await peer.writePeerstore(peers)
    await peer.configure({ 'consensus.raft.init_peerset': ids })
  }
  await admitKubos(peers)
  for (const peer of peers) peer.start()
  await Promise.all(peers.map((peer) => peer.ready(timeoutMs)))
}

/**
 * Peers that share a secret and a temporary directory, cleaned up at the end of the scope: `await using cluster = await
 * TestCluster.create()`.
 */
export class TestCluster implements AsyncDisposable {
  readonly folder: string
  readonly secret = randomBytes(32).toString('hex')
  readonly peers: Peer[] = []
  /** The latency-adding proxy in front of each peer, in the order of `peers`. Empty unless `delayMs` is set. */
  readonly links: SlowLink[] = []
  readonly #delayMs: number | undefined

  private constructor(folder: string, delayMs: number | undefined) {
    this.folder = folder
    this.#delayMs = delayMs
  }

  /** `delayMs` adds one-way latency between peers through proxies. The peers never learn each other's real ports. */
  static async create({ delayMs }: { delayMs?: number } = {}): Promise<TestCluster> {
    return new TestCluster(await mkdtemp(join(tmpdir(), 'cluster-e2e-')), delayMs)
  }

  /** Adds an initialized peer without starting it. */
  async addPeer(changes: Changes = {}): Promise<Peer> {
    const peer = await this.#newPeer(changes)
    await initialize(peer, changes)
    return peer
  }

  async addPeers(count: number, changes: Partial<PeerSetup> = {}): Promise<Peer[]> {
    const added = await this.newPeers(count, changes)
    await Promise.all(added.map((peer) => initialize(peer, changes)))
    return added
  }

  /** Adds peers that have ports but are not initialized yet. */
  async newPeers(count: number, changes: Partial<PeerSetup> = {}): Promise<Peer[]> {
    const added: Peer[] = []
    for (let i = 0; i < count; i++) added.push(await this.#newPeer(changes))
    return added
  }

  async #newPeer(changes: Partial<PeerSetup>): Promise<Peer> {
    const [cluster = 0, rest = 0, proxy = 0, pinsvc = 0, swarm = 0] = await freePorts(5)
    const name = changes.name ?? `peer${this.peers.length}`
    const peer = new Peer({
      name,
      folder: join(this.folder, name),
      ports: { cluster, rest, proxy, pinsvc, swarm, ...(await this.#addLatency(cluster)) },
      secret: this.secret,
      ipfs: 'embedded',
      env: {},
      ...changes,
    })
    this.peers.push(peer)
    return peer
  }

  async #addLatency(cluster: number): Promise<{ announced: number } | undefined> {
    if (this.#delayMs === undefined) return undefined
    const link = await SlowLink.to(cluster, { delayMs: this.#delayMs })
    this.links.push(link)
    return { announced: link.port }
  }

  startFixed(peers: readonly Peer[] = this.peers, timeoutMs?: number): Promise<void> {
    return startFixed(peers, timeoutMs)
  }

  /** Writes all logs to a directory that is not cleaned up. */
  async keepLogs(): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), 'cluster-logs-'))
    for (const peer of this.peers) await writeFile(join(folder, `${peer.name}.log`), peer.log)
    return folder
  }

  /** The tail of every log, for a test's failure message. */
  logs(): string {
    return this.peers.map((peer) => peer.tail()).join('\n')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.peers.map((peer) => peer.kill()))
    await Promise.all(this.links.map((link) => link[Symbol.asyncDispose]()))
    await rm(this.folder, { recursive: true, force: true })
  }
}

import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import type { TestCluster } from './cluster.ts'
import type { Peer, PeerSetup } from './peer.ts'

/**
 * Peers that derive their identities from a shared seed, as in the Helm chart of docs/operations/kubernetes.md. A peer
 * that starts on an empty volume therefore has its old identity again, and knows the peerset and the peers' addresses.
 */
export class SeededPeers {
  readonly peers: readonly Peer[]

  private constructor(peers: readonly Peer[]) {
    this.peers = peers
  }

  static async create(test: TestCluster, count: number, changes: Partial<PeerSetup> = {}): Promise<SeededPeers> {
    const env = {
      CLUSTER_IDENTITYSEED: randomBytes(32).toString('hex'),
      CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '0s',
      ...changes.env,
    }
    const seeded = new SeededPeers(await test.newPeers(count, { ...changes, env, secret: undefined }))
    await Promise.all(seeded.peers.map((peer) => seeded.#init(peer)))
    return seeded
  }

  /** Starts the peers and restarts them on failure, as a container runtime does. */
  start(...peers: readonly Peer[]): void {
    for (const peer of peers) peer.start({ isSupervised: true })
  }

  /** Wipes the peer's directory and reinitializes it, as on a fresh volume. */
  async loseVolume(peer: Peer): Promise<void> {
    await rm(peer.setup.folder, { recursive: true })
    await this.#init(peer)
  }

  #init(peer: Peer): Promise<void> {
    const identityArgs = [
      '--identity-index',
      `${this.peers.indexOf(peer)}`,
      '--bootstrap-expect',
      `${this.peers.length}`,
    ]
    return peer.init([...identityArgs, '--peers', this.peers.map(({ tcpAddress }) => tcpAddress).join(',')])
  }
}

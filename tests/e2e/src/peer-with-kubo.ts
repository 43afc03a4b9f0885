import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { TestCluster } from './cluster.ts'
import type { Peer } from './peer.ts'

/** A ready single-peer cluster with a real Kubo: `await using one = await PeerWithKubo.start()`. */
export class PeerWithKubo implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly kubo: Kubo
  readonly peer: Peer

  private constructor(cluster: TestCluster, kubo: Kubo, peer: Peer) {
    this.cluster = cluster
    this.kubo = kubo
    this.peer = peer
  }

  /** `config` sets keys of service.json, given as dotted paths. */
  static async start(config: Record<string, unknown> = {}): Promise<PeerWithKubo> {
    const kubo = await Kubo.start()
    const cluster = await TestCluster.create()
    const started = new PeerWithKubo(cluster, kubo, await cluster.addPeer({ ipfs: { kubo: kubo.api } }))
    try {
      await started.peer.configure(config)
      started.peer.start()
      await started.peer.ready()
      return started
    } catch (err) {
      await started[Symbol.asyncDispose]()
      throw err
    }
  }

  /** Creates a file to add and returns its path. */
  async file(name: string, text = name): Promise<string> {
    const path = join(this.cluster.folder, name)
    await writeFile(path, text)
    return path
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    await this.kubo[Symbol.asyncDispose]()
  }
}

import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo, type FakeKuboOptions, SlowLink } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { Auditor } from '../src/auditor.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere, SteadyWriter } from '../src/pins.ts'

/** Peers that each have a fake IPFS that the test can inspect. */
class AuditedCluster implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly kubos: FakeKubo[] = []

  private constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  static async start(count: number, options: FakeKuboOptions = { everythingExists: true }): Promise<AuditedCluster> {
    const world = await AuditedCluster.create(count, options)
    await world.cluster.startFixed()
    return world
  }

  /** Creates the peers without starting them. Their IPFS nodes are connected to each other. */
  static async create(count: number, options: FakeKuboOptions = { everythingExists: true }): Promise<AuditedCluster> {
    const world = new AuditedCluster(await TestCluster.create())
    for (let i = 0; i < count; i++) {
      const kubo = await FakeKubo.start(options)
      for (const other of world.kubos) {
        other.repo.peers.add(kubo.repo)
        kubo.repo.peers.add(other.repo)
      }
      world.kubos.push(kubo)
      await world.cluster.addPeer({ ipfs: { kubo: kubo.api } })
    }
    return world
  }

  at(index: number): { peer: Peer; kubo: FakeKubo } {
    const [peer, kubo] = [this.cluster.peers[index], this.kubos[index]]
    if (peer === undefined || kubo === undefined) throw new RangeError(`no peer ${index}`)
    return { peer, kubo }
  }

  auditor(): Auditor {
    return new Auditor(this.kubos.map((_, index) => this.at(index)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    for (const kubo of this.kubos) await kubo[Symbol.asyncDispose]()
  }
}

const explanation = async (peer: Peer, cid: string): Promise<string> =>
  (await fetch(`${peer.restUrl}/pins/${cid}/explain`)).text()

describe('pinning under faults', () => {
  it('an IPFS that crashes and restarts during pinning gets all pins, and none is reported as PINNED early', async () => {
    await using world = await AuditedCluster.start(3)
    const auditor = world.auditor()
    const { peer, kubo } = world.at(0)
    const writer = new SteadyWriter(() => world.cluster.peers, 'through a restart', 50)
    await within(10_000, world.cluster.peers, async () => expect(kubo.repo.pins.size).toBeGreaterThan(20))
    await kubo.stopListening()
    // Simulate a crash without fsync, which loses the most recent pins.
    for (const lost of [...kubo.repo.pins.keys()].slice(-3)) kubo.repo.pins.delete(lost)
    const before = writer.acknowledged.size
    await within(10_000, world.cluster.peers, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 50))
    const [waiting = ''] = [...writer.acknowledged].slice(-1)
    // Poll, because a different peer may have acknowledged the pin, and it reaches `peer` slightly later.
    await within(5_000, world.cluster.peers, async () =>
      expect(await explanation(peer, waiting)).toContain('IPFS on this peer is unreachable'),
    )
    await kubo.resumeListening()
    for (const cid of await writer.stop()) auditor.acknowledged.add(cid)
    await auditor.check()
    await auditor.converged(30_000)
  })

  it('a peer that dies during an add is skipped, and gets the content when it is back', async () => {
    // The fake IPFS nodes only have content that was added, so pinning has to fetch the blocks from another node.
    await using world = await AuditedCluster.start(3, { everythingExists: false })
    const auditor = world.auditor()
    const [first, last] = [world.at(0), world.at(2)]
    const pieces = Array.from({ length: 24 }, () => randomBytes(256 * 1024))
    let sent = 0
    async function* body(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('--x\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n')
      for (const piece of pieces) {
        if (sent++ === 8) await last.peer.kill()
        yield piece
      }
      yield Buffer.from('\r\n--x--\r\n')
    }
    const response = await fetch(`${first.peer.restUrl}/add?stream-channels=false`, {
      method: 'POST',
      headers: { 'content-type': 'multipart/form-data; boundary=x' },
      body: ReadableStream.from(body()),
      duplex: 'half',
    })
    const text = await response.text()
    expect(response.status, text).toBe(200)
    auditor.added(String(JSON.parse(text)[0].cid))
    last.peer.start()
    await last.peer.ready()
    await auditor.converged(30_000)
  })

  it('a full disk is reported, affects no other peer, and the remaining pins complete once space is freed', async () => {
    await using cluster = await TestCluster.create()
    const [roomy, full] = await cluster.addPeers(2)
    if (roomy === undefined || full === undefined) throw new Error('two peers')
    await full.configure({ 'ipfs_connector.embedded.storage_max': '1000KB' })
    await cluster.startFixed()
    const large = join(cluster.folder, 'large')
    await writeFile(large, randomBytes(3 * 2 ** 20))
    const { code, stdout, stderr } = await roomy.ctl('add', '-Q', large)
    expect({ code, stderr }).toEqual({ code: 6, stderr: expect.stringContaining(`${full.name} has none (it is full)`) })
    const added = stdout.trim()
    const small = await addText(roomy, 'small', 'there is room for this')
    await pinnedEverywhere(roomy, small, cluster.peers)
    await within(20_000, cluster.peers, async () => {
      const { peer_map: peers } = JSON.parse(await (await fetch(`${roomy.restUrl}/pins/${added}`)).text())
      expect(peers[roomy.id].status).toBe('pinned')
      expect(peers[full.id].status).toBe('pin_error')
    })
    expect(await explanation(roomy, added)).toMatch(/storage_max|full|space/)
    await full.stop()
    await full.configure({ 'ipfs_connector.embedded.storage_max': '1GB' })
    full.start()
    await full.ready()
    await pinnedEverywhere(roomy, added, cluster.peers)
  })

  it('a large add over a 10 MiB/s link completes without blocking writes or deposing the leader', async () => {
    await using world = await AuditedCluster.create(2)
    const { cluster } = world
    const { peers } = cluster
    const [near, far] = peers
    if (near === undefined || far === undefined) throw new Error('two peers')
    await using toNear = await SlowLink.to(near.setup.ports.cluster, { bytesPerSecond: 10 * 2 ** 20 })
    await using toFar = await SlowLink.to(far.setup.ports.cluster, { bytesPerSecond: 10 * 2 ** 20 })
    const large = join(cluster.folder, 'large')
    await writeFile(large, randomBytes(24 * 2 ** 20))
    for (const peer of peers) await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
    await writeFile(join(near.setup.folder, 'peerstore'), `/ip4/127.0.0.1/tcp/${toFar.port}/p2p/${far.id}\n`)
    await writeFile(join(far.setup.folder, 'peerstore'), `/ip4/127.0.0.1/tcp/${toNear.port}/p2p/${near.id}\n`)
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    // An upload goes only to the peers whose pings have arrived.
    await within(20_000, peers, async () =>
      expect(await (await fetch(`${near.restUrl}/monitor/metrics/ping`)).text()).toContain(`"peer":"${far.id}"`),
    )
    const leaderNow = async () => String(JSON.parse(await (await fetch(`${near.restUrl}/health/ready`)).text()).leader)
    const leader = await leaderNow()
    const auditor = world.auditor()
    const writer = new SteadyWriter(() => peers, 'beside the add', 20)
    const started = performance.now()
    auditor.added((await near.ctlOk('add', '-Q', large)).trim())
    expect(toNear.bytes + toFar.bytes).toBeGreaterThan(24 * 2 ** 20)
    expect(performance.now() - started).toBeGreaterThan(2_000)
    for (const cid of await writer.stop()) auditor.acknowledged.add(cid)
    expect(writer.failures).toBe(0)
    expect(await leaderNow(), peers.map((peer) => peer.tail()).join('\n')).toBe(leader)
    await auditor.converged(30_000)
  })
})

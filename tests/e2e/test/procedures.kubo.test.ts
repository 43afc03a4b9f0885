import { Kubo } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere, unpin } from '../src/pins.ts'

/** A cluster with a real Kubo daemon per peer, for rerunning the main procedures. */
class KuboCluster implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly kubos: Kubo[] = []

  private constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  static async create(): Promise<KuboCluster> {
    return new KuboCluster(await TestCluster.create())
  }

  async addPeer(): Promise<Peer> {
    const kubo = await Kubo.start()
    this.kubos.push(kubo)
    return this.cluster.addPeer({ ipfs: { kubo: kubo.api } })
  }

  /** Checks the pin in IPFS directly, regardless of what the cluster reports. */
  async expectInKubo(cid: string, isPinned: boolean, kubos = this.kubos): Promise<void> {
    await within(20_000, this.cluster.peers, async () => {
      for (const kubo of kubos) {
        const listing = await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')
        expect(listing.split('\n').includes(cid)).toBe(isPinned)
      }
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    await Promise.all(this.kubos.map((kubo) => kubo[Symbol.asyncDispose]()))
  }
}

describe('with real Kubo daemons', () => {
  it('a fixed peerset replicates an add everywhere, unpins it, and keeps pins across restarts and kill -9', async () => {
    await using world = await KuboCluster.create()
    const { cluster } = world
    for (let i = 0; i < 3; i++) await world.addPeer()
    await cluster.startFixed()
    await expectGoodStart(cluster.peers)
    const [a, b, c] = cluster.peers
    if (!a || !b || !c) throw new Error('three peers')
    const kept = await addText(a, 'kept.txt', 'to be kept')
    const dropped = await addText(b, 'dropped.txt', 'to be dropped')
    for (const cid of [kept, dropped]) await world.expectInKubo(cid, true)
    await pinnedEverywhere(c, kept, cluster.peers)
    await unpin(c, dropped)
    await world.expectInKubo(dropped, false)
    await world.expectInKubo(kept, true)

    expect(await b.stop()).toBe(0)
    b.start()
    await b.ready()
    await Promise.all(cluster.peers.map((peer) => peer.kill()))
    for (const peer of cluster.peers) peer.start()
    await Promise.all(cluster.peers.map((peer) => peer.ready()))
    for (const peer of cluster.peers) await expectPins(peer, [kept])
    await pinnedEverywhere(b, kept, cluster.peers)
    await expectGoodStart(cluster.peers)
  })

  it('replication factors determine the number of allocated peers, and only those pin', async () => {
    await using world = await KuboCluster.create()
    const { cluster } = world
    for (let i = 0; i < 3; i++) await world.addPeer()
    await cluster.startFixed()
    const [a] = cluster.peers
    if (!a) throw new Error('three peers')
    await within(20_000, cluster.peers, async () => {
      expect((await a.ctlOk('health', 'metrics', 'freespace')).trim().split('\n')).toHaveLength(3)
    })
    const cid = await addText(a, 'two.txt', 'on two peers', '&replication=2')
    await pinnedEverywhere(a, cid, cluster.peers)
    await within(20_000, cluster.peers, async () => {
      const holding = await Promise.all(
        world.kubos.map(async (kubo) => (await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).includes(cid)),
      )
      expect(holding.filter(Boolean)).toHaveLength(2)
    })
  })

  it('unavailable content does not block other pins, and a Kubo outage is tolerated', async () => {
    await using world = await KuboCluster.create()
    const peer = await world.addPeer()
    peer.start()
    await peer.ready()
    await pin(peer, cidOf('nobody has this'))
    const cid = await addText(peer, 'others.txt', 'others go on')
    await pinnedEverywhere(peer, cid, [peer])
    const [kubo] = world.kubos
    if (!kubo) throw new Error('one Kubo')
    await kubo.kill('SIGTERM')
    expect((await fetch(`${peer.restUrl}/id`)).status).toBe(200)
    await kubo.restart()
    const later = await within(20_000, [peer], () => addText(peer, 'later.txt', 'after Kubo came back'))
    await pinnedEverywhere(peer, later, [peer])
  })

  it('a Kubo that is killed during pinning holds all pins soon after it restarts', async () => {
    await using world = await KuboCluster.create()
    const { cluster } = world
    for (let i = 0; i < 2; i++) await world.addPeer()
    await cluster.startFixed()
    const [a, b] = cluster.peers
    const [, kubo] = world.kubos
    if (!a || !b || !kubo) throw new Error('two peers')
    const add = (n: number) => addText(a, `${n}.txt`, `file ${n}`)
    const first = await Promise.all(Array.from({ length: 20 }, (_, n) => add(n)))
    const during = Promise.all(Array.from({ length: 20 }, (_, n) => add(20 + n)))
    await kubo.kill('SIGKILL')
    const cids = [...first, ...(await during), await add(40)]
    await kubo.restart()
    // After a restart, Kubo has no connections until its cluster peer connects it to the other IPFS nodes. The timeout
    // below is shorter than `connect_swarms_delay`, to check that the peer does this without waiting for that delay.
    for (const cid of cids) await pinnedEverywhere(b, cid, cluster.peers, 25_000)
    const held = new Set((await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).split('\n'))
    expect(cids.filter((cid) => !held.has(cid))).toEqual([])
  })
})

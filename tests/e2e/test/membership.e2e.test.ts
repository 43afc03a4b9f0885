import { readdir } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'

async function leaderOf(peers: readonly Peer[]): Promise<Peer> {
  for (const peer of peers) {
    const { role }: { role: string } = JSON.parse(await (await fetch(`${peer.restUrl}/health/ready`)).text())
    if (role === 'leader') return peer
  }
  throw new Error('nobody leads')
}

describe('removing peers', () => {
  it('stops the removed peer, backs up its data, and lets it rejoin', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const [a, b, gone] = peers
    if (!a || !b || !gone) throw new Error('three peers')
    await a.ctlOk('peers', 'rm', gone.id)
    expect(await gone.exited(15_000)).toBe(0)
    expect(gone.log).toContain('peer no longer in peerset. Initiating shutdown')
    expect(await readdir(gone.setup.folder)).toContain('raft.old.0')
    await within(10_000, peers, () => expectGoodStart([a, b]))
    for (const peer of [a, b]) expect(await peer.readPeerstore()).not.toContain(gone.id)
    const cid = cidOf('while it was out')
    await pin(a, cid)
    gone.start({ args: ['--bootstrap', b.address] })
    await gone.ready()
    await expectPins(gone, [cid])
    await expectGoodStart(peers)
  })

  it("lets the others fetch content that only the removed peer's embedded IPFS has", async () => {
    await using cluster = await TestCluster.create()
    const [rest, gone] = await cluster.addPeers(2)
    if (!rest || !gone) throw new Error('two peers')
    for (const peer of [rest, gone]) await peer.configure({ 'cluster.disable_repinning': false })
    await cluster.startFixed()
    const place = `&replication-min=1&replication-max=1&user-allocations=${gone.id}&local=true`
    const cids = await Promise.all(Array.from({ length: 20 }, (_, n) => addText(gone, 'file', `only here ${n}`, place)))
    const statusOn = async (peer: Peer, cid: string) =>
      JSON.parse(await (await fetch(`${rest.restUrl}/pins/${cid}`)).text()).peer_map[peer.id].status
    for (const cid of cids) {
      await within(10_000, [rest, gone], async () => expect(await statusOn(gone, cid)).toBe('pinned'))
      expect(await statusOn(rest, cid)).toBe('remote')
    }
    await rest.ctlOk('peers', 'rm', gone.id)
    expect(await gone.exited(30_000)).toBe(0)
    for (const cid of cids) await within(10_000, [rest], async () => expect(await statusOn(rest, cid)).toBe('pinned'))
  })

  it('keeps a peer running if it is re-added before it exits, and keeps the writes that it acknowledges afterwards', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    await cluster.startFixed()
    const [a, b, back] = peers
    if (!a || !b || !back) throw new Error('three peers')
    // Give the peer a pin. A removed peer with pins in its embedded IPFS keeps running for a few seconds, in case other
    // peers need the content.
    await pinnedEverywhere(a, await addText(back, 'file', 'held by all'), peers)
    await a.ctlOk('peers', 'rm', back.id)
    const added = await fetch(`${a.restUrl}/peers`, { method: 'POST', body: JSON.stringify({ peer_id: back.id }) })
    expect(added.status, await added.text()).toBe(200)
    expect(back.running).toBe(true)
    await within(10_000, peers, () => expectGoodStart(peers))
    // The re-added peer is now needed for a quorum.
    await b.kill()
    const cids = Array.from({ length: 5 }, (_, n) => cidOf(`with the one that is back ${n}`))
    for (const cid of cids) await pin(a, cid)
    // Wait until the peer decides whether to exit: it either stops, or logs that it was added again.
    await within(10_000, peers, async () =>
      expect(!back.running || back.log.includes('this peer was added back in the meantime')).toBe(true),
    )
    expect(await readdir(back.setup.folder)).not.toContain('raft.old.0')
    await a.kill()
    b.start()
    await b.ready()
    await expectPins(b, cids)
  })

  it('works for the leader, which transfers leadership first', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const leader = await leaderOf(peers)
    const rest = peers.filter((peer) => peer !== leader)
    await leader.ctlOk('peers', 'rm', leader.id)
    expect(await leader.exited(15_000)).toBe(0)
    await within(10_000, peers, () => expectGoodStart(rest))
    const [first] = rest
    if (!first) throw new Error('two peers')
    await pin(first, cidOf('after the leader'))
  })

  it('works for a frozen peer that the leader has stopped notifying', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, { ...NO_IPFS, env: { IPFS_CLUSTER_LOG_LEVEL: 'info,raft:debug' } })
    await cluster.startFixed()
    const [a, b, held] = peers
    if (!a || !b || !held) throw new Error('three peers')
    held.signal('SIGSTOP')
    await a.ctlOk('peers', 'rm', held.id)
    await within(20_000, peers, async () => expect(a.log + b.log).toContain('removed peer dropped'))
    held.signal('SIGCONT')
    expect(await held.exited(30_000)).toBe(0)
    expect(held.log).toContain('peer no longer in peerset')
  })
})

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

import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

describe('starting multiple peers with a fixed peerset', () => {
  it("works in any start order, with just one other peer's address in each peerstore", async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    const ids = peers.map(({ id }) => id)
    const [a, b, c] = peers
    if (!a || !b || !c) throw new Error('three peers')
    await a.writePeerstore([b])
    await b.writePeerstore([c])
    await c.writePeerstore([a])
    for (const peer of peers) await peer.configure({ 'consensus.raft.init_peerset': ids })
    c.start()
    await within(10_000, peers, async () => expect(c.log).toContain('waiting'))
    // The health endpoints already respond while the peer is waiting for the other peers.
    expect((await fetch(`${c.restUrl}/health/live`)).status).toBe(204)
    expect((await fetch(`${c.restUrl}/health/ready`)).status).toBe(503)
    a.start()
    b.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectGoodStart(peers)
  })

  it('fails after wait_for_leader_timeout without a quorum, names the missing peers, then starts with a quorum, and the last peer catches up', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    const ids = peers.map(({ id }) => id)
    for (const peer of peers) {
      await peer.writePeerstore(peers)
      await peer.configure({
        'consensus.raft.init_peerset': ids,
        'consensus.raft.wait_for_leader_timeout': '3s',
      })
    }
    const [alone, second, late] = peers
    if (!alone || !second || !late) throw new Error('three peers')
    alone.start()
    expect(await alone.exited(15_000)).toBe(5)
    for (const { id } of [second, late]) expect(alone.log).toContain(id)
    expect(alone.log).toContain('connection refused: nothing is listening at that address')
    expect(alone.log).toContain('***** ipfs-cluster consensus start timed out (tips below) *****')

    for (const peer of peers) await peer.configure({ 'consensus.raft.wait_for_leader_timeout': undefined })
    alone.start()
    second.start()
    await Promise.all([alone.ready(), second.ready()])
    const cid = cidOf('before the third')
    await pin(alone, cid)
    late.start()
    await late.ready()
    await expectPins(late, [cid])
    await expectGoodStart(peers)
  })
})

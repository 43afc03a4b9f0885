import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'

describe('starting multiple peers with a fixed peerset', () => {
  it('forms one cluster in which all peers have the same pins', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    await cluster.startFixed()
    await expectGoodStart(peers)
    const [a, b, c] = peers
    if (!a || !b || !c) throw new Error('three peers')
    const cid = await addText(b, 'hello.txt', 'hello from b')
    await pinnedEverywhere(c, cid, peers)
    for (const peer of peers) await expectPins(peer, [cid])
    expect(a.log).toContain('initializing raft cluster with the following voters:')
    for (const peer of peers) {
      expect(peer.log).toContain('** IPFS Cluster is READY **')
      expect(await peer.stop()).toBe(0)
    }
  })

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

  it('reads the peerset from the environment, as multiaddresses or ids', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    for (const peer of peers) await peer.writePeerstore(peers)
    for (const peer of peers) {
      const others = peers.filter((other) => other !== peer).map(({ address }) => address)
      peer.start({ env: { CLUSTER_RAFT_INITPEERSET: [peer.id, ...others].join(',') } })
    }
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectGoodStart(peers)
  })

  it('starts with a quorum, and the last peer catches up later', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    const ids = peers.map(({ id }) => id)
    for (const peer of peers) {
      await peer.writePeerstore(peers)
      await peer.configure({ 'consensus.raft.init_peerset': ids })
    }
    const [a, b, late] = peers
    if (!a || !b || !late) throw new Error('three peers')
    a.start()
    b.start()
    await Promise.all([a.ready(), b.ready()])
    const cid = cidOf('before the third')
    await pin(a, cid)
    late.start()
    await late.ready()
    await expectPins(late, [cid])
    await expectGoodStart(peers)
  })

  it('fails after wait_for_leader_timeout without a quorum, names the missing peers, and can be retried', async () => {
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
    const [alone, ...others] = peers
    if (!alone) throw new Error('three peers')
    alone.start()
    const code = await alone.exited(15_000)
    expect(code).toBeGreaterThan(0)
    for (const { id } of others) expect(alone.log).toContain(id)
    expect(alone.log).toContain('connection refused: nothing is listening at that address')
    expect(alone.log).toContain('***** ipfs-cluster consensus start timed out (tips below) *****')
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectGoodStart(peers)
  })

  it('resumes a failed first start with its peerset, even if that was only set in the original environment', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(2, { env: { CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '1s' } })
    const [alone, late] = peers
    if (!alone || !late) throw new Error('two peers')
    const env = { CLUSTER_RAFT_INITPEERSET: `${alone.id},${late.id}` }
    await alone.writePeerstore(peers)
    alone.start({ env })
    expect(await alone.exited(15_000)).toBe(5)

    alone.start({ env: { CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '30s' } })
    late.start({ env: { ...env, CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '30s' } })
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectGoodStart(peers)
    expect(alone.log).toContain('init_peerset is empty: reusing the peerset of an earlier first start')
  })
})

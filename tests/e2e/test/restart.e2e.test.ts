import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'

describe('restarting', () => {
  it('one peer on a different port, then all peers, keeps all pins', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    await cluster.startFixed()
    expect(peers.map(({ log }) => log).join()).toContain('initializing raft cluster with the following voters:')
    const [a, b, c] = peers
    if (!a || !b || !c) throw new Error('three peers')
    const cid = await addText(a, 'a.txt', 'to be kept')
    await pinnedEverywhere(b, cid, peers)
    expect(await b.stop()).toBe(0)
    const [port = 0] = await freePorts(1)
    b.setup.ports.cluster = port
    await b.configure({ 'cluster.listen_multiaddress': `/ip4/127.0.0.1/tcp/${port}` })
    b.start()
    await b.ready()
    expect(b.log).toContain('existing Raft state found! raft.InitPeerset will be ignored')
    await within(10_000, peers, async () => {
      for (const peer of [a, c]) expect(await peer.readPeerstore()).toContain(`/tcp/${port}/p2p/${b.id}`)
    })
    for (const peer of peers) expect(await peer.stop()).toBe(0)
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    // An allocation needs the metrics of the other peers, which must be there as soon as a peer is ready.
    await pin(a, cidOf('allocated'), '?replication=2')
    await expectGoodStart(peers)
    await pinnedEverywhere(b, cid, peers)
  })

  it('recovers from lost quorum without an operator, and a minority serves reads meanwhile', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    for (const peer of peers) await peer.configure({ 'consensus.raft.wait_for_leader_timeout': '4s' })
    await cluster.startFixed()
    const [left, b, c] = peers
    if (!left || !b || !c) throw new Error('three peers')
    const before = cidOf('before')
    await pin(left, before)
    // A follower learns of a commit shortly after the leader has acknowledged it.
    await within(5_000, peers, () => expectPins(left, [before]))
    await Promise.all([b.kill(), c.kill()])
    await expectPins(left, [before])
    const held = cidOf('while the majority was away')
    const write = () => fetch(`${left.restUrl}/pins/${held}`, { method: 'POST', signal: AbortSignal.timeout(25_000) })
    // Accept any 5xx status: a leader that has not yet noticed the loss of its quorum can only report that the write's
    // outcome is unknown.
    expect((await write()).status).toBeGreaterThanOrEqual(500)
    const refused = await write()
    expect(refused.status).toBeGreaterThanOrEqual(500)
    expect(await refused.text()).toMatch(new RegExp(`unreachable: .*${b.id}`))
    b.start()
    await b.ready()
    await within(10_000, peers, () => pin(left, held))
    c.start()
    await c.ready()
    for (const peer of peers) await expectPins(peer, [before, held])
    await expectGoodStart(peers)
  })
})

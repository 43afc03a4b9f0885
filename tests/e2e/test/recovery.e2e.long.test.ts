import { writeFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

describe('disaster recovery', () => {
  it('peers of a fixed peerset that import different pins report it immediately', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(2, NO_IPFS)
    for (const [n, peer] of peers.entries()) {
      await peer.writePeerstore(peers)
      await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
      const pins = JSON.stringify({ cid: cidOf(`of ${n}`), type: 'pin', max_depth: -1 })
      expect((await peer.service(['state', 'import', '--force'], {}, pins)).code).toBe(0)
    }
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await within(10_000, peers, async () => {
      for (const { log } of peers) expect(log).toMatch(/have different pinsets after log entry.*split-brain/)
    })
  })

  it('a fixed peerset whose peers import the same pins starts with them', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    const cids = Array.from({ length: 20 }, (_, n) => cidOf(`imported ${n}`))
    const pins = cids.map((cid) => JSON.stringify({ cid, type: 'pin', max_depth: -1 })).join('\n')
    for (const peer of peers) {
      await peer.writePeerstore(peers)
      await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
      const { code, stderr } = await peer.service(['state', 'import', '--force'], {}, pins)
      expect(stderr).toContain('import the same pins on each of')
      expect(code).toBe(0)
    }
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    for (const peer of peers) await expectPins(peer, cids)
    await expectGoodStart(peers)
    const [first] = peers
    if (!first) throw new Error('three peers')
    await pin(first, cidOf('after'))
    await within(5_000, peers, () => expectPins(peers[2] ?? first, [cidOf('after')]))
  })

  it('two clusters with the same secret stay separate when they meet, and say so', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    a.start()
    await a.ready()
    await b.configure({ 'cluster.peer_addresses': [a.address] })
    expect((await b.service(['daemon'])).stderr).toContain(`To join: daemon --bootstrap ${a.address}`)
    expect((await b.service(['state', 'cleanup', '--force'])).code).toBe(0)
    b.start()
    await b.ready()
    await within(20_000, [a, b], async () => {
      for (const peer of [a, b]) expect(await peer.ctlOk('health', 'alerts')).toContain('two_histories')
    })
    expect((await a.service(['doctor'])).stdout).toMatch(/FAIL +history.*run separate clusters/)
    const [inA, inB] = [cidOf('only in a'), cidOf('only in b')]
    await pin(a, inA)
    await pin(b, inB)
    await expectGoodStart([a])
    await expectGoodStart([b])
    await expect(expectPins(b, [inA])).rejects.toThrow()
    await expect(expectPins(a, [inB])).rejects.toThrow()
  })
})

describe('a peer that is starting', () => {
  it('returns 503 rather than 404 while catching up', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const [a, b, c] = peers
    if (!a || !b || !c) throw new Error('three peers')
    const cid = cidOf('there all the time')
    await pin(a, cid)
    await Promise.all(peers.map((peer) => peer.kill()))
    c.start()
    const status = await within(10_000, peers, async () => {
      const answer = await fetch(`${c.restUrl}/allocations/${cid}`)
      return answer.status
    })
    expect(status).toBe(503)
    const unpinned = await fetch(`${c.restUrl}/pins/${cid}`, { method: 'DELETE' })
    expect(unpinned.status).not.toBe(404)
    a.start()
    b.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectPins(c, [cid])
  })
})

it('an unwritable directory is reported', async () => {
  await using cluster = await TestCluster.create()
  const [peer] = await cluster.addPeers(1, NO_IPFS)
  if (!peer) throw new Error('one peer')
  // Put a file where the directory should be, so that even root cannot write there.
  await writeFile(`${peer.setup.folder}/raft`, '')
  peer.start()
  expect(await peer.exited()).toBe(6)
  expect(peer.log).toContain(`${peer.setup.folder}/raft`)
})

import { readdir } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, cidOf, expectPins, pin } from '../src/pins.ts'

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
})

import { Kubo } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { pin } from '../src/pins.ts'
import { getJson } from '../src/small-disk.ts'
import { addWithoutPins, collect, FILES, goneFrom } from '../src/unpinned-adds.ts'

describe('garbage collection with a real Kubo', () => {
  it('keeps adds that are waiting for their pin when only Kubo was down', async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const cids = await addWithoutPins(one)
    await kubo.restart()
    await collect(peer)
    expect(await goneFrom(kubo, cids)).toEqual([])
  })

  it('keeps adds whose pins are reallocated before Kubo has pinned them', async () => {
    await using cluster = await TestCluster.create()
    await using first = await Kubo.start()
    await using second = await Kubo.start()
    const from = await cluster.addPeer({ ipfs: { kubo: first.api } })
    const to = await cluster.addPeer({ ipfs: { kubo: second.api } })
    for (const peer of cluster.peers) {
      await peer.configure({ 'informer.disk.metric_ttl': '5s', 'ipfs_connector.ipfshttp.connect_swarms_delay': '1s' })
    }
    await cluster.startFixed()
    const site = { kubo: first, peer: from }
    const cids = await addWithoutPins(site, `&replication=1&user-allocations=${from.id}`)
    // While its IPFS daemon is down, the first peer reports no free space. Pinning a CID again therefore allocates it
    // to the second peer.
    await within(30_000, cluster.peers, async () => {
      expect(await getJson(to, '/monitor/metrics/freespace')).toMatchObject([{ peer: to.id }])
    })
    for (let i = 0; i < FILES; i += 50)
      await Promise.all(cids.slice(i, i + 50).map((cid) => pin(to, cid, '?replication=1')))
    await within(30_000, cluster.peers, async () => expect(await from.ctlOk('pin', 'ls')).not.toContain(from.id))
    await first.restart()
    await collect(from)
    expect(await goneFrom(second, await goneFrom(first, cids)), 'lost').toEqual([])
    await within(60_000, cluster.peers, async () => expect(await goneFrom(second, cids)).toEqual([]))
  })
})

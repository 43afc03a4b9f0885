import { rm } from 'node:fs/promises'
import { Kubo } from '@cluster/testkit'
import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectGcToKeepAPart, expectRemovalToRefetch } from '../src/last-copy.ts'

it('`peers rm` first restores the blocks that the remaining Kubo lists but has lost', async () => {
  await using staying = await Kubo.start()
  await using leaving = await Kubo.start()
  await using cluster = await TestCluster.create()
  for (const kubo of [staying, leaving]) await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  await expectRemovalToRefetch(cluster, async (cids) => {
    for (const cid of cids) await rm(staying.fileOf(cid))
  })
})

it('`ipfs gc` keeps what Kubo has of an unavailable pin, unless it is forced', async () => {
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await peer.configure({ 'ipfs_connector.ipfshttp.pin_timeout': '2s' })
  await cluster.startFixed()
  await expectGcToKeepAPart(cluster, peer)
})

import { join } from 'node:path'
import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectRebalanceToRelieve, mountSmallDisk } from '../src/full-peer.ts'

it('a rebalance moves pins away from an embedded node whose disk is full', async (context) => {
  await using cluster = await TestCluster.create()
  await cluster.addPeer()
  const small = await cluster.addPeer()
  const disk = join(cluster.folder, 'disk')
  await using _ = await mountSmallDisk(disk, () => small.kill(), context)
  await small.configure({ 'ipfs_connector.embedded.folder': join(disk, 'ipfs') })
  await expectRebalanceToRelieve(cluster, disk)
})

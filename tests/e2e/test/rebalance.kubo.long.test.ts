import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectRebalanceToRelieve, mountSmallDisk } from '../src/full-peer.ts'

it('a rebalance moves pins away from a Kubo whose disk is full', async (context) => {
  await using empty = await Kubo.start()
  await using small = await Kubo.start()
  await using cluster = await TestCluster.create()
  const copy = join(cluster.folder, 'repository')
  await small.kill('SIGTERM')
  await cp(small.folder, copy, { recursive: true })
  await using _ = await mountSmallDisk(small.folder, () => small.kill(), context)
  await cp(copy, small.folder, { recursive: true })
  await small.restart()
  for (const kubo of [empty, small]) await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await expectRebalanceToRelieve(cluster, small.folder)
})

import { readdir, rm, truncate } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectGcToKeepAPart, expectRemovalToRefetch } from '../src/last-copy.ts'
import { noiseFile } from '../src/small-disk.ts'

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

it('`ipfs gc` keeps the leaves of a last copy whose root is known to be empty', async () => {
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  const cid = (await peer.ctlOk('add', '-Q', '--wait', await noiseFile(cluster, 'file', 1_000_000))).trim()
  await peer.ctlOk('ipfs', 'gc')
  const blocks = () => readdir(dirname(dirname(kubo.fileOf(cid))), { recursive: true })
  const before = await blocks()
  await truncate(kubo.fileOf(cid))
  expect(await peer.ctl('verify', cid)).toMatchObject({ code: 1 })
  expect((await peer.ctl('ipfs', 'gc')).stdout).toContain(`block ${cid} of ${cid} is corrupt`)
  expect(await blocks()).toEqual(expect.arrayContaining(before))
})

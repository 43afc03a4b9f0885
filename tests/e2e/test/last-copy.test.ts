import { glob, readFile, writeFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectGcToKeepAPart, expectRemovalToRefetch, MARKER } from '../src/last-copy.ts'
import { pinnedEverywhere } from '../src/pins.ts'

it('`peers rm` first restores the blocks that are corrupt in the remaining embedded node', async () => {
  await using cluster = await TestCluster.create()
  const staying = await cluster.addPeer()
  await cluster.addPeer()
  await cluster.startFixed()
  await expectRemovalToRefetch(cluster, async (cids) => {
    // A start moves the blocks from LevelDB's log to a table, where damage shows only when they are read.
    await staying.stop()
    staying.start()
    await staying.ready()
    // The start reads the pins, and would find the damage by itself.
    for (const cid of cids) await pinnedEverywhere(staying, cid, cluster.peers)
    await staying.ctlOk('verify', '--full')
    let damaged = 0
    for await (const table of glob(`${staying.setup.folder}/**/*.ldb`)) {
      const bytes = await readFile(table, 'latin1')
      if (!bytes.includes(MARKER)) continue
      await writeFile(table, bytes.replaceAll(MARKER, MARKER.toUpperCase()), { encoding: 'latin1', flag: 'r+' })
      damaged++
    }
    expect(damaged).toBeGreaterThan(0)
  })
})

it('`ipfs gc` keeps what the embedded node has of an unavailable pin, unless it is forced', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await peer.configure({ 'ipfs_connector.embedded.pin_timeout': '2s' })
  await cluster.startFixed()
  await expectGcToKeepAPart(cluster, peer)
})

import { glob, readFile, writeFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { expectGcToKeepAPart, expectRemovalToRefetch, MARKER } from '../src/last-copy.ts'

it('`peers rm` first restores the blocks that are corrupt in the remaining embedded node', async () => {
  await using cluster = await TestCluster.create()
  const staying = await cluster.addPeer()
  await cluster.addPeer()
  await cluster.startFixed()
  await expectRemovalToRefetch(cluster, async () => {
    await staying.ctlOk('verify', '--full')
    let damaged = 0
    for await (const pack of glob(`${staying.setup.folder}/**/*.pack`)) {
      const bytes = await readFile(pack, 'latin1')
      if (!bytes.includes(MARKER)) continue
      await writeFile(pack, bytes.replaceAll(MARKER, MARKER.toUpperCase()), { encoding: 'latin1', flag: 'r+' })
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

import { describe, expect, it } from 'vitest'
import { blockOf, chunkOf, labelsOf, sharded } from '../src/contents.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { rawCid, untilLeasesEnd } from '../src/stored-blocks.ts'
import { addWithoutPins, collect, goneFrom } from '../src/unpinned-adds.ts'
import { destinationOf, untilStored, upload } from '../src/uploads.ts'

describe('garbage collection with a real Kubo', () => {
  it('keeps adds that are waiting for their pin when both Kubo and the peer restart', async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const cids = await addWithoutPins(one)
    await peer.kill()
    await kubo.restart()
    peer.start()
    await collect(peer)
    expect(await goneFrom(kubo, cids)).toEqual([])
  })

  it('keeps a running upload, and a whole shard that links to a missing block, even with unpin_disable', async () => {
    await using one = await PeerWithKubo.start({
      'ipfs_connector.ipfshttp.pin_timeout': '10s',
      'ipfs_connector.ipfshttp.unpin_disable': true,
    })
    const { kubo, peer } = one
    const labels = labelsOf('chunk', 4)
    const [lost = '', besideLost = '', ...lastShard] = labels.map((label) => blockOf(chunkOf(label)).cid)
    const until = () => untilStored(destinationOf(one), labels.slice(0, 1)).then(() => peer.ctlOk('ipfs', 'gc'))
    const { cid } = await upload(peer, sharded('file', labels, 2), { pause: { at: 0.6, until } })
    expect(await goneFrom(kubo, [lost, besideLost, ...lastShard])).toEqual([])
    await untilLeasesEnd(kubo)
    await kubo.ipfs('pin', 'rm', ...(await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).trim().split('\n'))
    await kubo.ipfs('block', 'rm', lost)
    await peer.ctlOk('ipfs', 'gc', '--force')
    expect(await goneFrom(kubo, [besideLost, ...lastShard, rawCid(cid)])).toEqual([besideLost])
    await untilLeasesEnd(kubo)
  })
})

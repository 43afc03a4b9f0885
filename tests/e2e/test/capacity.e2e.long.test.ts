import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { expectOversizedPinsToMove, getJson, MB } from '../src/small-disk.ts'

async function start(cluster: TestCluster, limits: readonly string[]): Promise<void> {
  const peers = await cluster.addPeers(limits.length)
  for (const [i, peer] of peers.entries())
    await peer.configure({ 'ipfs_connector.embedded.storage_max': limits[i], 'informer.disk.metric_ttl': '2s' })
  await cluster.startFixed()
  await within(20_000, peers, async () => {
    for (const { restUrl } of peers)
      expect(await (await fetch(`${restUrl}/monitor/metrics/freespace`)).json()).toHaveLength(peers.length)
  })
}

it('a pin that does not fit in an embedded node moves to a peer with space and leaves no blocks behind', async () => {
  await using cluster = await TestCluster.create()
  await start(cluster, ['10GB', '24MB', '10GB'])
  const [, small] = cluster.peers
  if (small === undefined) throw new RangeError('three peers')
  const freespace = async () => {
    const metrics = await getJson<{ peer: string; weight: number; expire: number }[]>(
      small,
      '/monitor/metrics/freespace',
    )
    return metrics.find(({ peer }) => peer === small.id)
  }
  await expectOversizedPinsToMove(cluster, async () => {
    const stale = await freespace()
    return within(5_000, [small], async () => {
      const fresh = await freespace()
      if (fresh === undefined || fresh.expire === stale?.expire) throw new Error('no new metric')
      return 24 * MB - fresh.weight
    })
  })
})

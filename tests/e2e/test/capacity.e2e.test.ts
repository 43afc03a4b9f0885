import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { expectOversizedPinsToMove, getJson, MB, noiseFile, statusOf } from '../src/small-disk.ts'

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

it('a single-replica add goes to the peer with enough space, even if the other peer is next in line', async () => {
  await using cluster = await TestCluster.create()
  await start(cluster, ['15MB', '60MB'])
  const [small, large] = cluster.peers
  if (small === undefined || large === undefined) throw new RangeError('two peers')
  const addBlob = async (blob: Blob, query = '') => {
    const body = new FormData()
    body.append('file', blob, 'file')
    const url = `${small.restUrl}/add?stream-channels=false&replication=1${query}`
    const response = await fetch(url, { method: 'POST', body })
    const text = await response.text()
    expect(response.status, text).toBe(200)
    return String(JSON.parse(text)[0].cid)
  }
  // Allocate eight pins to the large peer. The allocator spreads pins in proportion to free space, so it will choose
  // the small peer next.
  for (let i = 0; i < 8; i++) await addBlob(new Blob([`${i}`]), `&user-allocations=${large.id}`)

  const first = await noiseFile(cluster, 'with ctl', 20 * MB)
  const cids = [
    (await small.ctlOk('add', '-Q', '--replication-min=1', '--replication-max=1', first)).trim(),
    await addBlob(new Blob([await readFile(await noiseFile(cluster, 'with a length', 20 * MB))])),
  ]
  for (const cid of cids)
    await within(10_000, cluster.peers, async () => {
      for (const peer of cluster.peers) {
        const { allocations, peer_map, size = 0 } = await statusOf(peer, cid)
        expect([allocations, peer_map[large.id]?.status]).toEqual([[large.id], 'pinned'])
        expect(size / MB).toBeCloseTo(20, 1)
      }
    })
})

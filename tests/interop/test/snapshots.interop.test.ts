import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { pin, unpin } from '../src/rest.ts'

needsGo()

/** Lists the snapshots on our peer's disk, whether taken or received. */
const snapshotsOf = (peer: Peer): Promise<string[]> => readdir(join(peer.setup.folder, 'raft/snapshots'))

/**
 * All pins use the same options, because the real Go service leaks the options of one pin into the next
 * (docs/reference/compatibility.md).
 */
const OPTIONS = { 'meta-a': 'b', 'expire-at': '2041-02-03T04:05:06Z' }
const COUNT = 60
const texts = Array.from({ length: COUNT }, (_, n) => `pin ${n}`)

describeEachGo('%s', (kind) => {
  it('Go sends a snapshot to our peer once its log has been compacted', async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1, { snapshots: { threshold: 20, trailing: 5 } })
    if (!go) throw new Error('one peer')
    for (const text of texts) await pin(go, cidOf(text), { ...OPTIONS, name: text })
    await unpin(go, cidOf('pin 0'))
    await cluster.within(10_000, async () => expect(go.log).toContain('snapshot complete up to'))
    await pin(go, cidOf('behind the snapshot'), { ...OPTIONS, name: 'behind' })
    const ours = await cluster.joinOurs(go)
    expect(await snapshotsOf(ours)).toHaveLength(1)
    const pins = await equalPinsets([go, ours])
    expect(pins.size).toBe(COUNT)
    expect(pins.get(cidOf('pin 1'))).toMatchObject({ name: 'pin 1', metadata: { a: 'b' }, mode: 'recursive' })
  })

  it('our peer sends a snapshot to Go', async () => {
    await using cluster = await MixedCluster.create()
    const [ours] = await cluster.bootstrapOurs(1, {
      'consensus.raft.snapshot_threshold': 20,
      'consensus.raft.trailing_logs': 5,
      'consensus.raft.snapshot_interval': '1s',
    })
    if (!ours) throw new Error('one peer')
    for (const text of texts) await pin(ours, cidOf(text), { ...OPTIONS, name: text })
    await unpin(ours, cidOf('pin 0'))
    // Keep pinning while polling, because the peer takes a snapshot only right after it has applied a log entry.
    await cluster.within(10_000, async () => {
      await pin(ours, cidOf('more'))
      expect(await snapshotsOf(ours)).not.toEqual([])
    })
    const go = await cluster.addGo(kind)
    await go.join(ours.address)
    await pin(go, cidOf('behind the snapshot'), { ...OPTIONS, name: 'behind' })
    const pins = await cluster.within(5_000, () => equalPinsets([go, ours]))
    expect(pins.size).toBe(COUNT + 1)
    expect(pins.get(cidOf('pin 1'))).toMatchObject({ name: 'pin 1', metadata: { a: 'b' }, mode: 'recursive' })
    expect(await go.restored()).toBe(1)
  })
})

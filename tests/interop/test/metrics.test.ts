import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, MixedCluster } from '../src/mixed.ts'
import { call, pin, pinset } from '../src/rest.ts'

needsGo()

const NAMES = ['ping', 'pinqueue', 'tag:group'] as const

describeEachGo('%s', (kind) => {
  it('metrics propagate both ways and drive allocation', async () => {
    await using cluster = await MixedCluster.create()
    const group = await cluster.bootstrapGo(kind, 2)
    const [go] = group
    if (!go) throw new Error('two peers')
    const ours = await cluster.joinOurs(go)
    const ids = [...group, ours].map(({ id }) => id).sort()
    for (const name of NAMES) {
      for (const peer of [...group, ours])
        await cluster.within(20_000, async () => {
          const metrics: { peer: string; valid: boolean }[] = JSON.parse(
            await call(peer, 'GET', `/monitor/metrics/${name}`),
          )
          expect(metrics.map((metric) => metric.peer).sort(), `${name} on ${peer.name}`).toEqual(ids)
          expect(metrics.every(({ valid }) => valid)).toBe(true)
        })
    }
    const listing = await ours.ctlOk('health', 'metrics', 'ping')
    for (const { name } of group) expect(listing).toContain(name)
    // The pin must be allocated to a Go peer, because only the Go peers report free space.
    await pin(ours, cidOf('allocated'), { 'replication-min': '1', 'replication-max': '1' })
    await cluster.within(5_000, async () => {
      const allocated = (await pinset(ours)).get(cidOf('allocated'))?.allocations
      expect(group.map(({ id }) => [id])).toContainEqual(allocated)
    })
  })
})

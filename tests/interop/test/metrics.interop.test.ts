import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { describeEachGo, leaderOf, MixedCluster } from '../src/mixed.ts'
import { call, pin, pinset, type RestPeer } from '../src/rest.ts'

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

it('peers that relay their metrics gossip them again when a Go peer joins', NEEDS_GO_SERVICE, async () => {
  await using cluster = await MixedCluster.create()
  const settings = { 'cluster.monitor_ping_interval': '5s' }
  const ours = await cluster.bootstrapOurs(1, settings)
  while (ours.length < 6) ours.push(await cluster.joinOurs(await leaderOf(ours), settings))
  const metricsOn = async (peer: RestPeer, name: string): Promise<{ peer: string; value: string }[]> =>
    JSON.parse(await call(peer, 'GET', `/monitor/metrics/${name}`))
  for (const peer of ours)
    await cluster.within(20_000, async () => {
      const pings = await metricsOn(peer, 'ping')
      expect(pings.map(({ value }) => JSON.parse(value).relayed)).toEqual(ours.map(() => true))
    })
  const go = await cluster.addGo('ipfs-cluster-service')
  await go.join((await leaderOf(ours)).address)
  const ids = [...ours, go].map(({ id }) => id).sort()
  for (const name of NAMES)
    for (const peer of [go, ...ours])
      await cluster.within(30_000, async () =>
        expect((await metricsOn(peer, name)).map((one) => one.peer).sort(), `${name} on ${peer.name}`).toEqual(ids),
      )
})

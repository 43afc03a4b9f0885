import { cidOf } from '@cluster/e2e/pins.ts'
import { describe, expect, it } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { needsMulticast } from '../src/multicast.ts'
import { pin } from '../src/rest.ts'

needsGo()
await needsMulticast()

const MDNS = { 'cluster.mdns_interval': '10s' }
const LIMIT_MS = 20_000

describe('mDNS discovery with no configured addresses', () => {
  describeEachGo('%s', (kind) => {
    it('our peer discovers it, and a mixed cluster forms from peer ids alone', async () => {
      await using cluster = await MixedCluster.create()
      // In `look` mode the Go peer only records the peers that it discovers, so the TypeScript peer has to dial.
      const go = await cluster.addGo(kind, { mdns: 'look' })
      const ours = await cluster.addOurs(MDNS)
      await ours.configure({ 'consensus.raft.init_peerset': [go.id, ours.id] })
      ours.start()
      await go.found([go, ours])
      await ours.ready()
      await cluster.within(LIMIT_MS, () => pin(go, cidOf('from go')))
      await pin(ours, cidOf('from ours'))
      await cluster.within(LIMIT_MS, async () => expect((await equalPinsets([go, ours])).size).toBe(2))
    })
  })

  it('Go discovers our peer, dials it and joins by its id', async () => {
    await using cluster = await MixedCluster.create()
    const [ours] = await cluster.bootstrapOurs(1, MDNS)
    if (!ours) throw new Error('one peer')
    const go = await cluster.addGo('gopeer', { mdns: 'dial' })
    if (!(go instanceof GoPeer)) throw new Error('gopeer')
    await cluster.within(LIMIT_MS, async () => expect((await go.discovered())[ours.id]).toEqual([ours.address]))
    await go.join(`/p2p/${ours.id}`)
    await pin(go, cidOf('from go'))
    await cluster.within(LIMIT_MS, async () => expect((await equalPinsets([go, ours])).size).toBe(1))
  })
})

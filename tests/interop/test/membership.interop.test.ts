import { cidOf } from '@cluster/e2e/pins.ts'
import { describe, expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { call, pin } from '../src/rest.ts'

needsGo()

describeEachGo('%s', (kind) => {
  describe('removing peers', () => {
    it('Go removes our peer, which exits and can rejoin', async () => {
      await using cluster = await MixedCluster.create()
      const group = await cluster.bootstrapGo(kind, 2)
      const [go] = group
      if (!go) throw new Error('two peers')
      const ours = await cluster.joinOurs(go)
      await call(go, 'DELETE', `/peers/${ours.id}`)
      expect(await ours.exited(15_000)).toBe(0)
      expect(ours.log).toContain('peer no longer in peerset')
      await pin(go, cidOf('while it was out'))
      ours.start({ args: ['--bootstrap', go.address] })
      await ours.ready()
      await cluster.within(5_000, async () => expect((await equalPinsets([...group, ours])).size).toBe(1))
    })

    it('our peer removes a Go peer, even the leader', async () => {
      await using cluster = await MixedCluster.create({ hasIpfs: true })
      const [go] = await cluster.bootstrapGo(kind, 1)
      if (!go) throw new Error('one peer')
      const ours = [await cluster.joinOurs(go), await cluster.joinOurs(go)]
      const [first, second] = ours
      if (!first || !second) throw new Error('two peers')
      await first.ctlOk('peers', 'rm', go.id)
      await go.exited()
      await cluster.within(10_000, () => pin(second, cidOf('without Go')))
      await cluster.within(5_000, async () => expect((await equalPinsets(ours)).size).toBe(1))
      const again = await cluster.addGo(kind)
      await again.join(second.address)
      await first.ctlOk('peers', 'rm', again.id)
      await again.exited()
    })
  })
})

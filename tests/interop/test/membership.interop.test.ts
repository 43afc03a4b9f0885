import { cidOf } from '@cluster/e2e/pins.ts'
import { describe, expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { call, pin, Writer } from '../src/rest.ts'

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

  it('three Go peers are replaced one by one under a steady writer, and no acknowledged pin is lost', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const group = await cluster.bootstrapGo(kind, 3)
    const alive = () => [...cluster.go, ...cluster.ours].filter((peer) => peer.running)
    let targets = alive()
    const writer = new Writer(() => targets, cidOf, 'replace')
    const [seed] = group
    if (!seed) throw new Error('three peers')
    for (const go of group) {
      const member = cluster.ours[0] ?? seed
      const ours = await cluster.joinOurs(member)
      targets = alive().filter((peer) => peer !== go)
      // A removal reads every pin, which can outlast the timeout of `call` on a busy machine. Its speed is tested with a
      // virtual clock in packages/core/test/placement/under-writes.test.ts.
      const removal = await fetch(`${ours.restUrl}/peers/${go.id}`, { method: 'DELETE' })
      expect(removal.ok, await removal.text()).toBe(true)
      await go.exited()
    }
    const before = writer.acknowledged.size
    await cluster.within(10_000, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 20))
    const acknowledged = await writer.stop()
    expect(cluster.go.filter(({ running }) => running)).toEqual([])
    const pins = await cluster.within(10_000, () => equalPinsets(cluster.ours))
    expect([...acknowledged].filter((cid) => !pins.has(cid))).toEqual([])
    process.stdout.write(
      `${acknowledged.size} pins acknowledged, ${writer.failures.length} refused: ${[...new Set(writer.failures)].slice(0, 5).join('; ')}\n`,
    )
  }, 900_000)
})

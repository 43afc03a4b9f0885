import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, equalPinsets, MixedCluster } from '../src/mixed.ts'
import { Writer } from '../src/rest.ts'

needsGo()

describeEachGo('%s', (kind) => {
  it('three Go peers are replaced one by one under a steady writer, and no acknowledged pin is lost', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const group = await cluster.bootstrapGo(kind, 3)
    const alive = () => [...cluster.go, ...cluster.ours].filter((peer) => peer.running)
    let targets = alive()
    const writer = new Writer(() => targets, cidOf, 'replace')
    const [seed] = group
    if (!seed) throw new Error('three peers')
    // These Go peers have no IPFS, so two others must be there to keep the pins.
    const member = await cluster.joinOurs(seed)
    for (const go of group) {
      const ours = await cluster.joinOurs(member)
      targets = alive().filter((peer) => peer !== go)
      // A removal reads every pin, which can outlast the timeout of `call` on a busy machine. Its speed is tested with a
      // virtual clock in packages/core/test/placement/under-writes.sim.test.ts.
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

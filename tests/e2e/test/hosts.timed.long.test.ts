import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect } from 'vitest'
import { LabCluster } from '../lab/cluster.ts'
import { labObstacle } from '../lab/namespace.ts'
import { seeEachOther, threeJoined } from '../lab/networks.ts'
import { row, step } from '../lab/row.ts'
import { slowness } from '../src/machine.ts'
import { cidOf, pin } from '../src/pins.ts'

const obstacle = await labObstacle()

describe('network changes on a host', () => {
  row('a leader that vanishes blocks no write, not even one in flight', obstacle, async (context) => {
    await using cluster = await LabCluster.create()
    const [first, second, third] = await threeJoined(cluster)
    const writes: Promise<number>[] = []
    const before = await slowness()
    for (let i = 0; i < 100; i++) {
      if (i === 20) void first.host.vanish()
      writes.push(step(context, 'a write', () => pin(i % 2 === 0 ? second : third, cidOf(`write ${i}`))))
      await sleep(20)
    }
    const longest = Math.max(...(await Promise.all(writes)))
    context.task.meta.timings = { 'longest write': longest }
    expect(longest).toBeLessThan(3_000 * Math.max(before, await slowness()))
  })

  row('a peer whose address changes is back in the cluster within seconds', obstacle, async (context) => {
    await using cluster = await LabCluster.create()
    const [, second] = await threeJoined(cluster)
    const before = await slowness()
    await second.host.moveTo('10.0.0.12/24')
    const took = await step(context, 'write there', () => pin(second, cidOf('from the new address')))
    expect(took).toBeLessThan(6_000 * Math.max(before, await slowness()))
    await step(context, 'back', () => seeEachOther(cluster.peers))
  })
})

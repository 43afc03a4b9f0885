import { LabCluster } from '@cluster/e2e/lab/cluster.ts'
import { labObstacle } from '@cluster/e2e/lab/namespace.ts'
import { joinThrough, seeEachOther } from '@cluster/e2e/lab/networks.ts'
import { row, step } from '@cluster/e2e/lab/row.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { eventually } from '@cluster/testkit'
import { describe } from 'vitest'
import { GoPeer } from '../src/go-peer.ts'
import { needsGo } from '../src/go-program.ts'
import { equalPinsets } from '../src/mixed.ts'
import { pin } from '../src/rest.ts'

needsGo()

const obstacle = await labObstacle()

describe('a Go peer on its own host, joined through the first of two other peers', () => {
  for (const [title, net] of [
    ['public', '11.0.0'],
    ['private', '10.0.0'],
  ])
    row(`replicates writes with and without the first peer, on ${title} addresses`, obstacle, async (context) => {
      await using cluster = await LabCluster.create()
      const [first, second] = await Promise.all([cluster.addPeer(`${net}.1/24`), cluster.addPeer(`${net}.2/24`)])
      await joinThrough(first, [second])
      const host = await cluster.lab.addHost(`${net}.3/24`)
      const go = await GoPeer.start({ name: 'go', secret: cluster.secret, host })
      await step(context, 'join', () => go.join(first.address))
      const all = [first, second, go]
      await seeEachOther(all)
      await pin(go, cidOf('from go'))
      await pin(second, cidOf('from the second'))
      await eventually(() => equalPinsets(all), { timeoutMs: 10_000 })

      await first.kill()
      await step(context, 'write without the first', () => pin(second, cidOf('without the first')))
      await pin(go, cidOf('from go without the first'))
      first.start()
      await first.ready()
      await seeEachOther(all)
      await eventually(() => equalPinsets(all), { timeoutMs: 10_000 })
    })
})

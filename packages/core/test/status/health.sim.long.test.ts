import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { PEERS, World } from '../support/world.ts'

it('the count is exact for more unhealthy pins than are kept in memory', async () => {
  const world = await World.start(2, { disableRepinning: true })
  onTestFinished(() => world.stop())
  const options = { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[1]] }
  const pins = Array.from({ length: 10_100 }, (_, n) => pinOf(cidOf(`pin ${n}`), options))
  world.crash(1)
  world.first.state.pin(...pins.map((pin) => ({ ...pin, allocations: [PEERS[1]] })))
  expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({
    underReplicated: 10_100,
    unavailable: 10_100,
  })
})

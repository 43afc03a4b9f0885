import { pinOf } from '@cluster/interface'
import { afterEach, expect, it } from 'vitest'
import { cidOf } from '../../../replica/test/support/cids.ts'
import { PEERS, World } from '../support/world.ts'

const [, lagging] = PEERS
let world: World
afterEach(() => world.stop())

it.each([2, -1])('with factor %i, a lagging peer confirms only the replicas that it had before', async (factor) => {
  world = await World.start(2)
  const pin = async (text: string) => {
    await world.first.cluster.pin(pinOf(cidOf(text), { replicationFactorMin: factor, replicationFactorMax: factor }))
    await world.clock.advance(30_000)
  }
  const underReplicated = async () => (await world.run(world.first.cluster.replicaHealth())).underReplicated
  await pin('old')
  expect(await underReplicated()).toBe(0)
  world.lagging.set(lagging, [])
  await pin('new')
  expect(await underReplicated()).toBe(1)
  world.sync(lagging)
  await world.clock.advance(1_000)
  expect(await underReplicated()).toBe(0)
})

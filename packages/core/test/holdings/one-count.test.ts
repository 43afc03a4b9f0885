import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [first, second, third] = PEERS
const two = { replicationFactorMin: 2, replicationFactorMax: 2 }
let world: World
beforeEach(async () => {
  world = await World.start(3, { disableRepinning: true })
  world.peer(1).ipfs.peerId = world.first.ipfs.peerId
  await world.clock.advance(60_000)
  await world.run(world.first.cluster.replicaHealth())
})
afterEach(() => world.stop())

it('the allocator does not choose two peers on one IPFS node if it has a choice', async () => {
  for (let i = 0; i < 20; i++)
    expect((await world.first.cluster.pin(pinOf(cidOf(`${i}`), two))).allocations).toContain(third)
  const all = await world.first.cluster.pin(pinOf(cidOf('all'), { replicationFactorMin: 3, replicationFactorMax: 3 }))
  expect(all.allocations).toHaveLength(3)
})

it('a replaced pin is kept while two peers on one IPFS node hold its replacement', async () => {
  const [old, next] = [cidOf('old'), cidOf('next')]
  const { cluster, state } = world.first
  await cluster.pin(pinOf(old, { ...two, userAllocations: [first, second] }))
  await world.run(cluster.replace(old, pinOf(next, two)))
  await world.clock.advance(60_000)
  expect(state.pins.has(old)).toBe(true)
})

import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const cid = cidOf('a')
const [first, second] = PEERS
const GRACE_MS = 600_000
const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
let world: World
afterEach(() => world.stop())

const allocations = () => world.first.state.pins.get(cid)?.allocations

/** Starts one peer, with a pin allocated to a peer that has not joined, as after `state restore`. */
async function restored(): Promise<void> {
  world = await World.start(1, { repinGraceMs: GRACE_MS })
  await world.first.deps.consensus.logPin({ ...pinOf(cid, once), allocations: [second] })
  await world.clock.advance(GRACE_MS - 60_000)
}

it('a former holder keeps its allocations for the grace period, which is logged once', async () => {
  await restored()
  expect(allocations()).toEqual([second])
  const logged = world.first.logger.lines.filter(({ text }) => text.includes('not members'))
  expect(logged).toMatchObject([{ fields: { peers: [second] } }])
  await world.clock.advance(120_000)
  expect(allocations()).toEqual([first])
})

it('`recover` does not wait for a former holder', async () => {
  await restored()
  await world.run(Array.fromAsync(world.first.cluster.recoverAll({})))
  expect(allocations()).toEqual([first])
})

it('a peer that was drained and removed gets pins again after it rejoins', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await world.run(Array.fromAsync(cluster.peerDrain(second)))
  await world.run(cluster.peerRemove(second))
  await world.clock.advance(5_000)
  await world.run(cluster.peerAdd(second))
  await world.clock.advance(60_000)
  await cluster.pin(pinOf(cid, { ...once, userAllocations: [second] }))
  expect([cluster.adminStates(), allocations()]).toEqual([[], [second]])
})

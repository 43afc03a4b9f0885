import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const MINUTE = 60_000
const PAUSE_MS = 60 * MINUTE
const cid = cidOf('a')
let world: World
afterEach(() => world.stop())

/** Lets an hour pass while the leader evaluates its next survey, as when its container is paused. */
function pauseDuringNextCount(): void {
  const { holdings } = world.first.deps
  const { survey } = holdings
  holdings.survey = async (options) => {
    holdings.survey = survey
    const result = await holdings.survey(options)
    const { fingerprint } = result
    const get = () => {
      world.clock.skip(PAUSE_MS)
      return fingerprint
    }
    return Object.defineProperty(result, 'fingerprint', { get })
  }
}

it('a leader that was paused while it counted replicas goes on repairing pins', async () => {
  world = await World.start(3)
  world.leader = PEERS[0]
  const userAllocations = [PEERS[0], PEERS[1]]
  await world.first.cluster.pin(pinOf(cid, { replicationFactorMin: 2, replicationFactorMax: 2, userAllocations }))
  await world.clock.advance(MINUTE)
  pauseDuringNextCount()
  await world.clock.advance(PAUSE_MS + 2 * MINUTE)

  world.crash(1)
  await world.clock.advance(5 * MINUTE)
  expect(world.first.state.pins.get(cid)?.allocations).toEqual([PEERS[0], PEERS[2]])
})

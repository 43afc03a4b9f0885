import { pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { cidOf } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { World } from '../support/world.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const [a, b] = [cidOf('a'), cidOf('b')]

it.each([1, 3])('no pin expires early when the clocks of %i peers jump forward temporarily', async (count) => {
  const world = await World.start(count)
  onTestFinished(() => world.stop())
  const { cluster, state, logger } = world.first
  const at = (ms: number) => ({ expireAt: BigInt(world.clock.now() + ms) * 1_000_000n })
  await cluster.pin(pinOf(a, at(30 * 86_400_000)))
  await cluster.pin(pinOf(b, at(600_000)))
  world.setAheadMs = 365 * 86_400_000
  await world.clock.advance(1_200_000)
  expect([...state.pins.keys()]).toEqual([a])
  expect(logger.lines).toContainEqual(expect.objectContaining({ fields: { aheadMs: world.setAheadMs } }))
  world.setAheadMs = 0
  await world.clock.advance(7_200_000)
  expect([...state.pins.keys()]).toEqual([a])
  world.setAheadMs = 365 * 86_400_000
  await world.clock.advance(4_200_000)
  expect(state.count).toBe(0)
})

it.each([
  ['ahead for ten seconds', 365 * DAY_MS, 0, 10_000],
  ['behind for ten seconds', -365 * DAY_MS, 0, 10_000],
  ['set ahead for good', 0, 365 * DAY_MS, 0],
])('removed content is held for its grace period if the clock is %s', async (_, during, after, ms) => {
  const gracePeriodMs = 3 * HOUR_MS
  const world = await World.start(1, { history: { ...defaultHistorySettings, gracePeriodMs } })
  onTestFinished(() => world.stop())
  const { cluster, ipfs } = world.first
  await cluster.pin(pinOf(a))
  await world.clock.advance(1_000)
  world.setAheadMs = during
  await Array.fromAsync(cluster.bulk(ReadableStream.from([{ type: 'unpin', cid: a } as const])))
  await world.clock.advance(ms)
  world.setAheadMs = after
  await world.clock.advance(gracePeriodMs - 60_000)
  expect(ipfs.pinned.has(a)).toBe(true)
  await world.clock.advance(300_000)
  expect(ipfs.pinned.has(a)).toBe(false)
})

import { expect, test } from 'vitest'
import { CAPACITIES } from '../src/dispatcher.ts'
import { DOWN, ONE, World } from './world.ts'

test('a bulk of pins is bounded, spares a dead endpoint, and displaces no alert', async () => {
  const world = await World.of('a')
  world.dead.add(ONE.url)
  await world.see('a', [DOWN], 8_000)
  for (let i = 0; i < CAPACITIES.pins + 5; i++) world.pin(`pin${i}`, 'pin.replicated')
  await world.clock.advance(60_000)
  expect(world.peers.get('a')?.counts()).toMatchObject([{ queued: CAPACITIES.pins + 1, dropped: 5 }])
  expect(world.attempts.length).toBeLessThan(30)
  expect(world.logger.lines.filter(({ text }) => text === 'a webhook event was dropped')).toHaveLength(1)
  expect(JSON.stringify(world.logger.lines)).not.toContain('token')
  world.dead.clear()
  await world.clock.advance(70_000)
  expect(world.delivered).toHaveLength(CAPACITIES.pins + 1)
  expect(world.delivered).toContain('a alert.firing')
})

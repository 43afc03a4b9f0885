import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { RETENTION_MS } from '../src/queue.ts'
import type { Endpoint } from '../src/section.ts'
import { openStore } from '../src/store.ts'
import { DOWN, ONE, TWO, World } from './world.ts'

test('only the first peer sends, only what it has observed, and the others then forget it', async () => {
  const world = await World.of('abc')
  world.pin('x')
  await world.clock.advance(20_000)
  expect(world.attempts).toEqual([])
  world.outcomes.set('x', 'pin.failed')
  await world.clock.advance(20_000)
  world.outcomes.set('x', 'pin.replicated')
  await world.clock.advance(60_000)
  expect(world.delivered).toEqual(['a pin.failed', 'a pin.replicated'])
  expect(world.queued).toEqual([0, 0, 0])
})

test('a removed pin, a pin from before the endpoint and a filtered type send nothing', async () => {
  const world = await World.of('ab', [{ ...ONE, events: ['pin.failed'] }])
  world.pin('removed')
  world.outcomes.set('removed', 'gone')
  world.pin('old', 'pin.failed', { ageMs: 3_600_000 })
  world.pin('filtered', 'pin.replicated')
  await world.see('ab', [DOWN], 10_000)
  expect([world.attempts, world.queued]).toEqual([[], [0, 0]])
})

test('the next peer takes over from a dead sender, with the same ID', async () => {
  const world = await World.of('abc')
  world.dead.add(ONE.url)
  world.pin('x', 'pin.replicated')
  await world.clock.advance(10_000)
  await world.kill('a')
  world.dead.clear()
  await world.clock.advance(10_000)
  expect(world.delivered).toEqual(['b pin.replicated'])
  expect(new Set(world.attempts.map(({ id }) => id)).size).toBe(1)
  expect(world.queued).toEqual([0, 0])
})

test('a peer sends what the preceding peers have missed, or have no endpoint for', async () => {
  const world = await World.of('a', [TWO])
  for (const name of 'bcd') await world.start(name)
  world.pin('x', 'pin.replicated', { on: ['c', 'd'] })
  await world.clock.advance(10_000)
  expect(world.delivered).toEqual(['c pin.replicated'])
})

test('retries back off exponentially with jitter, outlast a restart, and end after 7 days', async () => {
  const world = await World.of('a')
  world.dead.add(ONE.url)
  world.pin('x', 'pin.replicated')
  await world.clock.advance(70_000)
  const gaps = world.attempts.slice(1).map(({ ms }, i) => ms - (world.attempts[i]?.ms ?? 0))
  expect(gaps).toEqual([500, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000])
  await world.kill('a')
  await world.start('a')
  expect(world.queued).toEqual([1])
  await world.kill('a')
  await world.clock.advance(RETENTION_MS)
  await world.start('a')
  expect(world.peers.get('a')?.counts()).toMatchObject([{ queued: 0, dropped: 1 }])
})

test('a dead endpoint holds up no other, and its queue goes with it', async () => {
  const world = await World.of('a', [ONE, TWO])
  world.dead.add(ONE.url)
  for (let i = 0; i < 500; i++) world.pin(`pin${i}`, 'pin.replicated')
  await world.clock.advance(1_000)
  expect(world.queued).toEqual([500, 0])
  for (const webhooks of [[TWO], [TWO, ONE]])
    await world.peers.get('a')?.configure({ webhooks, webhook_alert_delay: 0 })
  expect(world.queued).toEqual([0, 0])
})

test('an alert ignores flapping, fires once however the peers notice it, and is resolved by a successor', async () => {
  const world = await World.of('abc')
  await world.see('abc', [DOWN], 4_000)
  await world.see('abc', [], 10_000)
  expect(world.attempts).toEqual([])
  await world.see('c', [DOWN], 2_000)
  await world.see('ab', [DOWN], 20_000)
  await world.see('abc', [], 4_000)
  await world.see('abc', [DOWN], 20_000)
  expect(world.delivered).toEqual(['a alert.firing'])
  for (const name of 'abc') await world.kill(name)
  for (const name of 'bc') await world.start(name)
  await world.see('bc', [], 20_000)
  await world.see('bc', [DOWN], 20_000)
  expect(world.delivered).toEqual(['a alert.firing', 'b alert.resolved', 'b alert.firing'])
  expect(new Set(world.attempts.map(({ id }) => id)).size).toBe(3)
})

test('a peer that returns with an old episode does not hide a new one', async () => {
  const world = await World.of('ab')
  await world.see('ab', [DOWN], 10_000)
  await world.kill('b')
  await world.see('a', [], 10_000)
  await world.start('b')
  await world.see('ab', [DOWN], 10_000)
  expect(world.delivered).toEqual(['a alert.firing', 'a alert.resolved', 'a alert.firing'])
})

test('a peer sends its own alerts at once, and never resolved before firing', async () => {
  const world = await World.of('ab')
  world.dead.add(ONE.url)
  await world.see('b', [{ ...DOWN, isShared: false }], 300_000)
  await world.see('b', [], 10_000)
  world.dead.clear()
  await world.clock.advance(600_000)
  expect(world.delivered).toEqual(['b alert.firing', 'b alert.resolved'])
})

test('a peer that filters a type out does not hide it from a peer that wants it', async () => {
  const world = await World.of('a', [{ ...ONE, events: ['pin.failed'] }])
  await world.start('b')
  world.pin('x', 'pin.replicated')
  await world.clock.advance(10_000)
  expect(world.delivered).toEqual(['b pin.replicated'])
})

test.each([
  [422, 500, 60_000],
  [404, 20, 20_000],
  [500, 50, 1_000],
  [500, 50, 600_000],
  ['timeout', 1, 1_000],
  ['timeout', 50, 1_000],
  ['timeout', 50, 120_000],
] as const)('after %s for %i events, others that come %i ms later are not held up', async (failure, count, ms) => {
  const world = await World.of('a')
  world.failures.set('pin.failed', failure)
  for (let i = 0; i < count; i++) world.pin(`bad${i}`, 'pin.failed')
  await world.clock.advance(ms)
  for (let i = 0; i < 30; i++) world.pin(`good${i}`, 'pin.replicated')
  await world.clock.advance(1_000)
  expect(world.delivered).toHaveLength(30)
})

test.each([
  [404, 60],
  ['timeout', 60],
  [429, 4],
  [502, 4],
] as const)('a receiver with %s for all events gets at most %i a minute, and later all', async (failure, limit) => {
  const world = await World.of('a')
  world.failures.set('pin.replicated', failure)
  for (let i = 0; i < 1_000; i++) world.pin(`pin${i}`, 'pin.replicated')
  await world.clock.advance(300_000)
  const { length } = world.attempts
  await world.clock.advance(60_000)
  expect(world.attempts.length - length).toBeLessThanOrEqual(limit)
  world.failures.clear()
  await world.clock.advance(90_000)
  expect(world.delivered).toHaveLength(1_000)
})

test.each([
  [429, []],
  [500, ['a pin.replicated', 'a alert.firing']],
])('during the Retry-After of status %i, the endpoint gets %j', async (status, others) => {
  const world = await World.of('a')
  world.retryAfterMs = 120_000
  world.failures.set('pin.failed', status)
  world.pin('x', 'pin.failed')
  await world.clock.advance(1_000)
  world.failures.clear()
  world.pin('y', 'pin.replicated')
  await world.see('a', [DOWN], 119_000)
  expect(world.delivered).toEqual(others)
  await world.clock.advance(2_000)
  expect(world.delivered).toHaveLength(3)
})

test('status 410 disables an endpoint, and a reload delivers what was queued', async () => {
  const webhooks: Endpoint[] = [
    { ...ONE, events: ['pin.replicated'] },
    { ...TWO, events: ['alert.firing', 'alert.resolved'] },
  ]
  const world = await World.of('ab', webhooks)
  world.failures.set('pin.replicated', 410)
  world.pin('x', 'pin.replicated')
  await world.clock.advance(1_000)
  world.failures.clear()
  world.pin('y', 'pin.replicated')
  await world.clock.advance(120_000)
  expect(world.delivered).toEqual([])
  expect(world.peers.get('a')?.counts()).toMatchObject([{ isDisabled: true, queued: 2 }, { isDisabled: false }])
  expect(world.logger.lines.filter(({ text }) => text === 'a webhook endpoint is disabled')).toHaveLength(1)
  await world.peers.get('a')?.configure({ webhooks, webhook_alert_delay: 6_000 })
  await world.clock.advance(10_000)
  expect(world.delivered).toEqual(['a pin.replicated', 'a pin.replicated'])
})

test('a backlog is sent once, although the sender changes during the outage', async () => {
  const world = await World.of('ab')
  world.dead.add(ONE.url)
  for (let i = 0; i < 50; i++) world.pin(`pin${i}`, 'pin.replicated')
  await world.kill('a')
  await world.clock.advance(60_000)
  await world.start('a')
  world.dead.clear()
  await world.clock.advance(90_000)
  expect(world.delivered).toEqual(Array(50).fill('a pin.replicated'))
  expect(world.queued).toEqual([0, 0])
})

test('a new endpoint gets the alerts that are firing, and the others no duplicate', async () => {
  const world = await World.of('a')
  await world.see('a', [DOWN], 10_000)
  await world.peers.get('a')?.configure({ webhooks: [ONE, TWO], webhook_alert_delay: 6_000 })
  await world.clock.advance(1_000)
  expect(world.attempts.map(({ url, type }) => `${url} ${type}`)).toEqual(
    [ONE, TWO].map(({ url }) => `${url} alert.firing`),
  )
})

test('the store keeps its tables apart across a restart', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'webhooks-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const first = await openStore(folder, new MemoryLogger())
  for (const name of ['a pins', 'ab pins']) {
    const table = await first.table(name)
    for (const [key, value] of [
      ['x', 1],
      ['y', 2],
      ['x', undefined],
    ] as const)
      table.write(key, value)
  }
  await first.drop('a')
  await first.close()
  const second = await openStore(folder, new MemoryLogger())
  expect([(await second.table('a pins')).loaded, (await second.table('ab pins')).loaded]).toEqual([[], [['y', 2]]])
  await second.close()
})

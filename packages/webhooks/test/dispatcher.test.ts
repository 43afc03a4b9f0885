import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nanosOf, pinOf } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import type { Condition } from '../src/alerts.ts'
import { CAPACITIES, Dispatcher } from '../src/dispatcher.ts'
import { type EventType, eventOf } from '../src/events.ts'
import { DeliveryError, kindOfStatus } from '../src/failure.ts'
import { RETENTION_MS } from '../src/queue.ts'
import type { Endpoint } from '../src/section.ts'
import { openStore, type Store } from '../src/store.ts'

const ONE: Endpoint = { url: 'http://one.test/token', secret: '' }
const TWO: Endpoint = { url: 'http://two.test/', secret: '' }
const DOWN: Condition = { name: 'Down', severity: 'warning', summary: '', runbook: '', isShared: true }

function memoryStore(): Store {
  const tables = new Map<string, Map<string, unknown>>()
  return {
    async table<T>(name: string) {
      const rows = tables.get(name) ?? new Map()
      tables.set(name, rows)
      return {
        loaded: [...rows] as [string, T][],
        write: (key, value) => void (value === undefined ? rows.delete(key) : rows.set(key, value)),
      }
    },
    async drop(word) {
      for (const name of tables.keys()) if (name.startsWith(`${word} `)) tables.delete(name)
    },
    close: async () => {},
  }
}

/** Peers whose pins, alerts and receivers a test controls. They become the sender in the order of their names. */
class World {
  readonly clock = new VirtualClock()
  readonly logger = new MemoryLogger()
  readonly peers = new Map<string, Dispatcher>()
  readonly attempts: { from: string; url: string; id: string; type: string; ms: number; isOk: boolean }[] = []
  readonly dead = new Set<string>()
  /** How the receiver of `ONE` answers events of a type, if it does not accept them. */
  readonly failures = new Map<EventType, number | 'timeout'>()
  retryAfterMs = 0
  readonly outcomes = new Map<string, EventType | 'gone'>()
  readonly conditions = new Map<string, Condition[]>()
  readonly #stores = new Map<string, Store>()

  static async of(names: string, webhooks = [ONE]): Promise<World> {
    const world = new World()
    for (const name of names) await world.start(name, webhooks)
    return world
  }

  async start(self: string, webhooks = [ONE]): Promise<void> {
    const { clock, logger, peers } = this
    const store = this.#stores.get(self) ?? memoryStore()
    this.#stores.set(self, store)
    const dispatcher = await Dispatcher.open({
      self,
      store,
      clock,
      logger,
      random: { next: () => 0 },
      isReady: () => true,
      senders: () => [...peers.keys()].sort(),
      call: async (peer, text) => peers.get(peer)?.answer(text) ?? '',
      conditions: async () => ({ present: this.conditions.get(self) ?? [], isUnknown: () => false }),
      observe: async (watches) =>
        watches.map(({ id, cid }) => {
          const type = this.outcomes.get(cid)
          if (type === undefined || type === 'gone') return type
          return { ...eventOf(type, cid, 0, {}), ...(type === 'pin.replicated' && { id }) }
        }),
      post: async ({ url }, { id, type }) => {
        const failure = url === ONE.url ? this.failures.get(type) : undefined
        const isOk = !this.dead.has(url) && failure === undefined
        this.attempts.push({ from: self, url, id, type, ms: clock.now(), isOk })
        if (isOk) return
        if (failure === undefined) throw new Error('refused')
        if (failure !== 'timeout')
          throw new DeliveryError(`status ${failure}`, kindOfStatus(failure), this.retryAfterMs)
        await new Promise<void>((resolve) => clock.schedule(15_000, resolve))
        throw new DeliveryError('timed out', 'failed')
      },
    })
    peers.set(self, dispatcher)
    await dispatcher.configure({ webhooks, webhook_alert_delay: 6_000 })
  }

  async kill(name: string): Promise<void> {
    await this.peers.get(name)?.stop()
    this.peers.delete(name)
  }

  pin(cid: string, outcome?: EventType, { on = [...this.peers.keys()], ageMs = 0 } = {}): void {
    if (outcome !== undefined) this.outcomes.set(cid, outcome)
    const pin = { ...pinOf(cid), timestamp: nanosOf(this.clock.now() - ageMs) }
    for (const name of on) this.peers.get(name)?.onChanges([{ type: 'pin', index: 1, pin }])
  }

  /** Sets the conditions that some peers see, and lets time pass. */
  async see(names: string, conditions: Condition[], ms: number): Promise<void> {
    for (const name of names) this.conditions.set(name, conditions)
    await this.clock.advance(ms)
  }

  get delivered(): string[] {
    return this.attempts.filter(({ isOk }) => isOk).map(({ from, type }) => `${from} ${type}`)
  }

  get queued(): number[] {
    return [...this.peers.values()].flatMap((peer) => peer.counts().map(({ queued }) => queued))
  }
}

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

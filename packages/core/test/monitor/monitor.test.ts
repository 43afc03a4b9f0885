import type { Alert, Clock, Metric, PeerId } from '@cluster/interface'
import { amongMembers } from '@cluster/peer-kit/harness'
import { Workers } from '@cluster/runtime'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { MetricStore } from '../../src/membership/monitor/metric-store.ts'
import { PubSubMonitor } from '../../src/membership/monitor/monitor.ts'
import { encodePing } from '../../src/membership/peers/index.ts'
import { jsonMetrics } from '../support/world.ts'

const NAMELESS = { peername: '', ipfsId: undefined, ipfsAddresses: [] }

let clock: VirtualClock
/** How long this process was suspended, including its timers. */
let pausedMs: number
let logger: MemoryLogger
let monitor: PubSubMonitor
let members: PeerId[]
let published: Uint8Array[]
let alerts: Alert[]
let deliver: (data: Uint8Array, from: PeerId) => void

beforeEach(async () => {
  clock = new VirtualClock()
  pausedMs = 0
  logger = new MemoryLogger()
  members = ['self', 'b', 'c']
  published = []
  alerts = []
  await use(new Map([['ping', 30_000]]))
})

/** Creates the monitor of a peer that uses these TTLs itself. */
const use = async (ttlMs: ReadonlyMap<string, number>): Promise<void> => {
  const pausable: Clock = {
    now: () => clock.now() + pausedMs,
    monotonic: () => clock.monotonic() + pausedMs,
    schedule: (delayMs, run) => clock.schedule(delayMs, run),
  }
  monitor = new PubSubMonitor({
    workers: new Workers({ clock, logger: new MemoryLogger() }),
    self: 'self',
    members: () => members,
    policy: amongMembers(() => members),
    pubsub: {
      publish: async (_, data) => void published.push(data),
      subscribe: (topic, handler) => {
        expect(topic).toBe('monitor.metrics')
        deliver = handler
      },
    },
    codec: jsonMetrics,
    checkIntervalMs: 15_000,
    ttlMs,
    clock: pausable,
    store: new MetricStore('self', pausable),
    logger,
  })
  monitor.onAlert((alert) => alerts.push(alert))
  await monitor.start()
}

const ping = (peer: PeerId, of: Partial<Metric> & { ttlMs?: number } = {}): Metric => {
  const { ttlMs = 30_000, ...fields } = of
  return {
    name: 'ping',
    peer,
    value: 'v',
    expire: BigInt(clock.now() + ttlMs) * 1_000_000n,
    valid: true,
    weight: 0n,
    partitionable: false,
    receivedAt: 0n,
    ...fields,
  }
}
const receive = (metric: Metric, from = metric.peer) => deliver(jsonMetrics.encode(metric), from)
const heard = () => monitor.latest('ping').map(({ peer }) => peer)
const warnings = () => logger.lines.filter(({ level }) => level === 'warn').map(({ text }) => text)

describe('metrics', () => {
  it('are returned for members only, sorted by peer, with their arrival time', () => {
    receive(ping('c'))
    receive(ping('b'))
    receive(ping('stranger'))
    expect(heard()).toEqual(['b', 'c'])
    expect(monitor.latestOf('ping', 'b')?.receivedAt).toBe(BigInt(clock.now()) * 1_000_000n)
    expect(monitor.names()).toEqual(['ping'])
  })

  it('of non-members are capped at a thousand to bound memory, while those of members are always kept', () => {
    for (let i = 0; i < 1_100; i++) receive(ping(`stranger ${i}`))
    expect(monitor.latestOf('ping', 'stranger 999')).toBeDefined()
    expect(monitor.latestOf('ping', 'stranger 1000')).toBeUndefined()
    receive(ping('stranger 0', { value: 'new' }))
    expect(monitor.latestOf('ping', 'stranger 0')?.value).toBe('new')
    receive(ping('b'))
    expect(heard()).toEqual(['b'])
  })

  it('of this peer take effect immediately, and are broadcast', async () => {
    await monitor.publish(ping('self'))
    expect(heard()).toEqual(['self'])
    expect(published.map((data) => jsonMetrics.decode(data).peer)).toEqual(['self'])
  })

  it('that are invalid are neither published nor returned', async () => {
    await monitor.publish(ping('self', { valid: false }))
    expect(published).toEqual([])
    receive(ping('b', { valid: false }))
    expect(heard()).toEqual([])
  })

  it('expire', async () => {
    receive(ping('b'))
    await clock.advance(29_999)
    expect(heard()).toEqual(['b'])
    await clock.advance(1)
    expect(heard()).toEqual([])
    expect(monitor.latestOf('ping', 'b')?.value).toBe('v')
  })

  it('are passed to listeners until they unsubscribe', () => {
    const names: string[] = []
    const end = monitor.onMetric(({ peer }) => names.push(peer))
    receive(ping('b'))
    end()
    receive(ping('c'))
    expect(names).toEqual(['b'])
  })

  it('with the prefix of old Go peers are decoded', () => {
    const header = Uint8Array.from([9, ...new TextEncoder().encode('/msgpack\n')])
    deliver(Buffer.concat([header, jsonMetrics.encode(ping('b'))]), 'b')
    expect(heard()).toEqual(['b'])
  })
})

describe('messages from other peers', () => {
  it('are ignored if they contain a metric of another peer', () => {
    receive(ping('b'), 'c')
    expect(heard()).toEqual([])
    expect(warnings()).toEqual(['a peer published a malformed metric, or a metric of another peer'])
  })

  it('are ignored if malformed, with one warning per hour', async () => {
    for (let i = 0; i < 10; i++) deliver(Uint8Array.of(1, 2, 3), 'b')
    expect(warnings()).toHaveLength(1)
    await clock.advance(3_600_000)
    deliver(new Uint8Array(100_000), 'b')
    expect(warnings()).toHaveLength(2)
  })

  it('cannot exhaust memory with metric names', () => {
    for (let i = 0; i < 1000; i++) receive(ping('b', { name: `n${i}` }))
    expect(monitor.names().length).toBeLessThanOrEqual(64)
  })
})

describe('clock skew', () => {
  it.each([-3_600_000, -40_000, -20_000, 40_000, 3_600_000])(
    'a peer that is %i ms off neither expires early nor lives forever',
    async (skewMs) => {
      for (let i = 0; i < 10; i++) {
        receive(ping('b', { ttlMs: 30_000 + skewMs }))
        await clock.advance(15_000)
        expect(heard()).toEqual(['b'])
      }
      await clock.advance(120_000)
      expect(heard()).toEqual([])
    },
  )

  it('is logged once it is certain', async () => {
    for (let i = 0; i < 4; i++) {
      expect(warnings()).toEqual([])
      receive(ping('b', { ttlMs: -60_000 }))
      await clock.advance(15_000)
    }
    receive(ping('b', { ttlMs: -60_000 }))
    expect(logger.lines.filter(({ level }) => level === 'warn')).toMatchObject([
      { text: 'the clock of a peer seems to be wrong', fields: { peer: 'b', skewMs: -90_000 } },
    ])
  })

  const sendAfter = async (gaps: readonly number[], fields: Parameters<typeof ping>[1]) => {
    for (const gap of gaps) {
      await clock.advance(gap)
      receive(ping('b', fields))
    }
    return logger.lines.filter(({ text }) => text.includes('clock')).map(({ fields }) => fields?.skewMs)
  }
  const times = (count: number, gap: number) => Array<number>(count).fill(gap)
  const pingWithTtl = (ttlMs: number) => encodePing(NAMELESS, { leavesToOthers: [], upkeep: [], ttlMs })

  it.each([40_000, 3_600_000])('of %i ms ahead is logged after four pings', async (skewMs) => {
    expect(await sendAfter(times(4, 15_000), { ttlMs: 30_000 + skewMs })).toEqual([skewMs])
  })

  it.each([
    ['a burst at the start', [0, 20, 500, 1_000, 1_000, 1_000, 1_000, 1_000, 15_000, ...times(5, 30_000)]],
    ['news at odd times', Array.from({ length: 100 }, (_, i) => 1_000 + ((i * 3_700) % 9_000))],
  ])('is not inferred from a long TTL and %s', async (_, gaps) => {
    expect(await sendAfter(gaps, { ttlMs: 60_000 })).toEqual([])
  })

  it('is not inferred from other metrics, which may be sent after every few pins', async () => {
    expect(await sendAfter(times(100, 2_000), { name: 'freespace', ttlMs: 60_000 })).toEqual([])
  })

  it.each([
    [0, []],
    [40_000, [40_000]],
    [-25_000, [-25_000]],
  ])('of %i ms is measured against the TTL that a ping states, however often it comes', async (skewMs, logged) => {
    expect(await sendAfter(times(100, 2_000), { value: pingWithTtl(60_000), ttlMs: 60_000 + skewMs })).toEqual(logged)
  })

  it('is not inferred from a single delayed metric', async () => {
    for (const ttlMs of [30_000, 5_000, 30_000, 2_000, 1_000, 30_000]) {
      receive(ping('b', { ttlMs }))
      await clock.advance(15_000)
      expect(heard()).toEqual(['b'])
    }
    expect(warnings()).toEqual([])
  })
})

describe('peers that publish more or less often than this one', () => {
  const intervals = [500, 1_000, 3_000, 15_000, 60_000]
  const pairs = intervals.flatMap((own) => intervals.map((other) => [own, other] as const))

  it.each(pairs)('%i ms here, %i ms there: stay alive while they publish, with no skew warning', async (own, other) => {
    await use(new Map([['ping', 2 * own]]))
    for (let i = 0; i < 20; i++) {
      receive(ping('b', { ttlMs: 2 * other }))
      await clock.advance(other)
      expect(heard(), `after ${i + 1}`).toEqual(['b'])
    }
    await clock.advance(4 * Math.max(2 * own, 2 * other, 30_000))
    expect(heard()).toEqual([])
    expect(warnings()).toEqual([expect.stringContaining('metrics of a peer have expired')])
  })

  it.each([-20_000, 20_000])('flap at most once if their clocks are also %i ms off', async (skewMs) => {
    await use(new Map([['ping', 2_000]]))
    for (let i = 0; i < 20; i++) {
      receive(ping('b', { ttlMs: 30_000 + skewMs }))
      await clock.advance(15_000)
      if (i > 0) expect(heard()).toEqual(['b'])
    }
    expect(alerts.length).toBeLessThanOrEqual(1)
  })

  it('are distinguished from a peer in a crash loop', async () => {
    for (let i = 0; i < 10; i++) {
      receive(ping('b'))
      await clock.advance(120_000)
      if (i > 1) expect(heard(), `after ${i + 1}`).toEqual([])
      await clock.advance(180_000)
    }
  })

  it('are not considered slow because of lost or unscheduled metrics', async () => {
    await use(new Map([['ping', 2_000]]))
    for (const gap of [15_000, 200, 14_800, 30_000, 15_000, 15_000]) {
      receive(ping('b'))
      await clock.advance(Math.min(gap, 29_000))
      expect(heard()).toEqual(['b'])
      await clock.advance(Math.max(0, gap - 29_000))
    }
    receive(ping('b'))
    await clock.advance(30_000)
    expect(heard()).toEqual([])
  })
})

describe('alerts', () => {
  it('are raised once per outage, and again after the peer has recovered', async () => {
    receive(ping('b'))
    await clock.advance(300_000)
    expect(alerts.map(({ name, peer }) => [name, peer])).toEqual([['ping', 'b']])
    expect(alerts[0]?.triggeredAt).toBeGreaterThan(alerts[0]?.receivedAt ?? 0n)
    receive(ping('b'))
    await clock.advance(300_000)
    expect(alerts).toHaveLength(2)
  })

  it('are not raised for metrics that expired while this process was suspended', async () => {
    receive(ping('b'))
    receive(ping('c'))
    await clock.advance(20_000)
    pausedMs = 3_600_000
    await clock.advance(10_000)
    receive(ping('b'))
    await clock.advance(15_000)
    expect(alerts).toEqual([])
    await clock.advance(30_000)
    expect(alerts.map(({ peer }) => peer)).toEqual(['c'])
  })

  it('are raised only for members, and peers that left are forgotten', async () => {
    receive(ping('c'))
    members = ['self', 'b']
    await clock.advance(300_000)
    expect(alerts).toEqual([])
    expect(monitor.latestOf('ping', 'c')).toBeUndefined()
    expect(monitor.names()).toEqual([])
  })

  it('are never raised for a peer that has never published', async () => {
    await clock.advance(300_000)
    expect(alerts).toEqual([])
  })
})

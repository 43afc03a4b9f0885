import type { Metric } from '@cluster/interface'
import { expect, it } from 'vitest'
import { MetricHistories } from '../../src/membership/monitor/history.ts'

const MINUTE = 60_000
const metric = (peer: string, time: number, value: string): Metric => ({
  name: 'freespace',
  peer,
  value,
  valid: true,
  expire: 0n,
  weight: 0n,
  partitionable: false,
  receivedAt: BigInt(time) * 1_000_000n,
})

it('downsamples a year of a metric to a few points that span the whole period', () => {
  const histories = new MetricHistories()
  const minutes = 365 * 24 * 60
  for (let i = 0; i < minutes; i++) histories.take(metric('a', i * MINUTE, String(i)))
  const points = histories.of('freespace', ['a'])[0]?.points ?? []
  expect(points.length).toBeGreaterThan(250)
  expect(points.length).toBeLessThanOrEqual(512)
  const times = points.map(([time]) => time / MINUTE)
  expect(times[0]).toBeLessThan(minutes / 100)
  expect(times.at(-1)).toBeGreaterThan(minutes * 0.99)
  expect(times).toEqual(times.toSorted((a, b) => a - b))
  for (const [time, value] of points) expect(value).toBe(time / MINUTE)
})

it('ends with the newest value, and records the counter in pings', () => {
  const histories = new MetricHistories()
  const ping = (time: number, value: string) => histories.take({ ...metric('a', time, value), name: 'ping' })
  for (const time of [0, 10, 20]) ping(time, `{"pins_completed":${time}}`)
  ping(30, '{"peer_name":"a Go peer"}')
  expect(histories.of('pins_completed', ['a'])[0]?.points.join(' ')).toBe('0,0 20,20')
  ping(MINUTE, '{"pins_completed":25}')
  expect(histories.of('pins_completed', ['a'])[0]?.points.join(' ')).toBe('0,0 60000,25')
})

it('omits non-numeric values and non-members', () => {
  const histories = new MetricHistories()
  histories.take(metric('a', 0, '{"peer_name":"one"}'))
  histories.take(metric('a', 0, ''))
  histories.take(metric('b', 0, '5'))
  expect(histories.of('freespace', ['a'])).toEqual([])
  expect(histories.of('freespace', ['b'])).toEqual([{ peer: 'b', points: [[0, 5]] }])
  expect(histories.of('ping', ['b'])).toEqual([])
})

it('evicts the least recently updated series when there are too many', () => {
  const histories = new MetricHistories()
  const peers = Array.from({ length: 1_001 }, (_, i) => `peer${i}`)
  for (const [i, peer] of peers.entries()) {
    histories.take(metric(peer, i * MINUTE, '1'))
    histories.take(metric('peer0', i * MINUTE, '1'))
  }
  const kept = histories.of('freespace', peers).map(({ peer }) => peer)
  expect(kept).toHaveLength(1_000)
  expect(kept).toContain('peer0')
  expect(kept).not.toContain('peer1')
})

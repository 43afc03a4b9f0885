import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Pace, Starts } from '../src/yamux/pace.ts'

// The pace reads the time itself.
beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const FRAME = 65_536
const STREAM = 1

const paceOf = (ping: () => Promise<number>, onRoom = () => {}) =>
  new Pace({ starts: new Starts(), ping, onRoom, latestRoundTrip: () => -1, log: () => undefined })

it('a transfer continues after the link has become slow, even with no other traffic', async () => {
  // Start fast, so that a lot of data is in flight when the link slows down.
  const answers = Array.from({ length: 10 }, () => 1)
  await transfer(5_000_000, async () => answers.shift() ?? 1_000)
})

it('a transfer still gets 16 kB/s if all responses are late', async () => {
  expect(await rate(1_000_000, [1], 700)).toBeGreaterThan(16)
})

it('one retransmitted packet per round trip does not slow down a transfer', async () => {
  expect(await rate(5_000_000, [240], 480)).toBeGreaterThan(200)
})

it('a steady flow of small batches does not trigger a ping for each', async () => {
  const ping = vi.fn(async () => 1)
  const pace = paceOf(ping)
  for (let batch = 0; batch < 200; batch++) {
    pace.sent(STREAM, 5_000)
    await vi.advanceTimersByTimeAsync(5)
  }
  expect(ping.mock.calls.length).toBeLessThan(30)
  // The limit on bytes in flight must not exceed the amount that the link has carried in 200 ms.
  expect(pace.roomFor(STREAM, 1e9)).toBeLessThanOrEqual(200_000)
})

it('the next transfer starts small after a time with only heartbeats', async () => {
  const pace = paceOf(async () => 1)
  for (let round = 0; round < 4; round++) await fillLimit(pace)
  expect(pace.roomFor(STREAM, 1e9)).toBe(233_600)
  for (let heartbeat = 0; heartbeat < 150; heartbeat++) {
    pace.sent(STREAM, 150)
    await vi.advanceTimersByTimeAsync(100)
  }
  expect(pace.roomFor(STREAM, 1e9)).toBeLessThanOrEqual(14_600)
})

it.each([
  ['keeps its limit after a slightly late response', 200, 233_600],
  ['backs off after the first response that takes half a second', 510, 46_720],
])('a transfer %s', async (_, late, limit) => {
  const answers = [1, 1, 1, 1, 1]
  const pace = paceOf(async () => answers.shift() ?? late)
  for (let round = 0; round < 5; round++) await fillLimit(pace)
  expect(pace.roomFor(STREAM, 1e9)).toBe(limit)
})

/** Sends all that is allowed, and waits for the response. */
async function fillLimit(pace: Pace): Promise<void> {
  pace.sent(STREAM, pace.roomFor(STREAM, 1e9))
  await vi.advanceTimersByTimeAsync(1)
}

/**
 * Simulates a transfer of `size` bytes and returns its throughput in bytes per millisecond. `first` lists the durations
 * of the first round trips in milliseconds, and all further round trips take `later`.
 */
async function rate(size: number, first: readonly number[], later: number): Promise<number> {
  const answers = [...first]
  let ms = 0
  await transfer(size, async () => {
    const took = answers.shift() ?? later
    ms += took
    return took
  })
  return size / ms
}

/** Sends `size` bytes. `ping` returns the duration of each round trip in milliseconds. */
async function transfer(size: number, ping: () => Promise<number>): Promise<void> {
  const pace = paceOf(ping, () => send())
  let left = size
  const send = () => {
    for (let room = 1; left > 0 && room > 0;) {
      room = Math.min(left, FRAME, pace.roomFor(STREAM, left))
      if (room > 0) pace.sent(STREAM, room)
      left -= room
    }
  }
  send()
  await vi.advanceTimersByTimeAsync(0)
  expect(left).toBe(0)
}

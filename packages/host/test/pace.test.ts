import { eventually } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Pace } from '../src/yamux/pace.ts'

const FRAME = 65_536
const STREAM = 1

const paceOf = (ping: () => Promise<number>, onRoom = () => {}) =>
  new Pace({ ping, onRoom, latestRoundTrip: () => -1, log: () => undefined })

it('a transfer goes on when the way has become slow, though nothing else is sent', async () => {
  // Fast at first, so that much is on the way when that ends.
  const answers = Array.from({ length: 10 }, () => 1)
  await transfer(5_000_000, async () => answers.shift() ?? 1_000)
})

it('between machines whose answers are always late, a transfer still gets 16 kB a second', async () => {
  expect(await rate(1_000_000, [1], 700)).toBeGreaterThan(16)
})

it('a packet that is lost in each round trip, and sent again, does not slow a transfer down', async () => {
  expect(await rate(5_000_000, [240], 480)).toBeGreaterThan(200)
})

it('a steady flow of small batches is not followed by a ping each', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const ping = vi.fn(async () => 1)
  const pace = paceOf(ping)
  for (let batch = 0; batch < 200; batch++) {
    pace.sent(STREAM, 5_000)
    await vi.advanceTimersByTimeAsync(5)
  }
  expect(ping.mock.calls.length).toBeLessThan(30)
  // The limit is no more than the line has carried in a fifth of a second.
  expect(pace.roomFor(STREAM, 1e9)).toBeLessThanOrEqual(200_000)
})

/** Bytes for each millisecond, if the first answers take so long, and all others `later`. */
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

/** Sends so many bytes; `ping` gives the milliseconds of each round trip. */
async function transfer(size: number, ping: () => Promise<number>): Promise<void> {
  const pace = paceOf(ping, () => send())
  let left = size
  const send = () => {
    for (let room = 1; left > 0 && room > 0; ) {
      room = Math.min(left, FRAME, pace.roomFor(STREAM, left))
      if (room > 0) pace.sent(STREAM, room)
      left -= room
    }
  }
  send()
  await eventually(() => expect(left).toBe(0))
}

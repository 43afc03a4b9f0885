import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { RateLimiter } from '../src/rate-limiter.ts'

/** Returns a limiter in which alice has used up her burst. */
function exhausted(perSecond: number) {
  const clock = new VirtualClock()
  const rates = new RateLimiter(clock)
  for (let i = 0; i < Math.max(perSecond, 10); i++) void rates.wait('alice', perSecond)
  return { clock, rates }
}

it('allows a burst for each account', async () => {
  const { clock, rates } = exhausted(2)
  await rates.wait('bob', 2)
  await clock.advance(500)
  await expect(rates.wait('alice', 2)).resolves.toBeUndefined()
})

it.each([
  { perSecond: 2, waiting: 10, bound: 'time' },
  { perSecond: 1_000, waiting: 64, bound: 'number' },
])('delays requests to the rate, up to a bounded $bound', async ({ perSecond, waiting }) => {
  const { clock, rates } = exhausted(perSecond)
  const start = clock.monotonic()
  const delays = Array.from({ length: waiting }, () =>
    rates.wait('alice', perSecond).then(() => clock.monotonic() - start),
  )
  await expect(rates.wait('alice', perSecond)).rejects.toMatchObject({ code: 'RATE_LIMITED' })
  await clock.advance(5_000)
  expect(await Promise.all(delays)).toEqual(delays.map((_, i) => ((i + 1) * 1_000) / perSecond))
})

it('does not count a request that is cancelled while it waits', async () => {
  const { clock, rates } = exhausted(2)
  const control = new AbortController()
  const cancelled = rates.wait('alice', 2, { signal: control.signal })
  control.abort(new Error('disconnected'))
  await expect(cancelled).rejects.toThrow('disconnected')
  await clock.advance(500)
  await expect(rates.wait('alice', 2)).resolves.toBeUndefined()
})

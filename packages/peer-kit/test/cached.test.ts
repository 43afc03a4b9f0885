import { pause } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Cached, costlyTtl } from '../src/cached.ts'

it('a pause of the process during a costly call does not keep its result for days', async () => {
  const clock = new VirtualClock()
  let calls = 0
  const cached = new Cached(clock, costlyTtl(1_000), () => pause(clock, 100).then(() => ++calls))
  const get = async (pausedMs = 0) => {
    const result = cached.get()
    clock.skip(pausedMs)
    await clock.advance(100)
    return result
  }
  expect([await get(3_600_000), await get()]).toEqual([1, 1])
  await clock.advance(100_000)
  expect(await get()).toBe(2)
})

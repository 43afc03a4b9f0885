import { VirtualClock } from '@cluster/testkit-base'
import { expect, it } from 'vitest'
import { replicaPolls } from '../src/replica-wait.ts'

it.each([
  [900, 1_000],
  [3_000, 3_200],
  [60_000, 61_000],
])('notices a replica that has taken %i ms within %i ms', async (takenMs, limitMs) => {
  const clock = new VirtualClock()
  const start = clock.monotonic()
  const noticed = (async () => {
    for await (const _ of replicaPolls(clock, new AbortController().signal))
      if (clock.monotonic() - start >= takenMs) return clock.monotonic() - start
    return undefined
  })()
  await clock.advance(0)
  await clock.advance(limitMs)
  expect(await noticed).toBeLessThanOrEqual(limitMs)
})

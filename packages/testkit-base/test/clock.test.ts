import { expect, it } from 'vitest'
import { VirtualClock } from '../src/index.ts'

it('runs due timers by time, then in scheduling order', async () => {
  const clock = new VirtualClock(0)
  const seen: string[] = []
  clock.schedule(20, () => seen.push('c'))
  clock.schedule(10, () => {
    seen.push('a')
    clock.schedule(5, () => seen.push('b'))
  })
  clock.schedule(20, () => seen.push('d'))
  const cancelled = clock.schedule(15, () => seen.push('never'))
  cancelled.cancel()
  await clock.advance(20)
  expect(seen).toEqual(['a', 'b', 'c', 'd'])
})

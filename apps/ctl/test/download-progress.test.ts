import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { withWaitNotice } from '../src/download/progress.ts'
import { StatusLine } from '../src/status-line.ts'

it.each([
  ['starts late on a terminal', true, [5_000], 1],
  ['starts late in a script', false, [15_000], 1],
  ['stalls twice', true, [100, 5_000, 5_000], 1],
  ['is slow but steady', true, [1_500, 1_500, 1_500], 0],
  ['is a little late in a script', false, [5_000], 0],
])('a download says at most once what it waits for: it %s', async (_, isTTY, delays, notices) => {
  const [clock, write] = [new VirtualClock(), vi.fn()]
  async function* chunks() {
    for (const delayMs of delays)
      yield await new Promise<Uint8Array>((resolve) => clock.schedule(delayMs, () => resolve(Uint8Array.of(1))))
  }
  const read = Array.fromAsync(withWaitNotice(chunks(), new StatusLine({ isTTY, columns: 80, write }), clock))
  await clock.advance(60_000)
  expect(await read).toHaveLength(delays.length)
  expect(write.mock.calls).toEqual(Array(notices).fill([expect.stringMatching(/^waiting for data.*\n$/)]))
})

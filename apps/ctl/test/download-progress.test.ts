import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { withWaitNotice } from '../src/download/progress.ts'
import { StatusLine } from '../src/status-line.ts'

it.each([
  [5_000, [[expect.stringContaining('searching')], ['\r\x1b[K']]],
  [100, []],
])('a download says what it waits for only if it starts late (%i ms)', async (delayMs, written) => {
  const [clock, write, first] = [new VirtualClock(), vi.fn(), Promise.withResolvers<Uint8Array>()]
  const line = new StatusLine({ isTTY: true, columns: 80, write })
  async function* chunks() {
    yield await first.promise
  }
  const next = withWaitNotice(chunks(), line, clock).next()
  await clock.advance(delayMs)
  first.resolve(Uint8Array.of(1))
  await next
  await clock.advance(60_000)
  expect(write.mock.calls).toEqual(written)
})

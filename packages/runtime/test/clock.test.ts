import { afterEach, expect, it, vi } from 'vitest'
import { systemClock } from '../src/clock.ts'

const DAY_MS = 86_400_000

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('supports delays beyond the maximum of a Node timer', () => {
  vi.useFakeTimers()
  const run = vi.fn()
  systemClock.schedule(365 * DAY_MS, run)
  vi.advanceTimersByTime(364 * DAY_MS)
  expect(run).not.toHaveBeenCalled()
  vi.advanceTimersByTime(DAY_MS)
  expect(run).toHaveBeenCalledTimes(1)
})

it('cancels long timers at any point', () => {
  vi.useFakeTimers()
  const run = vi.fn()
  const timer = systemClock.schedule(365 * DAY_MS, run)
  vi.advanceTimersByTime(100 * DAY_MS)
  timer.cancel()
  vi.advanceTimersByTime(365 * DAY_MS)
  expect(run).not.toHaveBeenCalled()
})

it('runs overdue timers without a Node warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning')
  await new Promise<void>((resolve) => {
    systemClock.schedule(-5, resolve)
  })
  expect(warn).not.toHaveBeenCalled()
})

import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { WaitingReport } from '../../src/start/waiting.ts'

it('a start that waits for days logs immediately, then with exponential backoff', async () => {
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const missing = ['b', 'c']
  const deps = { clock, logger, members: () => ['a', 'b', 'c'], missing: () => missing, lastFailure: () => [] }
  const report = new WaitingReport(deps)
  report.onWaiting({ for: 'leader', missing })
  expect(logger.lines).toHaveLength(1)
  await clock.advance(60_000)
  expect(logger.lines).toHaveLength(4)
  await clock.advance(24 * 3_600_000)
  expect(logger.lines.length).toBeLessThan(160)
  logger.lines.length = 0
  missing.pop()
  await clock.advance(10_000)
  expect(logger.lines.map(({ text }) => text)[0]).toContain('2 of 3 peers are up. Missing b')
  expect(logger.lines).toHaveLength(2)
  report.end()
})

import { ClusterError } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit-base'
import { expect, it } from 'vitest'
import { Loop } from '../src/loop.ts'

it.each([
  { failure: 'an error', err: new Error('broken'), logged: 1 },
  { failure: 'a part that has stopped first', err: new ClusterError('STOPPED', {}), logged: 0 },
])('repeats a task that fails with $failure, and logs $logged errors', async ({ err, logged }) => {
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  let runs = 0
  const run = async () => {
    runs++
    throw err
  }
  const loop = new Loop({ name: 'task', intervalMs: 1_000, clock, logger, run })
  await loop.start()
  await clock.advance(2_500)
  await loop.stop()
  expect(runs).toBe(3)
  expect(logger.lines.filter(({ level }) => level === 'error')).toHaveLength(logged)
})

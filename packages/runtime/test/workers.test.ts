import { ClusterError } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit-base'
import { expect, it } from 'vitest'
import { pause, Stopwatch, Workers } from '../src/index.ts'

const setUp = () => {
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  return { clock, logger, workers: new Workers({ clock, logger }) }
}

it('a group ignores triggers until it starts, and stops without the other workers', async () => {
  const { clock, workers } = setUp()
  const runs: string[] = []
  const add = (to: Workers, name: string) => to.add({ name, intervalMs: 1_000, run: async () => void runs.push(name) })
  const group = workers.group()
  for (const loop of [add(workers, 'early'), add(group, 'first'), add(group, 'second')]) loop.trigger()
  expect(runs.splice(0)).toEqual(['early'])
  await group.start()
  expect(runs.splice(0)).toEqual(['first', 'second'])
  await group.stop()
  await clock.advance(1_000)
  expect(runs).toEqual(['early'])
})

it('stopping aborts the runs in progress, also those of groups, and reports no failure', async () => {
  const { clock, logger, workers } = setUp()
  const group = workers.group()
  group.add({ name: 'slow', intervalMs: 1_000, run: (signal) => pause(clock, 60_000, signal) })
  await group.start()
  await workers.stop()
  expect([workers.failures, logger.lines]).toEqual([[], []])
})

it('counts the failures since the last success, but not the waits for a leader, and logs the first', async () => {
  const { clock, logger, workers } = setUp()
  const errors = [new Error('one'), new ClusterError('STARTING', {}), new Error('two')]
  const group = workers.group()
  const run = async () => {
    if (errors.length > 0) throw errors.shift()
  }
  group.add({ name: 'task', intervalMs: 60_000, retryMs: () => 1_000, run })
  const since = clock.now()
  await group.start()
  await clock.advance(0)
  await clock.advance(2_000)
  expect(workers.failures).toEqual([{ name: 'task', runs: 2, since, lastError: 'two' }])
  await clock.advance(1_000)
  expect(workers.failures).toEqual([])
  expect(logger.lines.map(({ level }) => level)).toEqual(['error', 'warn'])
})

it('a stopwatch counts waits, but not a pause of the process', async () => {
  const { clock } = setUp()
  using work = new Stopwatch(clock)
  await clock.advance(10_000)
  clock.skip(3_600_000)
  expect(work.read()).toBe(11_000)
  await clock.advance(5_000)
  expect(work.read()).toBe(16_000)
})

it('a worker that triggers itself at once runs again afterwards, not concurrently', async () => {
  const { clock, workers } = setUp()
  const starts: number[] = []
  const loop = workers.add({
    name: 'eager',
    intervalMs: 60_000,
    async run() {
      if (starts.push(clock.monotonic()) === 1) loop.trigger()
      await pause(clock, 1_000)
    },
  })
  loop.trigger()
  await clock.advance(5_000)
  expect(starts.map((at) => at - (starts[0] ?? 0))).toEqual([0, 1_000])
})

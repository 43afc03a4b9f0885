import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '@cluster/interface'
import { type JsonFiles, Workers } from '@cluster/runtime'
import { jsonFilesIn } from '@cluster/runtime/files'
import { MemoryFiles, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { SteadyClock } from '../../src/claims/expiry/steady-clock.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 1_440 * MINUTE

/** A machine whose wall clock can be set, and whose peer can be restarted. */
function machine(files: JsonFiles = new MemoryFiles()) {
  const real = new VirtualClock()
  const wall = { aheadMs: 0 }
  const logger = new MemoryLogger()
  const start = async () => {
    const bootedAt = real.monotonic()
    const clock: Clock = {
      now: () => real.now() + wall.aheadMs,
      monotonic: () => real.monotonic() - bootedAt,
      schedule: (ms, run) => real.schedule(ms, run),
    }
    const steady = new SteadyClock(clock, logger, files)
    await steady.load()
    const workers = new Workers({ clock, logger }).group()
    steady.saveWith(workers)
    await workers.start()
    await real.advance(0)
    const stop = () => workers.stop().then(() => steady.stop())
    return { now: () => steady.now(), access: () => steady.access.now(), stop }
  }
  return { real, wall, start, log: () => logger.lines.map(({ text }) => text).join('\n') }
}

it('a forward jump stays untrusted across restarts, and is forgotten when the clock is corrected', async () => {
  const { real, wall, start } = machine()
  let steady = await start()
  wall.aheadMs = 400 * DAY
  for (let restarts = 0; restarts < 2; restarts++) {
    await real.advance(10 * MINUTE)
    await steady.stop()
    steady = await start()
    expect(steady.now()).toBe(real.now())
  }
  wall.aheadMs = 0
  await real.advance(120 * MINUTE)
  expect(steady.now()).toBe(real.now())
})

it('a peer that was down for days logs the wait, and catches up after an hour of total uptime', async () => {
  const { real, start, log } = machine()
  await (await start()).stop()
  await real.advance(3 * DAY)
  const first = await start()
  expect(log()).toContain('expired since 2026-01-01T00:00:00.000Z are kept until it has run for 60 more minutes')
  await real.advance(40 * MINUTE)
  await first.stop()
  const second = await start()
  expect(log()).toContain('20 more minutes')
  expect(real.now() - second.now()).toBe(3 * DAY)
  await real.advance(20 * MINUTE)
  expect(second.now()).toBe(real.now())
})

it('a further jump starts its own one-hour wait', async () => {
  const { real, wall, start } = machine()
  const steady = await start()
  wall.aheadMs = DAY
  await real.advance(59 * MINUTE)
  wall.aheadMs = 400 * DAY
  await real.advance(10 * MINUTE)
  expect(steady.now() - real.now()).toBe(DAY)
})

it('persists the time in a file, tolerates a corrupt file, and trusts a short downtime', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'clock-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const { real, wall, start, log } = machine(jsonFilesIn(folder))
  const timeAfterStart = async () => {
    const steady = await start()
    await steady.stop()
    return steady.now()
  }
  await timeAfterStart()
  await real.advance(5 * MINUTE)
  expect([await timeAfterStart(), log()]).toEqual([real.now(), ''])
  wall.aheadMs = DAY
  expect(await timeAfterStart()).toBe(real.now())
  await writeFile(join(folder, 'clock.json'), '{')
  expect(await timeAfterStart()).toBe(real.now() + DAY)
  expect(log()).toContain('cannot read the last trusted time')
})

describe('the access time', () => {
  it('is right at once after a downtime, and is not turned back into the time since', async () => {
    const { real, wall, start } = machine()
    await (await start()).stop()
    await real.advance(2 * DAY)
    const steady = await start()
    expect([steady.access(), steady.now()]).toEqual([real.now(), real.now() - 2 * DAY])
    await real.advance(3 * HOUR)
    wall.aheadMs = -2 * HOUR
    expect(steady.access()).toBe(real.now())
  })

  it.each([2 * MINUTE, 2 * DAY, 400 * DAY])('keeps running if the clock is set back by %i ms', async (ms) => {
    const { real, wall, start, log } = machine()
    await (await start()).stop()
    wall.aheadMs = -ms
    for (let restarts = 0; restarts < 2; restarts++) {
      const steady = await start()
      await real.advance(2 * HOUR)
      expect(steady.access()).toBe(real.now())
      await steady.stop()
    }
    expect(log()).toContain('the system clock was set back')
  })

  it('waits for a clock that is adjusted by seconds', async () => {
    const { real, wall, start } = machine()
    const steady = await start()
    wall.aheadMs = -30_000
    expect(steady.access()).toBe(real.now())
    await real.advance(MINUTE)
    expect(steady.access()).toBe(real.now() - 30_000)
  })

  it.each([false, true])('follows the correction of a clock that was ahead for days (offline: %s)', async (isOff) => {
    const { real, wall, start } = machine()
    let steady = await start()
    wall.aheadMs = 400 * DAY
    for (let nights = 0; nights < 20; nights++) {
      await real.advance(HOUR)
      await steady.stop()
      await real.advance(23 * HOUR)
      steady = await start()
    }
    expect(steady.access()).toBe(real.now() + 400 * DAY)
    if (isOff) await steady.stop()
    wall.aheadMs = 0
    if (isOff) steady = await start()
    expect(steady.access()).toBe(real.now())
    await real.advance(HOUR)
    wall.aheadMs = -30 * MINUTE
    expect(steady.access()).toBe(real.now())
  })

  it('accepts after a day of total uptime that the clock was ahead from the first start', async () => {
    const { real, wall, start } = machine()
    wall.aheadMs = 400 * DAY
    const first = await start()
    wall.aheadMs = 0
    await real.advance(23 * HOUR)
    await first.stop()
    const second = await start()
    expect(second.access()).toBe(real.now() + 400 * DAY)
    await real.advance(HOUR + MINUTE)
    expect(second.access()).toBe(real.now())
  })
})

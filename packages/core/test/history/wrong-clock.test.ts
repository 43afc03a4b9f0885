import { type Clock, pinOf } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { encodePinRecord } from '@cluster/pinset'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { formatOperation } from '../../../peer-kit/src/operation.ts'
import { defaultHistorySettings } from '../../../peer-kit/src/settings/history.ts'
import { History } from '../../../replica/src/history/history.ts'
import { memoryHistoryStores } from '../../../replica/src/history/stores.ts'
import { cidOf } from '../../../replica/test/support/cids.ts'
import { SteadyClock } from '../../src/claims/expiry/steady-clock.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const YEAR = 365 * DAY
const [a, b] = [cidOf('a'), cidOf('b')]

/** The history of a peer whose system clock is off by `offMs`. */
async function peer(gracePeriodMs = DAY) {
  const real = new VirtualClock()
  const [stores, logger] = [memoryHistoryStores(), new MemoryLogger()]
  let [offMs, index] = [0, 0]
  const clock: Clock = {
    now: () => real.now() + offMs,
    monotonic: () => real.monotonic(),
    schedule: (ms, run) => real.schedule(ms, run),
  }
  const open = (ms: number) =>
    History.open({ stores, settings: { ...defaultHistorySettings, gracePeriodMs: ms }, clock, logger })
  let history = await open(gracePeriodMs)
  onTestFinished(() => history.close())
  return {
    clock,
    logger,
    pass: (ms: number) => real.advance(ms),
    async setClock(ms: number, { restarts = false, graceMs = gracePeriodMs } = {}) {
      if (restarts) await history.close()
      offMs = ms
      if (restarts) history = await open(graceMs)
      await history.grace.followClock({})
    },
    remove(cid: string) {
      const id = `${++index}`.padStart(12, '0')
      const operation = formatOperation({ id, command: 'bulk', user: '', time: clock.now(), hasGrace: true })
      const write = { index, term: 1, cid, key: cidToBytes(cid), value: undefined, pin: undefined, operation }
      history.record(write, encodePinRecord(pinOf(cid)))
    },
    hoursLeft: (cid: string) => ((history.gracePeriods.get(cid)?.until ?? 0) - clock.now()) / HOUR,
    async entriesAfterPruning() {
      await history.prune(clock.now(), async () => false, {})
      return (await Array.fromAsync(history.entries())).flat().length
    },
  }
}

describe.each([false, true])('a grace period (with restarts: %s)', (restarts) => {
  it('that began with the clock a year ahead lasts one period from the correction', async () => {
    const { setClock, remove, pass, hoursLeft } = await peer()
    remove(a)
    await setClock(YEAR, { restarts })
    remove(b)
    await pass(HOUR)
    await setClock(0, { restarts })
    expect([a, b].map(hoursLeft)).toEqual([23, 24])
    await pass(5 * HOUR)
    await setClock(0, { restarts })
    expect([a, b].map(hoursLeft)).toEqual([18, 19])
  })

  it('loses nothing to a clock that was a year behind', async () => {
    const { setClock, remove, pass, hoursLeft } = await peer()
    remove(a)
    await setClock(-YEAR, { restarts })
    remove(b)
    await pass(HOUR)
    await setClock(0, { restarts })
    expect([a, b].map(hoursLeft)).toEqual([23, 23])
  })
})

it('a shorter removal_grace_period is not taken for a wrong clock', async () => {
  const { setClock, remove, hoursLeft } = await peer(30 * DAY)
  remove(a)
  await setClock(0, { restarts: true, graceMs: HOUR })
  expect(hoursLeft(a)).toBe(30 * 24)
})

it('the clock that ends grace periods believes a lasting jump only once they are over', async () => {
  const { clock, logger, setClock, pass } = await peer()
  const graceClock = new SteadyClock(clock, logger).forPeriodsOf(DAY)
  const start = graceClock.now()
  await setClock(YEAR)
  graceClock.now()
  await pass(23 * HOUR)
  expect(graceClock.now()).toBe(start + 23 * HOUR)
  await pass(HOUR)
  expect(graceClock.now()).toBe(clock.now())
})

it('an entry from the future leaves the history with the next one, and no sooner', async () => {
  const { setClock, remove, pass, entriesAfterPruning } = await peer()
  await setClock(YEAR)
  remove(a)
  await setClock(0)
  remove(b)
  await pass(defaultHistorySettings.retentionMs - 1)
  expect(await entriesAfterPruning()).toBe(2)
  await pass(1)
  expect(await entriesAfterPruning()).toBe(0)
})

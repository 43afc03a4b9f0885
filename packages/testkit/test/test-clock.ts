import type { Clock, Random } from '@cluster/interface'
import { SeededRandom, VirtualClock } from '@cluster/testkit-base'
import { onTestFinished } from 'vitest'

const STEP_MS = 20
const LIMIT_MS = 20_000

let running: { readonly clock: VirtualClock; peers: number } | undefined

/** The peers of one test share a clock. */
function currentTest() {
  if (running === undefined) {
    running = { clock: new VirtualClock(), peers: 0 }
    onTestFinished(() => {
      running = undefined
    })
  }
  return running
}

/** The clock of the current test. Its time passes only in the functions of this module. */
export const testClock = (): Clock => currentTest().clock

/** Each peer of the current test gets its own seed. */
export const randomOfNextPeer = (): Random => new SeededRandom(++currentTest().peers)

/** The time of the current test's peers, in Unix milliseconds. */
export const now = (): number => currentTest().clock.now()

export const pass = (ms: number): Promise<void> => currentTest().clock.advance(ms)

/** The clock of the current test, with a system time that is wrong by `off.ms`. */
export function clockOffBy(off: { readonly ms: number }): Clock {
  const { clock } = currentTest()
  return { now: () => clock.now() + off.ms, monotonic: () => clock.monotonic(), schedule: clock.schedule.bind(clock) }
}

/** Advances the clock until the work has finished, and returns its result. */
export async function run<T>(work: Promise<T>): Promise<T> {
  let isOver = false
  const end = () => {
    isOver = true
  }
  work.then(end, end)
  await until(() => isOver)
  return work
}

/** Advances the clock until `check` neither throws nor returns false. */
export async function until(check: () => unknown): Promise<void> {
  const { clock } = currentTest()
  for (let ms = 0; ; ms += STEP_MS) {
    try {
      if ((await check()) !== false) return
      throw new Error(`the condition is still false after ${ms} ms`)
    } catch (err) {
      if (ms >= LIMIT_MS) throw err
    }
    await clock.advance(STEP_MS)
  }
}

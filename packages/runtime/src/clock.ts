import type { Clock, Timer } from '@cluster/interface'

/** Node fires a timer immediately if its delay is larger than this. */
const TIMER_MAX_MS = 2 ** 31 - 1

/** The clock of this machine. Its timers support delays of several years. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  schedule(delayMs, run, options): Timer {
    let timer: NodeJS.Timeout
    const wait = (leftMs: number) => {
      const nextMs = Math.min(leftMs, TIMER_MAX_MS)
      timer = setTimeout(() => (leftMs > nextMs ? wait(leftMs - nextMs) : run()), nextMs)
      if (!options?.ref) timer.unref()
    }
    wait(Math.max(0, delayMs))
    return { cancel: () => clearTimeout(timer) }
  },
}

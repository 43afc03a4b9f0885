import type { Clock } from '@cluster/interface'
import { systemClock } from './clock.ts'

const LONG_MS = 2 ** 30

/**
 * Keeps the process alive until the promise settles. Use it for work that depends on periodic timers, such as raft's
 * ticks, which do not keep it alive themselves. Pass their clock: work that waits for a virtual one may never settle.
 */
export async function keepRunning<T>(promise: Promise<T>, clock: Clock = systemClock): Promise<T> {
  const renew = () => {
    timer = clock.schedule(LONG_MS, renew, { ref: true })
  }
  let timer = clock.schedule(LONG_MS, renew, { ref: true })
  try {
    return await promise
  } finally {
    timer.cancel()
  }
}

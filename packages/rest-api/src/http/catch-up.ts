import type { Clock } from '@cluster/interface'

/** Reads must go on without a leader, and anybody can present an unknown token, so the wait is short. */
const TIMEOUT_MS = 2_000

/**
 * Lets concurrent requests share calls of `catchUp`, so that at most one runs at a time. Each request waits for a call
 * that starts after the request has arrived. While a call is overdue, as during an election, no request waits. The
 * result never rejects: after a failure, the local state decides.
 */
export function sharedCatchUp(clock: Clock, catchUp: () => Promise<void>): () => Promise<void> {
  let latest = Promise.resolve()
  let isWaiting = false
  let isRunning = false
  const run = () =>
    new Promise<void>((resolve) => {
      isWaiting = false
      if (isRunning) return resolve()
      isRunning = true
      const timer = clock.schedule(TIMEOUT_MS, resolve)
      const end = () => {
        isRunning = false
        timer.cancel()
        resolve()
      }
      catchUp().then(end, end)
    })
  return () => {
    if (!isWaiting) latest = latest.then(run)
    isWaiting = true
    return latest
  }
}

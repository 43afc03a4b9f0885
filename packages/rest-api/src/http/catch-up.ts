import type { Clock } from '@cluster/interface'

/** Anybody can present an unknown token, so the wait is short. */
const TIMEOUT_MS = 2_000

/**
 * Lets concurrent requests share calls of `catchUp`, so that at most one runs at a time. Each request waits for a call
 * that starts after the request has arrived. The result never rejects: after a failure, the local state decides.
 */
export function sharedCatchUp(clock: Clock, catchUp: (signal: AbortSignal) => Promise<void>): () => Promise<void> {
  let latest = Promise.resolve()
  let isWaiting = false
  const run = () =>
    new Promise<void>((resolve) => {
      isWaiting = false
      const limit = new AbortController()
      const end = () => {
        timer.cancel()
        limit.abort()
        resolve()
      }
      const timer = clock.schedule(TIMEOUT_MS, end)
      catchUp(limit.signal).then(end, end)
    })
  return () => {
    if (!isWaiting) latest = latest.then(run)
    isWaiting = true
    return latest
  }
}

const LONG_MS = 2 ** 30

/**
 * Keeps the process running until the promise settles. This is needed because the timers of `systemClock` do not keep
 * the event loop alive.
 */
export async function keepRunning<T>(promise: Promise<T>): Promise<T> {
  const timer = setInterval(() => {}, LONG_MS)
  try {
    return await promise
  } finally {
    clearInterval(timer)
  }
}

const LONG_MS = 2 ** 30

/**
 * Keeps the process alive until the promise settles. Use it for work that depends on periodic timers, such as raft's
 * ticks, which do not keep it alive themselves.
 */
export async function keepRunning<T>(promise: Promise<T>): Promise<T> {
  const timer = setInterval(() => {}, LONG_MS)
  try {
    return await promise
  } finally {
    clearInterval(timer)
  }
}

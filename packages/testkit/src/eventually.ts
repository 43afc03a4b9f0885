export interface EventuallyOptions {
  /** Milliseconds until it fails. */
  timeoutMs?: number
  intervalMs?: number
}

/**
 * Waits until `check` neither throws nor gives `false`, and gives its value. If the time is over, throws the last
 * error, so that the test shows what was missing.
 */
export async function eventually<T>(check: () => T | Promise<T>, options: EventuallyOptions = {}): Promise<T> {
  const { timeoutMs = 5_000, intervalMs = 20 } = options
  const end = performance.now() + timeoutMs
  for (;;) {
    let failure: unknown
    try {
      const value = await check()
      if (value !== false) return value
      failure = new Error('the condition is still false')
    } catch (err) {
      failure = err
    }
    if (performance.now() >= end) throw new Error(`not within ${timeoutMs} ms: ${failure}`, { cause: failure })
    await new Promise((resolve) => setTimeout(resolve, intervalMs))
  }
}

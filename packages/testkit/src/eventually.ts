export interface EventuallyOptions {
  timeoutMs?: number
  intervalMs?: number
}

/**
 * Polls `check` for as long as it throws or returns `false`, and then returns its result. On timeout, throws the last
 * error, so that the test shows which condition was not met.
 */
export async function eventually<T>(check: () => T | Promise<T>, options: EventuallyOptions = {}): Promise<T> {
  const { timeoutMs = 20_000, intervalMs = 20 } = options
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
    if (performance.now() >= end) throw new Error(`timed out after ${timeoutMs} ms: ${failure}`, { cause: failure })
    await new Promise((resolve) => setTimeout(resolve, intervalMs))
  }
}

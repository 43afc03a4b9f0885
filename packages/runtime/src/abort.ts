import type { Clock } from '@cluster/interface'

/** Wraps a thrown value in an `Error` unless it is one already: streams require an `Error` as the abort reason. */
export const asError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)))

/**
 * Waits for `work`. If the signal aborts first, throws the signal's reason. `work` then keeps running, since other
 * callers may await it.
 */
export async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work
  const aborted = Promise.withResolvers<never>()
  const onAbort = () => aborted.reject(signal.reason)
  if (signal.aborted) onAbort()
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    return await Promise.race([work, aborted.promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

/** Yields the values of `source` until the signal fires, even if `source` hangs. */
export async function* untilAborted<T>(source: AsyncIterable<T>, signal: AbortSignal): AsyncGenerator<T> {
  const iterator = source[Symbol.asyncIterator]()
  let ended = false
  let fail = (_: unknown) => {}
  const onAbort = () => fail(signal.reason)
  // Use one listener for the whole iteration, since there may be many values.
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    for (;;) {
      signal.throwIfAborted()
      const next = await new Promise<IteratorResult<T>>((resolve, reject) => {
        fail = reject
        iterator.next().then(resolve, reject)
      })
      ended = next.done === true
      if (next.done) return
      yield next.value
    }
  } finally {
    signal.removeEventListener('abort', onAbort)
    // Close the source, but do not wait for it to close: a generator must first produce its pending value, which may
    // never happen. Ignore errors from closing, because the caller already has the abort reason or has left the loop.
    if (!ended) void Promise.resolve(iterator.return?.()).catch(() => {})
  }
}

/** Resolves after `ms`, and keeps the process alive until then. Rejects with the signal's reason if that fires first. */
export function pause(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    // Check the signal first, because a signal that has already aborted emits no further `abort` event.
    signal?.throwIfAborted()
    const onAbort = () => {
      timer.cancel()
      reject(signal?.reason)
    }
    const onElapsed = () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    }
    const timer = clock.schedule(ms, onElapsed, { ref: true })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/** Resolves in the next event-loop iteration, which lets other work run. */
export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

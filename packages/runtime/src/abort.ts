import type { Clock } from '@cluster/interface'

/** The error itself, or one with the text of what was thrown: streams want an `Error` as the reason of an abort. */
export const asError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)))

/** Waits for `work`. If the signal fires first, throws its reason; `work` goes on, since others may wait for it, too. */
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
  // There is only one listener for all values, since there may be many.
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
    // This is not awaited: a generator ends only after it has produced its current value, and it may hang there. What
    // fails at its end concerns nobody any more: the caller has the reason of the signal, or has left the loop.
    if (!ended) void Promise.resolve(iterator.return?.()).catch(() => {})
  }
}

/** Resolves after `ms`. Rejects with the reason of the signal if that fires first. */
export function pause(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    // If the signal has fired already, there will be no event.
    signal?.throwIfAborted()
    const onAbort = () => {
      timer.cancel()
      reject(signal?.reason)
    }
    const timer = clock.schedule(ms, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/** Resolves in the next turn of the event loop, so that other work gets its turn. */
export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

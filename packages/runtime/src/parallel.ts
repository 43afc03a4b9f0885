/**
 * Runs `work` for each item in a pool of `concurrency` workers. After an error, no further item is requested, and the
 * call rejects with the first error. It settles only when all workers have finished, so that none of them writes after
 * the caller has moved on. To cancel the pool, throw from `work`.
 */
export async function inParallel<T>(
  items: AsyncIterable<T> | Iterable<T>,
  concurrency: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  // The workers share one generator. An error in one worker's loop closes it, which ends the other loops too.
  const shared = Symbol.asyncIterator in items ? asyncGeneratorOf(items) : generatorOf(items)
  const errors: unknown[] = []
  const worker = async (): Promise<void> => {
    try {
      if (Symbol.asyncIterator in shared) for await (const item of shared) await work(item)
      // A synchronous source has its own loop, so that nothing can outdate an item before its work starts.
      else for (const item of shared) await work(item)
    } catch (err) {
      errors.push(err)
    }
  }
  const length = Array.isArray(items) ? Math.min(concurrency, items.length) : concurrency
  await Promise.all(Array.from({ length }, worker))
  if (errors.length > 0) throw errors[0]
}

/** Like `inParallel`, but returns the results, in the order of the items. */
export async function mapInParallel<T, R>(
  items: readonly T[],
  concurrency: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  await inParallel([...items.entries()], concurrency, async ([i, item]) => {
    results[i] = await work(item)
  })
  return results
}

function* generatorOf<T>(items: Iterable<T>): Iterable<T> {
  yield* items
}

async function* asyncGeneratorOf<T>(items: AsyncIterable<T>): AsyncIterable<T> {
  yield* items
}

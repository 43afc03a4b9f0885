import type { CidText } from '@cluster/interface'
import { affectsAllPins, RestError } from '@cluster/rest-api/client'
import type { Progress } from './progress.ts'

/** Maximum number of pins that are imported at a time. Those that are ready to be written form one bulk request. */
const CONCURRENCY = 64

/** Processes items concurrently. Rejects with the first error, once all workers have finished. */
export async function inParallel<T>(
  items: AsyncIterable<T> | Iterable<T>,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  // All workers take their items from one generator. An error in one worker closes the generator, which stops the other
  // workers too.
  const shared = (async function* () {
    yield* items
  })()
  const worker = async () => {
    for await (const item of shared) await work(item)
  }
  const results = await Promise.allSettled(Array.from({ length: CONCURRENCY }, worker))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

/**
 * Runs the request for one pin. If the API rejects only this pin, records the failure and returns false. Rethrows
 * errors that would affect every pin.
 */
export async function guarded(
  progress: Progress,
  at: string,
  cid: CidText,
  work: () => Promise<boolean>,
): Promise<boolean> {
  try {
    return await work()
  } catch (err) {
    if (!(err instanceof RestError) || affectsAllPins(err)) throw err
    return progress.fail(at, cid, err.message)
  }
}

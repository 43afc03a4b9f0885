import type { CidText } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Progress } from './progress.ts'

/**
 * Maximum number of concurrent pin requests. Concurrency speeds up an import, because the leader commits concurrent
 * requests in a single write.
 */
const CONCURRENCY = 64

/**
 * The codes of API errors that are not specific to one pin. After such an error, every later pin request would fail
 * too.
 */
const FATAL_CODES: ReadonlySet<string | undefined> = new Set([
  ...['UNAUTHORIZED', 'FOLLOWER_MODE', 'STARTING', 'STOPPED', 'NO_LEADER', 'CATCHING_UP'],
])
/** Whether an error would also fail all later pins: a fatal code, no response (status 0), or an unknown route (404). */
const isFatal = ({ status, code }: RestError): boolean => status === 0 || status === 404 || FATAL_CODES.has(code)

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
    if (!(err instanceof RestError) || isFatal(err)) throw err
    return progress.fail(at, cid, err.message)
  }
}

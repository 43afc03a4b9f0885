import type { CidText } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Progress } from './progress.ts'

/** How many pins are sent at the same time. The leader commits pins that wait together in one write. */
const PARALLEL = 64

/** With these errors the next pins would fail, too. */
const HOPELESS: ReadonlySet<string | undefined> = new Set([
  ...['UNAUTHORIZED', 'FOLLOWER_MODE', 'STARTING', 'STOPPED', 'NO_LEADER', 'CATCHING_UP'],
])
/** Also true if there is no answer (0), or if the server does not know the request (404). */
const isHopeless = ({ status, code }: RestError): boolean => status === 0 || status === 404 || HOPELESS.has(code)

/** Works on several items at the same time. Rejects with the first error, when all work has ended. */
export async function inParallel<T>(
  items: AsyncIterable<T> | Iterable<T>,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  // The workers share one generator, so that an error in one of them ends it for all.
  const shared = (async function* () {
    yield* items
  })()
  const worker = async () => {
    for await (const item of shared) await work(item)
  }
  const ends = await Promise.allSettled(Array.from({ length: PARALLEL }, worker))
  for (const end of ends) if (end.status === 'rejected') throw end.reason
}

/** Returns false if the API refuses this one pin. Rejects if it would refuse all. */
export async function guarded(
  progress: Progress,
  at: string,
  cid: CidText,
  work: () => Promise<boolean>,
): Promise<boolean> {
  try {
    return await work()
  } catch (err) {
    if (!(err instanceof RestError) || isHopeless(err)) throw err
    return progress.fail(at, cid, err.message)
  }
}

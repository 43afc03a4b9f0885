import type { BulkLine, RestoredPin } from '@cluster/interface'

/** How many characters of results are kept in memory. That is about 10,000 results without names. */
const HELD_MAX = 1024 * 1024

/**
 * Applies a bulk change, but yields no result before its input has ended, because nginx stops forwarding a request
 * once the response has started. Above the limit, no more results are taken. The cluster then reads the rest of the
 * input to disk, as it does for any client that sends everything before it reads.
 */
export async function* withHeldResults(
  lines: AsyncIterable<BulkLine>,
  apply: (lines: AsyncIterable<BulkLine>) => AsyncIterable<readonly RestoredPin[]>,
): AsyncGenerator<readonly RestoredPin[]> {
  const ended = Promise.withResolvers<void>()
  let hasEnded = false
  async function* input(): AsyncGenerator<BulkLine> {
    try {
      yield* lines
    } finally {
      hasEnded = true
      ended.resolve()
    }
  }
  const held: (readonly RestoredPin[])[] = []
  let size = 0
  try {
    for await (const results of apply(input())) {
      held.push(results)
      if (!hasEnded) size += JSON.stringify(results).length
      if (size > HELD_MAX) await ended.promise
      if (hasEnded) yield* held.splice(0)
    }
  } finally {
    // These changes are committed, even if a later one has failed.
    yield* held
  }
}

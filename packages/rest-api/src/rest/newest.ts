import { ClusterError, type Pin, type UnixNanos } from '@cluster/interface'
import type { Selection } from './selection.ts'
import { PAGE_MAX, selectablePin } from './status-pages.ts'

/** Pins written by old peers may have no timestamp. They sort as the oldest. */
const timeOf = ({ timestamp = 0n }: Pin): UnixNanos => timestamp

/** Newest first, with ties broken by CID. */
const byAge = (a: Pin, b: Pin): number =>
  timeOf(a) === timeOf(b) ? (a.cid < b.cid ? -1 : 1) : timeOf(a) > timeOf(b) ? -1 : 1

/**
 * Yields one page of the newest matching pins. The page starts after the pin whose CID is `cursor` and whose timestamp
 * is `before`. Each call scans the whole pinset.
 */
export async function* newestFirst(
  chunks: AsyncIterable<readonly Pin[]>,
  { limit, cursor, before, matches }: Selection,
): AsyncIterable<readonly Pin[]> {
  if (limit > PAGE_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `parameter limit invalid: with newest=true, a limit is required and must be at most ${PAGE_MAX}`,
    })
  const isAfterCursor = (pin: Pin): boolean => cursor === undefined || timeOf(pin) !== before || pin.cid > cursor
  let kept: Pin[] = []
  for await (const chunk of chunks) {
    kept.push(...chunk.filter((pin) => matches({ ...selectablePin(pin), created: timeOf(pin) }) && isAfterCursor(pin)))
    // Sort and trim the list only when it has grown to two pages. This keeps sorting cheap and memory use bounded.
    if (kept.length >= 2 * limit) kept = kept.sort(byAge).slice(0, limit)
  }
  yield kept.sort(byAge).slice(0, limit)
}

import { ClusterError, type Pin, type UnixNanos } from '@cluster/interface'
import type { Selection } from './selection.ts'
import { PAGE_MAX, selectablePin } from './status-pages.ts'

/** A pin of an old peer may have no time. It counts as the oldest. */
const timeOf = ({ timestamp = 0n }: Pin): UnixNanos => timestamp

/** The newest first. Pins of the same second are sorted by CID. */
const byAge = (a: Pin, b: Pin): number =>
  timeOf(a) === timeOf(b) ? (a.cid < b.cid ? -1 : 1) : timeOf(a) > timeOf(b) ? -1 : 1

/**
 * Gives the newest pins that match. The next page is behind `cursor` and `before`, which are CID and time of the last one. All
 * pins have to be read for each page.
 */
export async function* newestFirst(
  chunks: AsyncIterable<readonly Pin[]>,
  { limit, cursor, before, matches }: Selection,
): AsyncIterable<readonly Pin[]> {
  if (limit > PAGE_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `parameter limit invalid: the newest pins come in pages of up to ${PAGE_MAX}`,
    })
  const isBehind = (pin: Pin): boolean => cursor === undefined || timeOf(pin) !== before || pin.cid > cursor
  let kept: Pin[] = []
  for await (const chunk of chunks) {
    kept.push(...chunk.filter((pin) => matches({ ...selectablePin(pin), created: timeOf(pin) }) && isBehind(pin)))
    // Sorting only now and then is fast, and at most two pages are in memory.
    if (kept.length >= 2 * limit) kept = kept.sort(byAge).slice(0, limit)
  }
  yield kept.sort(byAge).slice(0, limit)
}

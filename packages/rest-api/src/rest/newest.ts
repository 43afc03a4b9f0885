import { ClusterError, type Pin, type PinCriteria, pinOrders, type UnixNanos } from '@cluster/interface'
import type { Selection } from './selection.ts'
import { PAGE_MAX, selectablePin } from './status-pages.ts'

/** Pins written by old peers may have no timestamp. They sort as the oldest. */
const timeOf = ({ timestamp = 0n }: Pin): UnixNanos => timestamp

/**
 * Yields one page of the newest matching pins. The page starts after the pin whose CID is `cursor` and whose timestamp
 * is `before`.
 */
export async function* newestFirst(
  list: (criteria: PinCriteria) => AsyncIterable<readonly Pin[]>,
  { limit, cursor, before, criteria, matches }: Selection,
): AsyncIterable<readonly Pin[]> {
  if (limit > PAGE_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `parameter limit invalid: with newest=true, a limit is required and must be at most ${PAGE_MAX}`,
    })
  const isAfterCursor = (pin: Pin): boolean => cursor === undefined || timeOf(pin) !== before || pin.cid > cursor
  let kept: Pin[] = []
  let oldest: Pin | undefined
  for await (const chunk of list({ ...criteria, oldestWanted: () => oldest && timeOf(oldest) })) {
    kept.push(...chunk.filter((pin) => matches({ ...selectablePin(pin), created: timeOf(pin) }) && isAfterCursor(pin)))
    // Sort and trim the list when it first fills a page, and then at two pages. This bounds sorting and memory use.
    if (kept.length < (oldest === undefined ? limit : 2 * limit)) continue
    kept = kept.sort(pinOrders.newest).slice(0, limit)
    oldest = kept.at(-1)
  }
  yield kept.sort(pinOrders.newest).slice(0, limit)
}

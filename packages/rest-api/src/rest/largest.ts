import { ClusterError, type SizedPin } from '@cluster/interface'
import { NEWEST, UNKNOWN_SIZES_HEADER } from '@cluster/interface/api'
import type { RestRequest } from '../http/rest-request.ts'
import { type Selection, skipOf } from './selection.ts'
import { PAGE_MAX, selectablePin } from './status-pages.ts'

/** Largest first and unknown sizes last, with ties broken by CID. */
const bySize = (a: SizedPin, b: SizedPin): number => (b.size ?? -1) - (a.size ?? -1) || (a.cid < b.cid ? -1 : 1)

/** Scans all pins, and yields one page of the largest that match. Throws BAD_REQUEST. */
export async function* largestFirst(
  list: () => AsyncIterable<readonly SizedPin[]>,
  { limit, cursor, matches }: Selection,
  request: Pick<RestRequest, 'query' | 'setHeader'>,
): AsyncIterable<readonly SizedPin[]> {
  if (cursor !== undefined || request.query.get(NEWEST.name) === 'true')
    throw new ClusterError('BAD_REQUEST', { why: 'parameter largest cannot be combined with cursor or newest' })
  const skip = skipOf(request.query)
  const end = skip + limit
  if (end > PAGE_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `parameter limit invalid: with largest=true, a limit is required, and with skip must be at most ${PAGE_MAX}`,
    })
  let kept: SizedPin[] = []
  let unknown = 0
  for await (const chunk of list()) {
    for (const pin of chunk) {
      if (!matches(selectablePin(pin))) continue
      if (pin.size === undefined) unknown++
      kept.push(pin)
    }
    // Trimming only at twice the wanted length bounds both sorting and memory use.
    if (kept.length >= 2 * end) kept = kept.sort(bySize).slice(0, end)
  }
  request.setHeader(UNKNOWN_SIZES_HEADER, String(unknown))
  yield kept.sort(bySize).slice(skip, end)
}

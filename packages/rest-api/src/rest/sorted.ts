import { badRequest, ClusterError, PIN_SORTS, type PinSort, pinOrders, type SizedPin } from '@cluster/interface'
import { LARGEST, NEWEST, SORT, UNKNOWN_SIZES_HEADER } from '@cluster/interface/api'
import type { Query } from '../http/query.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { type Selection, skipOf } from './selection.ts'
import { PAGE_MAX, selectablePin } from './status-pages.ts'

type Sort = PinSort | 'largest'

/** The order that a request asks for, of those that have no index. Throws BAD_REQUEST. */
export function sortOf(query: Query): Sort | undefined {
  const text = query.get(SORT.name)
  const isLargest = query.get(LARGEST.name) === 'true'
  if (!text) return isLargest ? 'largest' : undefined
  if (isLargest) throw badRequest('parameter sort cannot be combined with largest')
  const sort = PIN_SORTS.find((each) => each === text)
  if (sort !== undefined) return sort
  throw badRequest(`parameter sort invalid: ${JSON.stringify(text)} is not one of ${PIN_SORTS.join(', ')}`)
}

/** Scans all pins, and yields one page of those that match. Throws BAD_REQUEST. */
export async function* sortedPage(
  sort: Sort,
  list: () => AsyncIterable<readonly SizedPin[]>,
  { limit, cursor, matches }: Selection,
  request: Pick<RestRequest, 'query' | 'setHeader'>,
): AsyncIterable<readonly SizedPin[]> {
  const [parameter, value] = sort === 'largest' ? [LARGEST.name, 'true'] : [SORT.name, sort]
  if (cursor !== undefined || request.query.get(NEWEST.name) === 'true')
    throw new ClusterError('BAD_REQUEST', { why: `parameter ${parameter} cannot be combined with cursor or newest` })
  const skip = skipOf(request.query)
  const end = skip + limit
  if (end > PAGE_MAX)
    throw new ClusterError('BAD_REQUEST', {
      why: `parameter limit invalid: with ${parameter}=${value}, a limit is required, and with skip must be at most ${PAGE_MAX}`,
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
    if (kept.length >= 2 * end) kept = kept.sort(pinOrders[sort]).slice(0, end)
  }
  if (sort === 'largest' || sort === 'smallest') request.setHeader(UNKNOWN_SIZES_HEADER, String(unknown))
  yield kept.sort(pinOrders[sort]).slice(skip, end)
}

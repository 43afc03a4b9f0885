import type { SizedPin } from '@cluster/interface'
import { type PinSelection, type RestClient, RestError } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import { countOf } from './format/human.ts'
import { isRefusedOption } from './pin-search.ts'

/** The most pins that a peer sorts. */
export const LARGEST_MAX = 10_000

/** The error for Go peers. */
const unsupported = (): RestError =>
  new RestError(501, 'the contacted peer cannot sort by size: it is a Go peer. Select another peer with --host')

/** Lists the largest pins, and passes to `note` whatever makes that list incomplete. */
export async function* largestPins(
  client: Pick<RestClient, 'allocations'>,
  filter: number,
  selection: PinSelection,
  note: (text: string) => void,
): AsyncIterable<SizedPin> {
  const { limit = LARGEST_MAX, cursor } = selection
  if (limit > LARGEST_MAX || cursor !== undefined)
    throw new ClientError(
      '',
      `--sort size lists at most ${LARGEST_MAX} pins: it takes no larger --limit, and no --cursor`,
    )
  let unknown: number | undefined
  let listed = 0
  const onUnknownSizes = (count: number) => {
    unknown = count
  }
  try {
    for await (const pin of client.allocations(filter, { ...selection, limit, isLargestFirst: true, onUnknownSizes })) {
      // A peer that ignores the order sends no count.
      if (unknown === undefined) throw unsupported()
      listed++
      yield pin
    }
  } catch (err) {
    if (!isRefusedOption(err)) throw err
    // If the peer refuses the filters themselves, that is the error to report.
    for await (const _ of client.allocations(filter, { ...selection, hidesRecords: false })) break
    throw unsupported()
  }
  if (listed === limit && selection.limit === undefined) note(`Only the ${limit} largest pins are listed`)
  if (unknown) note(`${countOf(unknown, 'pin')} of unknown size sorted last. The peer looks up sizes in the background`)
}

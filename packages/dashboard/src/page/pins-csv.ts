import { type Cell, csvLine } from '@cluster/accounts/csv'
import { formatTime, pinOrders, pinViews, type SizedPin } from '@cluster/interface'
import type { PinOrder } from './pin-source.ts'
import type { Choice } from './selection.ts'

const timeOf = (time: bigint | undefined): Cell => (time === undefined ? undefined : formatTime(time))

const COLUMNS: Readonly<Record<string, (pin: SizedPin) => Cell>> = {
  cid: (pin) => pin.cid,
  name: (pin) => pin.name,
  size: (pin) => pin.size,
  created: (pin) => timeOf(pin.timestamp),
  expires: (pin) => timeOf(pin.expireAt),
  replication_min: (pin) => pin.replicationFactorMin,
  replication_max: (pin) => pin.replicationFactorMax,
  mode: (pin) => pin.mode,
  allocations: (pin) => pin.allocations.join(' '),
  metadata: (pin) => JSON.stringify(pinViews(pin).effective.metadata),
}
const LINES_PER_PART = 5_000

/** Puts pins that come by CID into the order of the list. A selection leaves only its pins, under the selected names. */
export async function* asListed(
  pins: AsyncIterable<SizedPin>,
  order: PinOrder,
  selected: readonly Pick<Choice, 'cid' | 'name'>[],
): AsyncIterable<SizedPin> {
  const byCid = Map.groupBy(selected, ({ cid }) => cid)
  const unsorted: SizedPin[] = []
  for await (const pin of pins) {
    const rows = selected.length === 0 ? [pin] : (byCid.get(pin.cid) ?? []).map(({ name }) => ({ ...pin, name }))
    if (order === 'cid') yield* rows
    else unsorted.push(...rows)
  }
  if (order !== 'cid') yield* unsorted.sort(pinOrders[order])
}

/** Writes pins as CSV. The file is built from blobs, which the browser can move out of memory. */
export async function csvOf(pins: AsyncIterable<SizedPin>): Promise<{ file: Blob; count: number }> {
  // Without the byte order mark, Excel does not read the file as UTF-8.
  const parts = [new Blob([`\ufeff${Object.keys(COLUMNS).join()}\r\n`])]
  const lines: string[] = []
  let count = 0
  for await (const pin of pins) {
    lines.push(csvLine(Object.values(COLUMNS).map((of) => of(pin))))
    if (++count % LINES_PER_PART === 0) parts.push(new Blob([lines.splice(0).join('')]))
  }
  return { file: new Blob([...parts, lines.join('')], { type: 'text/csv;charset=utf-8' }), count }
}

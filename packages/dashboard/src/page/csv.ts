import { escapeControls, formatTime, pinViews, type SizedPin } from '@cluster/interface'

type Cell = string | number | undefined

/**
 * Where a spreadsheet could see the start of a formula. One that splits at semicolons or tabs, as many locales do,
 * ignores our quotes, so a cell may also start after those and after a line break.
 */
const FORMULA = /(^|[;\t\n])(?=[ "]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g

const cellOf = (cell: Cell): string =>
  typeof cell === 'string'
    ? `"${escapeControls(cell).replace(FORMULA, "$1'").replaceAll('"', '""')}"`
    : String(cell ?? '')

/** A line of RFC 4180 CSV, in which no text can be taken for a formula. */
export const csvLine = (cells: readonly Cell[]): string => `${cells.map(cellOf).join()}\r\n`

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

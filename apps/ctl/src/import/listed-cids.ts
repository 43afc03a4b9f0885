import { Readable } from 'node:stream'
import { cidTypoHint, errorText, notUtf8, type Pin } from '@cluster/interface'
import { parse } from 'csv-parse'
import { cidArgument } from '../arguments.ts'
import { type Read, toPin } from './exported-pins.ts'

/** Maximum row length. Without it, an unmatched quote would turn the rest of the file into one cell. */
const ROW_MAX = 64 * 1024
const METADATA = 'metadata.'
const STRING_COLUMNS = ['cid', 'name', 'mode', 'expire_at']
const NUMBER_COLUMNS = ['replication_factor_min', 'replication_factor_max']
/** What `ipfs pin ls` prints after a CID. */
const KINDS = ['recursive', 'direct', 'indirect']

export const isCid = (cell: string): boolean => {
  try {
    return cidArgument(cell) !== ''
  } catch {
    return false
  }
}

/** Whether a row describes a pin. A row with a mistyped CID counts too, so that it is not mistaken for a header. */
const isPin = (row: readonly string[]): boolean => row.some((cell) => isCid(cell) || cidTypoHint(cell) !== undefined)

/** Detects the cell delimiter, which depends on the locale in spreadsheet exports, and is a space in `ipfs pin ls`. */
function delimiterOf(start: string): string {
  const lines = start.split(/\r?\n|\r/)
  const first = lines.find((line) => isPin(line.split(/[\s,;"]+/))) ?? ''
  return /[,;\t]/.exec(first.replaceAll(/"[^"]*"/g, ''))?.[0] ?? ' '
}

const headerOf = (cell: string): string => cell.toLowerCase().replaceAll(/[\s-]+/g, '_')

/**
 * Yields the pins in a table or in a list with one CID per line. `start` is the beginning of the input. Ignored columns
 * are reported to `warn`.
 */
export async function* listedCids(
  chunks: AsyncIterable<Uint8Array>,
  start: string,
  warn: (text: string) => void,
): AsyncGenerator<Read<Pin>> {
  const parser = parse({
    ...{ bom: true, comment: '#', comment_no_infix: true, delimiter: delimiterOf(start), info: true },
    ...{ max_record_size: ROW_MAX, record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true },
    ...{ relax_quotes: true, skip_empty_lines: true, skip_records_with_empty_values: true, trim: true },
  })
  let headers: readonly string[] = []
  let isTable: boolean | undefined
  for await (const { record, info } of Readable.from(chunks, { objectMode: false }).compose(parser)) {
    const row: readonly string[] = record
    if (isTable === undefined) {
      if (!isPin(row)) {
        // The file may have titles or notes before or after its header row. Take the row with a `cid` column as the
        // header. If there is no such row, take the last row before the first pin.
        if (!headers.includes('cid')) headers = row.map(headerOf)
        continue
      }
      isTable = headers.length > 0
      const ignored = headers.filter((header, i) => !isKnownColumn(header) && !isCid(row[i] ?? ''))
      if (ignored.length > 0) warn(`ignoring unknown columns: ${ignored.join(', ')}`)
    }
    if (row[1] !== 'indirect') yield pinOf(row, isTable ? headers : undefined, `line ${info.lines}`)
  }
}

const isKnownColumn = (header: string): boolean =>
  header === '' || STRING_COLUMNS.includes(header) || NUMBER_COLUMNS.includes(header) || header.startsWith(METADATA)

function pinOf(row: readonly string[], headers: readonly string[] | undefined, at: string): Read<Pin> {
  const named = headers?.indexOf('cid') ?? -1
  const cid = row[named < 0 ? Math.max(row.findIndex(isCid), 0) : named]
  try {
    if (row.some((cell) => cell.includes('\ufffd'))) throw notUtf8()
    const fields = headers === undefined ? plainFields(row) : fieldsByHeader(row, headers)
    return { at, value: toPin({ ...fields, cid }) }
  } catch (err) {
    return { at, cid, why: errorText(err) }
  }
}

/**
 * Reads a row of a list that has no header. Normally, the cell after the CID is the name of the pin. In the output of
 * `ipfs pin ls`, the CID is followed by the pin type and then the name.
 */
function plainFields(row: readonly string[]): Record<string, unknown> {
  const [kind = '', ...rest] = row.slice(row.findIndex(isCid) + 1)
  return KINDS.includes(kind) ? { mode: kind, name: rest.join(' ') } : { name: kind }
}

/** Reads a row of a table with a header. Its column names are the JSON keys used by `state export`. */
function fieldsByHeader(row: readonly string[], headers: readonly string[]): Record<string, unknown> {
  const cells = headers.flatMap((header, i): [string, string][] => (row[i] ? [[header, row[i]]] : []))
  const metadata = cells.filter(([header]) => header.startsWith(METADATA))
  const numberOf = (text: string) => (/^-?\d+$/.test(text) ? Number(text) : text)
  return {
    ...Object.fromEntries(cells.filter(([header]) => STRING_COLUMNS.includes(header))),
    ...Object.fromEntries(
      cells.filter(([key]) => NUMBER_COLUMNS.includes(key)).map(([key, text]) => [key, numberOf(text)]),
    ),
    metadata: Object.fromEntries(metadata.map(([header, text]) => [header.slice(METADATA.length), text])),
  }
}

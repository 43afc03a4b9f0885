import { Readable } from 'node:stream'
import { cidTypoHint, errorText, notUtf8, type Pin } from '@cluster/interface'
import { parse } from 'csv-parse'
import { cidArgument } from '../arguments.ts'
import { type Read, toPin } from './exported-pins.ts'

/** Characters of a row. A quotation mark without its partner would otherwise take the rest of the file for one cell. */
const ROW_MAX = 64 * 1024
const METADATA = 'metadata.'
const TEXTS = ['cid', 'name', 'mode', 'expire_at']
const NUMBERS = ['replication_factor_min', 'replication_factor_max']
/** What `ipfs pin ls` prints after a CID. */
const KINDS = ['recursive', 'direct', 'indirect']

export const isCid = (cell: string): boolean => {
  try {
    return cidArgument(cell) !== ''
  } catch {
    return false
  }
}

/** Also true for a row whose CID is damaged: it must not be taken for titles. */
const isPin = (row: readonly string[]): boolean => row.some((cell) => isCid(cell) || cidTypoHint(cell) !== undefined)

/** The character between the cells. Spreadsheets use the delimiter of their locale, and `ipfs pin ls` a space. */
function delimiterOf(start: string): string {
  const lines = start.split(/\r?\n|\r/)
  const first = lines.find((line) => isPin(line.split(/[\s,;"]+/))) ?? ''
  return /[,;\t]/.exec(first.replaceAll(/"[^"]*"/g, ''))?.[0] ?? ' '
}

const titleOf = (cell: string): string => cell.toLowerCase().replaceAll(/[\s-]+/g, '_')

/**
 * Yields the pins of a text with a CID in each line, or of a table. `start` is how the text begins. `warn` is told of
 * columns that are not read.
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
  let titles: readonly string[] = []
  let isTable: boolean | undefined
  for await (const { record, info } of Readable.from(chunks, { objectMode: false }).compose(parser)) {
    const row: readonly string[] = record
    if (isTable === undefined) {
      if (!isPin(row)) {
        // There may be other lines above and below the titles.
        if (!titles.includes('cid')) titles = row.map(titleOf)
        continue
      }
      isTable = titles.length > 0
      const unread = titles.filter((title, i) => !isRead(title) && !isCid(row[i] ?? ''))
      if (unread.length > 0) warn(`these columns are not read: ${unread.join(', ')}`)
    }
    if (row[1] !== 'indirect') yield pinOf(row, isTable ? titles : undefined, `line ${info.lines}`)
  }
}

const isRead = (title: string): boolean =>
  title === '' || TEXTS.includes(title) || NUMBERS.includes(title) || title.startsWith(METADATA)

function pinOf(row: readonly string[], titles: readonly string[] | undefined, at: string): Read<Pin> {
  const named = titles?.indexOf('cid') ?? -1
  const cid = row[named < 0 ? Math.max(row.findIndex(isCid), 0) : named]
  try {
    if (row.some((cell) => cell.includes('\ufffd'))) throw notUtf8()
    const fields = titles === undefined ? plainFields(row) : titledFields(row, titles)
    return { at, value: toPin({ ...fields, cid }) }
  } catch (err) {
    return { at, cid, why: errorText(err) }
  }
}

/** Without titles, the name is what follows the CID, or the kind that `ipfs pin ls` has printed. */
function plainFields(row: readonly string[]): Record<string, unknown> {
  const [kind = '', ...rest] = row.slice(row.findIndex(isCid) + 1)
  return KINDS.includes(kind) ? { mode: kind, name: rest.join(' ') } : { name: kind }
}

/** The columns have the names of an export. */
function titledFields(row: readonly string[], titles: readonly string[]): Record<string, unknown> {
  const cells = titles.flatMap((title, i): [string, string][] => (row[i] ? [[title, row[i]]] : []))
  const metadata = cells.filter(([title]) => title.startsWith(METADATA))
  const numberOf = (text: string) => (/^-?\d+$/.test(text) ? Number(text) : text)
  return {
    ...Object.fromEntries(cells.filter(([title]) => TEXTS.includes(title))),
    ...Object.fromEntries(cells.filter(([key]) => NUMBERS.includes(key)).map(([key, text]) => [key, numberOf(text)])),
    metadata: Object.fromEntries(metadata.map(([title, text]) => [title.slice(METADATA.length), text])),
  }
}

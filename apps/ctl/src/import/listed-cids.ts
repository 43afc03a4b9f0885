import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import type { Pin } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { parse } from 'csv-parse'
import { cidsIn, endsWithCid, mentionsCid } from './cid-search.ts'
import { type Layout, SAMPLE } from './layout.ts'
import {
  cellPins,
  hasKuboMode,
  hasRemoteStatus,
  isProgramOutput,
  type LineStyle,
  linePins,
  unquoted,
} from './line-pins.ts'
import { type Field, holdsCid, keyOf, passedOver, recordPins } from './record-pins.ts'

/** Maximum row length. Without it, an unmatched quote would turn the rest of the file into one cell. */
const ROW_MAX = 64 * 1024
const DELIMITERS = { '\t': 'tabs', ';': 'semicolons', ',': 'commas', '|': 'bars' } as const
type Delimiter = keyof typeof DELIMITERS
/**
 * The headers of the tables of `pin ls` and `status`, whose rows lack most options and abbreviate the others. The second
 * form is that of a narrow terminal.
 */
const OWN_TABLE =
  /^CID +NAME +(?:SIZE(?: +ADDED)?(?: +EXPIRES)? +PEERS|(?:PINNED +)?STATUS +PEERS)$|^CID {45,}NAME +SIZE(?: +EXPIRES)?$/
const IN_COMMENT = 'not pinned, because it is in a comment: remove the # or the CID'
/** The line below the titles in Markdown, and in the tables that PowerShell and databases print. */
const RULE = /^(?=.*--)[\s|:+-]+$/
/** No title is such a long word. It may be a CID that has lost its first characters. */
const LONG_WORD = /^[A-Za-z0-9]{40,}(?:\s|$)/

const isCidCell = (cell: string): boolean => holdsCid(['', cell])
const hasCidTitle = (row: readonly string[]): boolean => row.some((cell) => keyOf(cell) === 'cid')

/** In text from a web page, all spaces may be no-break spaces, which would make the mode a part of the name. */
const plain = (line: string): string => (line.includes(' ') ? line : line.replaceAll('\u00a0', ' '))

/** Splits a line roughly, for detection only. */
const cellsOf = (line: string, delimiter: string): readonly string[] =>
  line
    .replaceAll(/"(?:[^"]|"")*"/g, (quoted) => quoted.replaceAll(delimiter, ' '))
    .split(delimiter)
    .map((cell) => unquoted(cell.trim()).trim())

/**
 * Detects the delimiter, which in spreadsheet exports depends on the locale. Names may contain the other delimiters, so
 * it is the one that sets the title `cid` apart, or else a CID. Returns undefined if the input is not CSV.
 */
function delimiterOf(lines: readonly string[], data: readonly string[]): Delimiter | undefined {
  const isolating = (line: string, test: (row: readonly string[]) => boolean) =>
    (['\t', ';', ',', '|'] as const).find((mark) => cellsOf(line, mark).length > 1 && test(cellsOf(line, mark)))
  const titles = lines.slice(0, data[0] === undefined ? undefined : lines.indexOf(data[0]))
  for (const line of titles) {
    const mark = isolating(line, hasCidTitle)
    if (mark !== undefined) return mark
  }
  // Programs do not quote names, so a CSV parser would misread those that contain quotes.
  if (data.some((line) => isProgramOutput(unquoted(line)))) return undefined
  if (data.every((line) => /^\w+\t/.test(line) && hasRemoteStatus(line))) return undefined
  for (const line of data) {
    const mark = isolating(line, (row) => row.some(isCidCell))
    if (mark !== undefined) return mark
  }
  return undefined
}

/** Yields the pins in a table, a list, or the saved output of a program. `start` is the beginning of the input. */
export function listedCids(
  chunks: AsyncIterable<Uint8Array>,
  start: string,
  layout: Layout,
): AsyncGenerator<Read<Pin>> {
  const lines = start.split(/\r\n?|\n/).map((line) => plain(line).replaceAll(/^ +|(?<! ) +$/g, ''))
  if (lines.some((line) => OWN_TABLE.test(line)))
    throw new Error(
      'the input is the output of --table, which lacks the options of the pins: save "pin ls --json" instead',
    )
  const data = lines.filter((line) => !/^#\s/.test(line) && mentionsCid(line))
  // The last line of a full sample may be cut off.
  const cut = Buffer.byteLength(start) > SAMPLE / 2 ? lines.at(-1) : undefined
  const all = (test: (line: string) => boolean) =>
    data.length > 0 && data.every((line, i) => test(line) || (i > 0 && line === cut))
  const hasStatus = all(hasRemoteStatus)
  const delimiter = delimiterOf(lines, data)
  const input = Readable.from(textOnly(chunks), { objectMode: false })
  if (delimiter !== undefined) return csvPins(input, delimiter, hasStatus, layout)
  return listPins(input, { hasStatus, hasMode: all(hasKuboMode) }, layout)
}

const FROM_TERMINAL = 'the input has the colours or the progress bar of a terminal: save it again without them or 2>&1'
/** The start of Kubo's progress bar, such as `12 B / 1.5 MiB`. */
const PROGRESS_BAR = /^[\d.]+ \w*B \/ /

/** NUL bytes and escape sequences would hide CIDs, or become part of names. */
async function* textOnly(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (chunk.includes(0))
      throw new Error(
        'the input has NUL bytes. It is compressed or not UTF-8, or UTF-16 was appended to it, as by >> in PowerShell: save all of it as UTF-8',
      )
    if (chunk.includes(0x1b)) throw new Error(FROM_TERMINAL)
    yield chunk
  }
}

function listLine(raw: string): string {
  const line = unquoted(plain(raw).trim()).trim()
  if (PROGRESS_BAR.test(line)) throw new Error(FROM_TERMINAL)
  return line
}

async function* listPins(input: Readable, style: LineStyle, layout: Layout): AsyncGenerator<Read<Pin>> {
  let titles: readonly string[] | undefined
  let [number, hasStarted] = [0, false]
  for await (const raw of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
    const [line, at] = [listLine(raw), `line ${++number}`]
    if (line === '' || RULE.test(line)) continue
    if (line.startsWith('#')) {
      yield* commentPins(at, line, layout, /^#+\s/.test(line))
      continue
    }
    hasStarted ||= mentionsCid(line) || LONG_WORD.test(line)
    if (keyOf(line) === 'cid') {
      hasStarted = true
      continue
    }
    if (hasStarted && titles === undefined) {
      // The number of words in a name varies, so a line counts as two cells if anything follows its last CID.
      layout.noteRow(endsWithCid(line) ? 1 : 2)
      yield* linePins(at, line, style, layout)
    } else {
      const words = (line.match(/"(?:[^"]|"")*"|\S+/g) ?? []).map(unquoted)
      if (titles !== undefined) yield* alignedPins(at, words, titles, layout)
      else if (hasCidTitle(words) && words.filter(keyOf).length > 1) titles = words
    }
  }
}

/** Reads a row of a table that is separated by spaces. Surplus words belong to the name. */
function* alignedPins(at: string, words: readonly string[], titles: readonly string[], layout: Layout) {
  layout.formats.add('table separated by spaces')
  layout.noteRow(Math.min(words.length, titles.length), titles.length)
  const name = titles.findIndex((title) => keyOf(title) === 'name')
  const length = words.length - titles.length + 1
  if (name < 0 || length < 2) return yield* tablePins(at, words, titles, layout)
  const text = words.slice(name, name + length).join(' ')
  yield* tablePins(at, words.toSpliced(name, length, text), titles, layout)
}

function* tablePins(at: string, row: readonly string[], titles: readonly string[], layout: Layout) {
  const length = Math.max(row.length, titles.length)
  const fields = Array.from({ length }, (_, i): Field => [titles[i] || `column ${i + 1}`, row[i] ?? ''])
  const items = [...recordPins(at, fields, layout)]
  yield* items
  // Names and metadata may mention CIDs, but these may also be rows that a stray quote or delimiter has absorbed.
  const accounted = items.map((item) => ('value' in item ? item.value.cid : (item.cid ?? '')))
  const absorbed = row.filter((cell) => /[\r\n]/.test(cell)).join(' ')
  yield* passedOver(at, absorbed, accounted, 'not pinned, because it is in a cell of several lines: check the quotes')
}

async function* csvPins(input: Readable, delimiter: Delimiter, hasStatus: boolean, layout: Layout) {
  const parser = parse({
    bom: true,
    trim: true,
    delimiter,
    info: true,
    max_record_size: ROW_MAX,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    skip_empty_lines: true,
    skip_records_with_empty_values: true,
  })
  const separated = `separated by ${DELIMITERS[delimiter]}`
  let titles: readonly string[] = []
  let hasStarted = false
  for await (const { record, info } of input.compose(parser)) {
    const row: readonly string[] = record
    const [at, text] = [`line ${info.lines}`, row.join(' ')]
    if (row.join() === titles.join() || RULE.test(text)) continue
    if (!hasStarted && !mentionsCid(text) && !row.some((cell) => isCidCell(cell) || LONG_WORD.test(cell))) {
      // A spreadsheet may have rows of free text above or below its header row. The header is the row that has a
      // `cid` column. If no row has one, it is the last row before the first pin.
      const cid = row[titles.findIndex((title) => keyOf(title) === 'cid')]
      if (cid && !text.startsWith('#')) yield* tablePins(at, row, titles, layout)
      else if (!hasCidTitle(titles) && isTitleRow(row, titles)) titles = row
    } else if (isComment(row, titles)) yield* commentPins(at, text, layout, false)
    else {
      hasStarted = true
      layout.noteRow(row.length, titles.length)
      if (titles.length > 0) layout.formats.add(`table ${separated}`)
      yield* titles.length > 0 ? tablePins(at, row, titles, layout) : untitled(at, row, hasStatus, layout, separated)
    }
  }
}

/** A CID that is commented out gets a warning. Where the # could also begin a name, the CID counts as failed. */
function commentPins(at: string, text: string, layout: Layout, isCertain: boolean): readonly Read<Pin>[] {
  const [first] = cidsIn(text)
  if (first === undefined) return []
  if (!isCertain && !text.replace(/^#+\s*/, '').startsWith(first)) return passedOver(at, text, [], IN_COMMENT)
  layout.warn(`${at}: not pinning ${cidsIn(text).join(', ')}, because the line is a comment`)
  return []
}

function isTitleRow(row: readonly string[], earlier: readonly string[]): boolean {
  if (hasCidTitle(row)) return true
  // Below titles such as `Name,Hash`, a row without a CID is data.
  if (earlier.some(keyOf) && !/hash|cid|ipfs|url|link/i.test(row.join())) return false
  return row.length > 1 && !/^(?:#.|sep=)/.test(row[0] ?? '')
}

/** A name such as `#1 Heron` starts with # too. It is a name if a CID follows in a cell of its own. */
const isComment = (row: readonly string[], titles: readonly string[]): boolean => {
  const [first = '', ...rest] = row
  if (!first.startsWith('#')) return false
  return cidsIn(first).length > 0 || !rest.some(isCidCell) || (titles.length === 0 && /^#\s/.test(first))
}

const untitled = (at: string, row: readonly string[], hasStatus: boolean, layout: Layout, separated: string) =>
  row.some(isCidCell)
    ? cellPins(at, row, hasStatus, layout, `list ${separated}`)
    : linePins(at, row.join(' ').trim(), {}, layout)

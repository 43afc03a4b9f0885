import { once } from 'node:events'
import type { Codec } from '@cluster/interface/api'
import measure from 'fast-string-truncated-width'
import { ClientError } from '../client-error.ts'
import type { Output } from '../output.ts'
import { escapeForTerminal } from './escape.ts'

export interface Column<T> {
  readonly header: string
  readonly cell: (item: T) => string
  /** Free text, which is truncated to fit a terminal. */
  readonly isText?: boolean
  /** Left out if the terminal is too narrow, from left to right. */
  readonly isOptional?: boolean
  /** Left out of a short list in which all its cells are empty. */
  readonly isRare?: boolean
}

/** The widths come from the first rows, so that the others can be printed as they arrive. */
const SAMPLE = 100
const EMPTY = '-'
const GAP = '  '
/** Free text is not truncated to fewer columns than this. */
const TEXT_MIN = 8
/** One long name must not pad all other rows. */
const PADDING_MAX = 60

const widthOf = (text: string): number => measure(text).width

function truncated(text: string, limit: number): string {
  const { index, ellipsed } = measure(text, { limit, ellipsis: '…' })
  return ellipsed ? `${text.slice(0, index)}…` : text
}

/** Lays out items as lines. `width` is that of the terminal; without one, nothing is truncated. */
export class Table<T> {
  readonly #columns: readonly Column<T>[]
  #width: number | undefined
  #waiting: (readonly string[])[]
  /** The width of a column that is left out is 0. */
  #widths: readonly number[] | undefined

  constructor(columns: readonly Column<T>[], width: number | undefined) {
    this.#columns = columns
    this.#width = width
    this.#waiting = [columns.map(({ header }) => header)]
  }

  /** Returns the lines that are ready to print. */
  add(item: T): readonly string[] {
    this.#waiting.push(this.#columns.map(({ cell }) => escapeForTerminal(cell(item)) || EMPTY))
    return this.#widths === undefined && this.#waiting.length <= SAMPLE ? [] : this.flush()
  }

  flush(): readonly string[] {
    const rows = this.#waiting
    this.#waiting = []
    this.#widths ??= this.#fit(rows)
    const widths = this.#widths
    return rows.map((cells) => this.#line(cells, widths))
  }

  #fit(rows: readonly (readonly string[])[]): readonly number[] {
    const hasMore = rows.length > SAMPLE
    const sized = this.#columns.map(({ isText = false, isOptional, isRare }, i) => {
      if (isRare && !hasMore && rows.slice(1).every((cells) => cells[i] === EMPTY)) return { width: 0 }
      const widest = Math.min(Math.max(...rows.map((cells) => widthOf(cells[i] ?? ''))), PADDING_MAX)
      return { isText, isOptional, width: isText && hasMore ? Math.max(widest, 2 * TEXT_MIN) : widest }
    })
    const excessWith = (textMax: number, columns = sized): number => {
      const widths = columns.map(({ isText, width }) => (isText ? Math.min(width, textMax) : width))
      const total = widths.reduce((sum, width) => (width === 0 ? sum : sum + width + GAP.length), -GAP.length)
      return total - (this.#width ?? total)
    }
    // Rows that wrap in any case may fill their second line.
    const required = sized.filter(({ isOptional }) => !isOptional)
    if (this.#width !== undefined && excessWith(TEXT_MIN, required) > 0) this.#width *= 2
    for (const column of sized) if (column.isOptional && excessWith(2 * TEXT_MIN) > 0) column.width = 0
    for (let excess = excessWith(PADDING_MAX); excess > 0; excess--) {
      const [widest] = sized.filter(({ isText }) => isText).sort((a, b) => b.width - a.width)
      if (widest === undefined || widest.width <= TEXT_MIN) break
      widest.width--
    }
    return sized.map(({ width }) => width)
  }

  #line(cells: readonly string[], widths: readonly number[]): string {
    let line = ''
    const last = widths.findLastIndex((width) => width > 0)
    for (const [i, cell] of cells.entries()) {
      const isLast = i === last
      const width = widths[i] ?? 0
      if (width === 0) continue
      const room = isLast ? Math.max((this.#width ?? 0) - widthOf(line), width) : width
      const text = this.#width !== undefined && this.#columns[i]?.isText ? truncated(cell, room) : cell
      line += isLast ? text : `${text}${' '.repeat(Math.max(width - widthOf(text), 0))}${GAP}`
    }
    return line
  }
}

/** Whether a list is printed as a table. Scripts get Go's text unless they ask for one. */
export const isTable = (out: Output, { table }: { readonly table: boolean | undefined }): boolean =>
  table ?? (process.stdout.isTTY === true && !out.isJson)

export interface ListFormat<T> {
  readonly codec: Codec<T>
  readonly text: (item: T) => string
  /** Set for a table. */
  readonly columns: readonly Column<T>[] | undefined
}

/** Prints the items that `list` passes to `print`, in the default format or as a table. */
export async function printList<T>(
  out: Output,
  { codec, text, columns }: ListFormat<T>,
  list: (print: (item: T) => Promise<void>) => Promise<void>,
): Promise<void> {
  if (columns === undefined) return list((item) => out.item(item, codec, text))
  if (out.isJson) throw new ClientError('', '--table cannot be combined with JSON output')
  const { stdout } = process
  const table = new Table(columns, (stdout.isTTY && stdout.columns) || undefined)
  const write = async (lines: readonly string[]) => {
    if (lines.length > 0) out.line(lines.join('\n'))
    if (stdout.writableNeedDrain) await once(stdout, 'drain')
  }
  let hasRows = false
  try {
    await list((item) => {
      hasRows = true
      return write(table.add(item))
    })
  } catch (err) {
    // Headers alone would look like an empty list.
    if (hasRows) await write(table.flush())
    throw err
  }
  await write(table.flush())
}

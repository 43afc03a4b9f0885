import { escapeControls } from '@cluster/interface'

export type Cell = string | number | undefined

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

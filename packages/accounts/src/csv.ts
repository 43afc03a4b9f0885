import { type Account, escapeControls, QUOTA_NAMES, REQUEST_STATUSES } from '@cluster/interface'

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

const USAGE = ['pins', 'bytes', ...REQUEST_STATUSES] as const
const HEADER = ['account', 'created', 'suspended', ...USAGE, ...QUOTA_NAMES.map((name) => `max_${name}`)]

const timeOf = (ms: number | undefined): Cell => (ms === undefined ? undefined : new Date(ms).toISOString())

const lineOf = ({ name, createdAt, suspendedAt, usage, quota }: Account): string =>
  csvLine([
    name,
    timeOf(createdAt),
    timeOf(suspendedAt),
    ...USAGE.map((each) => usage[each]),
    ...QUOTA_NAMES.map((each) => quota[each]),
  ])

/** The usage and quota of each account as CSV, with a header. The cell of a limit that is not set is empty. */
export const usageCsv = (accounts: readonly Account[]): string => `${HEADER.join()}\r\n${accounts.map(lineOf).join('')}`

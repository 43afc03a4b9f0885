import type { HistoryEntry, OperationInfo, OperationSummary, Purged } from '@cluster/interface'
import { countOf, spanText } from './human.ts'
import type { Column } from './table.ts'
import { exactTime, localTime } from './time.ts'

function stateOf({ isUndone, heldUntil }: Pick<OperationInfo, 'isUndone' | 'heldUntil'>): readonly string[] {
  if (isUndone) return ['undone in the pinset']
  return heldUntil === undefined ? [] : [`content held until ${localTime(heldUntil)}`]
}

const operationLine = ({ operation, time, command, user, ...rest }: OperationInfo, what: readonly string[]): string =>
  [
    operation,
    exactTime(time),
    `${command || 'through a Go peer'}${user === '' ? '' : ` by ${user}`}`,
    ...what,
    ...stateOf(rest),
  ].join(' | ')

const overwriteText = (command: string): string =>
  command === 'share' || command === 'unshare' ? `${command}d` : 'overwritten'

const namesText = ({ names = [], hasMoreNames }: OperationSummary): string =>
  `${names.join(', ')}${hasMoreNames ? ' and more' : ''}`

/** The names are left out for scripts, which rely on the position of each column. */
export function operationText(summary: OperationSummary, withNames: boolean): string {
  const shown = withNames && summary.names?.length ? [namesText(summary)] : []
  return operationLine(summary, [`${summary.unpinned} unpinned, ${summary.overwritten} overwritten`, ...shown])
}

export const entryText = (entry: HistoryEntry): string => {
  const { change, pin } = entry
  const what = `${change === 'unpin' ? 'unpinned' : 'overwritten'} ${pin.cid}`
  return operationLine(entry, pin.name === '' ? [what] : [what, pin.name])
}

export const purgedText = ({ peer, pins, error }: Purged): string =>
  error === '' ? `${peer} | content of ${countOf(pins, 'pin')} unpinned` : `${peer} | ERROR: ${error}`

function keptCell({ isUndone, heldUntil }: OperationInfo): string {
  if (isUndone) return '(undone)'
  return heldUntil === undefined ? '' : spanText(Math.max(0, heldUntil - Date.now()) / 1_000)
}

const OPERATION: Column<OperationInfo> = { header: 'OPERATION', cell: ({ operation }) => operation }
const TIME: Column<OperationInfo> = { header: 'TIME', cell: ({ time }) => exactTime(time) }
const DETAILS: readonly Column<OperationInfo>[] = [
  { header: 'USER', cell: ({ user }) => user, isText: true, isOptional: true, isRare: true },
  { header: 'COMMAND', cell: ({ command }) => command || 'through a Go peer', isText: true, isOptional: true },
  { header: 'KEPT FOR', cell: keptCell, isRare: true },
]

const changesCell = ({ command, unpinned, overwritten }: OperationSummary): string =>
  Object.entries({ unpinned, [overwriteText(command)]: overwritten })
    .flatMap(([change, count]) => (count > 0 ? [`${count} ${change}`] : []))
    .join(', ')

export const OPERATION_COLUMNS: readonly Column<OperationSummary>[] = [
  OPERATION,
  TIME,
  { header: 'PINS', cell: changesCell, isText: true },
  { header: 'NAMES', cell: namesText, isText: true, isRare: true },
  ...DETAILS,
]

/** A list of pins has either one operation or one pin in all rows, and leaves out the column that says which. */
export const entryColumns = (of: 'operation' | 'pin'): readonly Column<HistoryEntry>[] => [
  ...(of === 'pin' ? [OPERATION, TIME] : []),
  { header: 'CID', cell: ({ pin }) => pin.cid, isOptional: of === 'pin' },
  { header: 'NAME', cell: ({ pin }) => pin.name, isText: true, isRare: true },
  {
    header: 'CHANGE',
    cell: ({ change, command }) => (change === 'unpin' ? 'unpinned' : overwriteText(command)),
    isText: true,
  },
  ...(of === 'pin' ? DETAILS : [TIME, ...DETAILS].map((column) => ({ ...column, isOptional: true }))),
]

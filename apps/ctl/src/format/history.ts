import { type HistoryEntry, nanosOf, type OperationInfo, type OperationSummary, type Purged } from '@cluster/interface'
import { countOf } from './human.ts'
import { localTime } from './time.ts'

const timeText = (ms: number): string => `${localTime(nanosOf(ms))} UTC`

function stateOf({
  isUndone,
  heldUntil,
  keptUntil,
}: Pick<OperationInfo, 'isUndone' | 'heldUntil' | 'keptUntil'>): readonly string[] {
  if (isUndone) return ['undone in the pinset']
  if (heldUntil !== undefined) return [`content held until ${timeText(heldUntil)}`]
  return keptUntil === undefined ? [] : [`content kept until ${timeText(keptUntil)} or "ipfs gc"`]
}

const operationLine = ({ operation, time, command, user, ...rest }: OperationInfo, what: readonly string[]): string =>
  [
    operation,
    timeText(time),
    `${command || 'through a Go peer'}${user === '' ? '' : ` by ${user}`}`,
    ...what,
    ...stateOf(rest),
  ].join(' | ')

/** The names are left out for scripts, which rely on the position of each column. */
export function operationText(summary: OperationSummary, withNames: boolean): string {
  const { unpinned, overwritten, names = [], hasMoreNames } = summary
  const shown = withNames && names.length > 0 ? [`${names.join(', ')}${hasMoreNames ? ' and more' : ''}`] : []
  return operationLine(summary, [`${unpinned} unpinned, ${overwritten} overwritten`, ...shown])
}

export const entryText = (entry: HistoryEntry): string => {
  const { change, pin } = entry
  const what = `${change === 'unpin' ? 'unpinned' : 'overwritten'} ${pin.cid}`
  return operationLine(entry, pin.name === '' ? [what] : [what, pin.name])
}

export const purgedText = ({ peer, pins, error }: Purged): string =>
  error === '' ? `${peer} | content of ${countOf(pins, 'pin')} released` : `${peer} | ERROR: ${error}`

import type { RestoredPin } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { RestError } from '@cluster/rest-api/client'
import { EXIT, SilentExit } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'
import {
  adviceLines,
  endedLines,
  linkLines,
  NAMED,
  NOT_RECORDED,
  REQUESTED,
  type RecordCounts,
  recordKindOf,
  recordLines,
  restoredText,
  type StepCounts,
  stillNamedWarning,
  stillRequestedWarning,
  undoHint,
  unheldWarning,
  VERSION,
} from './format/restored.ts'
import type { Output } from './output.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Counts the per-pin results (steps) of a bulk change, such as a restore or an undo. */
export class Tally {
  readonly counts: StepCounts = { add: 0, change: 0, remove: 0, keep: 0, failed: 0, expired: 0, under_replicated: 0 }
  /** The successful steps for accounts, tokens and pin requests, which are not in `counts`. */
  readonly records: RecordCounts = {}
  /** Whether any request is not a version of the administrators. */
  hasAccountRequests = false
  operation: string | undefined
  /** Whether any pin was changed or removed. An operation that only adds pins is not recorded, and cannot be undone. */
  isUndoable = false
  hasSteps = false
  /** Whether a removal cannot be undone because the leader keeps no history. */
  lacksUndo = false
  /**
   * Number of removed pins whose content is not protected from garbage collection for a grace period. That happens when
   * the peers that store the content keep no operation history.
   */
  unheld = 0
  /** Number of removed pins whose content stays pinned for the requests of accounts. */
  stillRequested = 0
  /** Number of removed pins whose content stays pinned as a version of a named pin. */
  stillNamed = 0
  /** Number of shares, sites and takedowns that were left as they are. */
  links = 0
  /** Number of tokens, accounts and links that a restore has not revived. */
  ended: number | undefined
  hasChanged = false

  /** The steps that leave an undo unfulfilled. Links count only if nothing else has changed. */
  get skipped(): number {
    return this.counts.expired + (this.hasChanged ? 0 : this.links)
  }

  add(step: RestoredPin): void {
    const { change, what, error, operation, isUnderReplicated } = step
    const kind = recordKindOf(step)
    this.hasSteps = true
    this.hasAccountRequests ||= kind === 'requests' && what !== VERSION
    this.unheld += Number(change === 'remove' && what === 'no grace period')
    this.stillRequested += Number(change === 'remove' && what === REQUESTED && error === '')
    this.stillNamed += Number(change === 'remove' && what === NAMED && error === '')
    this.lacksUndo ||= change === 'remove' && what === 'no undo'
    this.links += Number(step.keepsLink === true)
    this.hasChanged ||= change !== 'keep'
    this.operation ??= operation
    this.isUndoable ||= change === 'change' || change === 'remove'
    if (error !== '') this.counts.failed++
    else if (step.staysEnded !== undefined) this.ended = (this.ended ?? 0) + 1
    else if (kind !== undefined) {
      this.records[kind] ??= { add: 0, change: 0, remove: 0, keep: 0 }
      this.records[kind][change]++
    } else this.counts[change === 'keep' && what === 'expired' ? 'expired' : change]++
    if (error === '' && isUnderReplicated) this.counts.under_replicated++
  }
}

/** Calls `report` if a signal terminates the process before the returned handle is disposed. */
function beforeSignal(report: () => void): Disposable {
  const stop = () => {
    for (const signal of SIGNALS) process.off(signal, onSignal)
  }
  const onSignal = (signal: NodeJS.Signals) => {
    stop()
    report()
    // Re-raise the signal so that the shell sees it as the cause of the exit.
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.on(signal, onSignal)
  return { [Symbol.dispose]: stop }
}

/** Prints each note once. In a dry run, all versions of a name have the same. */
function notePrinter(isDryRun: boolean): (step: RestoredPin) => void {
  const printed = new Set<string>()
  return ({ linkNote, staysEnded, error }) => {
    const note = linkNote ?? staysEnded
    if (note === undefined || error !== '' || printed.has(note)) return
    printed.add(note)
    process.stderr.write(`${isDryRun ? 'dry run: ' : ''}${escapeForTerminal(note)}\n`)
  }
}

/** Another run cannot restore what the history lacks. */
const isFinal = (err: unknown): boolean => err instanceof RestError && err.code === 'HISTORY_INCOMPLETE'

export interface StepsOptions {
  readonly isDryRun: boolean
  readonly isAccount?: boolean
  /** Whether a real run, too, prints the steps that keep or change something. */
  readonly listsConflicts?: boolean
  /** Whether the command also fails if it skips a pin as expired, or could only have changed links. */
  readonly needsAll?: boolean
  summary(counts: StepCounts): string
  /** Counts the failures that are not among the steps, such as invalid lines. It is called after the last step. */
  readonly otherFailures?: () => number
}

/**
 * Runs a bulk change, such as a restore. Prints the steps that failed (or all steps, in a dry run), a summary, and the
 * command that undoes the change. If the change is interrupted, prints on stderr how to undo the completed steps. Exits
 * with code 1 if any step failed.
 */
export async function printSteps(
  steps: AsyncIterable<RestoredPin>,
  out: Output,
  { isDryRun, isAccount, listsConflicts, needsAll = false, summary, otherFailures }: StepsOptions,
): Promise<void> {
  const tally = new Tally()
  const printNote = notePrinter(isDryRun)
  const reportIncomplete = () => {
    const hint =
      tally.operation === undefined
        ? '"ipfs-cluster-ctl history" shows whether pins were removed or changed.'
        : undoHint(tally.operation)
    if (!isDryRun)
      process.stderr.write(`The operation may be incomplete: run the command again to finish it.\n${hint}\n`)
  }
  try {
    using _ = beforeSignal(reportIncomplete)
    for await (const step of steps) {
      tally.add(step)
      if (isDryRun || step.error !== '' || (listsConflicts && step.change !== 'add'))
        await out.item(step, ROUTES.restore.answer.codec, restoredText)
      printNote(step)
    }
  } catch (err) {
    // Warn about an incomplete operation only if the peer has reported at least one step. If it has not, it rejected
    // the request or was unreachable, so there is nothing to undo.
    if (tally.hasSteps && !isFinal(err)) reportIncomplete()
    throw err
  }
  const { counts, records } = tally
  counts.failed += otherFailures?.() ?? 0
  const operation = tally.isUndoable ? tally.operation : undefined
  if (tally.lacksUndo || (!isDryRun && counts.remove > 0 && operation === undefined))
    process.stderr.write(`${NOT_RECORDED}\n`)
  if (tally.unheld > 0) process.stderr.write(`${unheldWarning(tally.unheld, isAccount)}\n`)
  if (tally.stillRequested > 0) process.stderr.write(`${stillRequestedWarning(tally.stillRequested)}\n`)
  if (tally.stillNamed > 0) process.stderr.write(`${stillNamedWarning(tally.stillNamed)}\n`)
  if (out.isJson) out.json(JSON.stringify({ ...counts, ...records, ended: tally.ended, operation }))
  else
    out.line(
      [
        // A summary of zero pins would read like a failure if only requests have changed.
        ...(Object.keys(records).length > 0 && Object.values(counts).every((count) => count === 0)
          ? []
          : [summary(counts)]),
        ...recordLines(tally, isDryRun),
        ...adviceLines(counts),
        ...linkLines(tally.links),
        ...endedLines(tally.ended),
        ...(operation ? [undoHint(operation)] : []),
      ].join('\n'),
    )
  if (counts.failed + Number(needsAll) * tally.skipped > 0) throw new SilentExit(EXIT.client)
}

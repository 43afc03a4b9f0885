import { ADMIN_ACCOUNT, type BackupTrailer, type RestoredPin } from '@cluster/interface'
import { RESTART_ADVICE } from '@cluster/runtime/backup-format'
import { escapeForTerminal } from './escape.ts'
import { countOf } from './human.ts'

/** The kinds of steps that concern no pin of the administrator, by their key in the JSON output. */
export type RecordKind = 'accounts' | 'tokens' | 'requests'
export type RecordCounts = { [Kind in RecordKind]?: Record<RestoredPin['change'], number> }

export function recordKindOf({ what }: RestoredPin): RecordKind | undefined {
  const [kind] = what.split(', ')
  if (kind === 'account' || kind === 'token') return `${kind}s`
  return what.startsWith('request of ') ? 'requests' : undefined
}

/** The `what` of a step for one of the administrators' versions. */
export const VERSION = `request of ${ADMIN_ACCOUNT}`

/** The API speaks of requests and accounts even where there are only versions. Scripts keep its words. */
function shownWhat(what: string): string {
  if (!process.stdout.isTTY) return what
  if (what === VERSION) return 'version'
  return what === REQUESTED ? 'held by a version or an account' : what
}

export function restoredText({ cid, name, change, what, error }: RestoredPin): string {
  const [kind, note] = what.split(', ')
  const subject =
    kind === 'account' || kind === 'token'
      ? `${kind} ${name}${note === undefined ? '' : ` (${note})`}`
      : `${cid}${name === '' ? '' : ` | ${name}`}${what === '' ? '' : ` (${shownWhat(what)})`}`
  return `${change.padEnd(6)} ${subject}${error === '' ? '' : `: ERROR: ${error}`}`
}

/**
 * The number of pins with each outcome of a restore, keyed as in the JSON output. Pins counted in `under_replicated`
 * are also counted in `add` or `change`.
 */
export type StepCounts = Record<RestoredPin['change'] | 'failed' | 'expired' | 'under_replicated', number>

const ifAny = (count: number, text: string): readonly string[] => (count === 0 ? [] : [text])

export function restoreSummary({ time, pins }: BackupTrailer, counts: StepCounts, isDryRun: boolean): string {
  const { add, change, remove, keep, failed } = counts
  const toBe = isDryRun ? 'to be ' : ''
  return [
    `${countOf(pins, 'pin')} in the backup of ${escapeForTerminal(time)}: ${add} ${toBe}added`,
    `${change} ${toBe}changed`,
    `${remove} ${toBe}removed`,
    ...ifAny(keep, `${keep} kept (not in the backup, or changed since)`),
    ...ifAny(failed, `${failed} failed`),
  ].join(', ')
}

export const mergeSummary = (
  { time, pins }: BackupTrailer,
  { add, keep, failed }: StepCounts,
  isDryRun: boolean,
): string =>
  [
    `${countOf(pins, 'pin')} in the backup of ${escapeForTerminal(time)}: ${add} ${isDryRun ? 'to be ' : ''}added`,
    ...ifAny(keep, `${keep} skipped (different or removed in the cluster)`),
    ...ifAny(failed, `${failed} failed`),
  ].join(', ')

export function undoSummary({ add, change, keep, failed }: StepCounts, isDryRun: boolean): string {
  const toBe = isDryRun ? 'to be ' : ''
  return [
    `${countOf(add, 'pin')} ${toBe}restored`,
    `${change} ${toBe}reverted`,
    ...ifAny(keep, `${keep} unchanged`),
    ...ifAny(failed, `${failed} failed`),
  ].join(', ')
}

const RECORD_TITLES = [
  ['accounts', 'Accounts'],
  ['tokens', 'Tokens'],
  ['requests', 'Pin requests'],
] as const

export const recordLines = (
  { records, hasAccountRequests }: { readonly records: RecordCounts; readonly hasAccountRequests: boolean },
  isDryRun: boolean,
): readonly string[] =>
  RECORD_TITLES.flatMap(([kind, title]) => {
    const { add = 0, change = 0, remove = 0, keep = 0 } = records[kind] ?? {}
    const done = (count: number, verb: string) => ifAny(count, `${count} ${isDryRun ? 'to be ' : ''}${verb}`)
    const parts = [...done(add, 'added'), ...done(change, 'changed'), ...done(remove, 'removed'), ...done(keep, 'kept')]
    const isVersions = kind === 'requests' && !hasAccountRequests && process.stdout.isTTY
    return ifAny(parts.length, `${isVersions ? 'Versions' : title}: ${parts.join(', ')}`)
  })

export const adviceLines = ({ expired, under_replicated: underReplicated }: StepCounts): readonly string[] => [
  ...ifAny(
    expired,
    `Skipped as expired: ${countOf(expired, 'pin')}. --dry-run lists them. To restore an expired pin, use "pin add".`,
  ),
  ...ifAny(
    underReplicated,
    `Under-replicated because the cluster has too few peers: ${countOf(underReplicated, 'pin')}. Add peers, or lower the replication factors with "pin edit --replication N".`,
  ),
]

export const linkLines = (count: number): readonly string[] =>
  ifAny(
    count,
    `Shares, sites and takedowns stay as they are, like the default replication, although ${count} differed. To change them, use "publish", "sites", "denylist" or "replication set".`,
  )

export const endedLines = (count = 0): readonly string[] =>
  ifAny(count, `Tokens, accounts and links that have ended since the backup, and stay so: ${count}\n${RESTART_ADVICE}`)

export const NOT_RECORDED =
  'warning: the contacted peer or the leader keeps no history, so there is no undo, and unpinned content can be garbage-collected immediately'

export function unheldWarning(pins: number, isAccount = false): string {
  const why = isAccount ? 'belongs to an account' : 'is on Go peers'
  return `warning: no grace period for ${countOf(pins, 'pin')}: the content ${why}, and can be garbage-collected immediately`
}

/** The `what` of an unpin after which the CID stays pinned. */
export const REQUESTED = 'requested by accounts'

export const stillRequestedWarning = (pins: number): string =>
  `warning: versions or accounts hold the content of ${countOf(pins, 'removed pin')}, so it stays pinned: see \`ipfs-cluster-ctl pin ls CID\``

/** The `what` of an unpin that leaves a version of a named pin. */
export const NAMED = 'version of a named pin'

export const stillNamedWarning = (pins: number): string =>
  `warning: named pins have the content of ${countOf(pins, 'removed pin')}, so it stays pinned: see \`ipfs-cluster-ctl pin ls CID\``

export const undoHint = (operation: string): string =>
  `To restore the removed and changed pins: ipfs-cluster-ctl undo ${escapeForTerminal(operation)}`

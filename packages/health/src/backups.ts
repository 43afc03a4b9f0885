/** Tells when the backups that `save --every` has made have stopped. */

import { dateOf, lastRunOf } from '@cluster/accounts/versions'
import {
  ADMIN_ACCOUNT,
  escapeControls,
  formatGoDuration,
  isIncompleteVersion,
  type PinRequest,
  pinMarks,
} from '@cluster/interface'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** An account chooses its names, so these limits keep it from flooding the operator, and from hiding others' backups. */
const LISTED_MAX = { ofAdmin: 20, ofAccount: 3, lines: 100, characters: 100 }

type Version = Pick<PinRequest, 'account' | 'name' | 'createdAt' | 'metadata' | 'status'>

export interface StoppedBackup extends Pick<PinRequest, 'account' | 'name'> {
  readonly source: string
  readonly everyMs: number
  /** What is missing: any run, a run that stored all files, or one whose version got its replicas. */
  readonly lacks: 'run' | 'complete run' | 'replicated run'
  /** When there last was such a run, in Unix milliseconds. */
  readonly lastMs: number | undefined
  /** Whether that is in the future, so that it says nothing. */
  readonly isAhead: boolean
}

export const isGoodVersion = (version: Version): boolean => version.status === 'pinned' && !isIncompleteVersion(version)

/** Judges a name by its versions, newest first. Those after a good one do not matter. `now` is in Unix milliseconds. */
export function stoppedBackupOf(versions: readonly Version[], now: number): StoppedBackup | undefined {
  const [newest] = versions
  const { everyMs, savedFrom: source = '' } = pinMarks(newest ?? { metadata: {} })
  if (newest === undefined || everyMs === undefined) return undefined
  // Runs are dated at their end, and take different times.
  const slackMs = Math.max(everyMs / 2, Math.min(everyMs, HOUR_MS))
  const isOlder = (time: number, ms: number) => Math.abs(now - time) > ms + slackMs
  const stopped = (lacks: StoppedBackup['lacks'], lastMs: number | undefined): StoppedBackup => {
    const { account, name } = newest
    return { account, name, source, everyMs, lacks, lastMs, isAhead: (lastMs ?? now) > now }
  }
  const lastRun = lastRunOf(newest)
  if (isOlder(lastRun, everyMs)) return stopped('run', lastRun)
  const good = versions.find(isGoodVersion)
  // One bad night is tolerated, and so is a version whose replicas are on their way.
  const bad = versions.slice(0, good && versions.indexOf(good))
  const isIncomplete = bad.some(isIncompleteVersion)
  if (!isIncomplete && !bad.some((version) => isOlder(dateOf(version), 0))) return undefined
  const isLate = good ? isOlder(lastRunOf(good), 2 * everyMs) : bad.some((version) => isOlder(dateOf(version), everyMs))
  return isLate ? stopped(isIncomplete ? 'complete run' : 'replicated run', good && lastRunOf(good)) : undefined
}

export interface BackupLine {
  readonly summary: string
  readonly instance: string
  readonly fix?: string
}

const FIXES = {
  'complete run':
    'Run `ipfs-cluster-ctl save` on that machine, which says what is missing. If the loss is intended, add `--accept`.',
  'replicated run':
    'See why with `ipfs-cluster-ctl pin versions NAME`. Start the missing peers, or add space or quota, and run `ipfs-cluster-ctl save` again.',
}

const quoted = (text: string): string =>
  escapeControls(
    JSON.stringify(text.length > LISTED_MAX.characters ? `${text.slice(0, LISTED_MAX.characters)}…` : text),
  )

/** An account can write any number into its metadata. */
const timeText = (unixMs: number): string => new Date(Math.min(unixMs, Date.UTC(9999, 0))).toISOString()

export function backupLineOf({ account, name, source, everyMs, lacks, lastMs, isAhead }: StoppedBackup): BackupLine {
  const owner = account === ADMIN_ACCOUNT ? '' : ` of the account ${account}`
  const every = everyMs % DAY_MS === 0 ? `${everyMs / DAY_MS}d` : formatGoDuration(everyMs)
  const last =
    lastMs === undefined
      ? `it has never had a ${lacks}`
      : `its last ${lacks} ${isAhead ? 'is dated in the future,' : 'was'} at ${timeText(lastMs)}`
  return {
    summary: `The backup ${quoted(name)}${owner}, from ${quoted(source)}, should run every ${every}, but ${last}`,
    instance: `${account}/${quoted(name)}`,
    ...(lacks !== 'run' && { fix: FIXES[lacks] }),
  }
}

/** Describes a limited number of backups, and counts the rest. The order is stable, so that alerts do not take turns. */
export function backupLinesOf(stopped: readonly StoppedBackup[]): readonly BackupLine[] {
  const rest = (n: number, what: string, instance: string): readonly BackupLine[] =>
    n > 0 ? [{ summary: `More backups of ${what} have stopped: ${n}`, instance }] : []
  const byAccount = [...Map.groupBy(stopped, ({ account }) => account)].sort(
    ([a], [b]) => Number(b === ADMIN_ACCOUNT) - Number(a === ADMIN_ACCOUNT),
  )
  const lines: BackupLine[] = []
  let unlisted = 0
  for (const [account, own] of byAccount) {
    const max = account === ADMIN_ACCOUNT ? LISTED_MAX.ofAdmin : LISTED_MAX.ofAccount
    if (lines.length >= LISTED_MAX.lines) unlisted += own.length
    else
      lines.push(...own.slice(0, max).map(backupLineOf), ...rest(own.length - max, `the account ${account}`, account))
  }
  return [...lines, ...rest(unlisted, 'other accounts', '')]
}

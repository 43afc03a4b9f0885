/**
 * The state machine only counts a name's versions. One that has a calendar, or an incomplete version, is therefore stored
 * with a higher `keep`, and the peers remove what its policy does not keep (docs/reference/retention.md).
 */

import { ifSameVersions, isUnreleased, type RequestRecord, type StoredRequest, versionsOf } from '@cluster/accounts'
import {
  assertReleasesNoMore,
  BACKUP_RETENTION,
  dateOf,
  isCalendar,
  keptTerms,
  parseRetention,
  type Retention,
  retentionOf,
  retentionText,
  VERSIONS_MAX,
} from '@cluster/accounts/versions'
import { type AbortOptions, isIncompleteVersion, PinKey, pinMarks } from '@cluster/interface'
import { formatOperation, newOperation } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'

type Name = Pick<RequestRecord, 'account' | 'name'>
type Marked = Pick<RequestRecord, 'metadata'>

/** An order that is ahead of the clock by more than this cannot serve as the date. */
const AHEAD_MAX_MS = 1_000

export const isBackup = (versions: readonly Marked[]): boolean =>
  versions.some((version) => pinMarks(version).savedFrom !== undefined)

/**
 * The mark that 2.0.0 gave a backup by default. The next version gets today's default, as a mark that all peers apply.
 * A user's own choice of that policy is therefore spelled with spaces, which 2.0.0 reads too.
 */
const FORMER_DEFAULT = '7,7d,5w,12m'
const FORMER_DEFAULT_BY_CHOICE = '7 7d 5w 12m'

function markOf(policy: Retention): string {
  const text = retentionText(policy)
  return text === FORMER_DEFAULT ? FORMER_DEFAULT_BY_CHOICE : text
}

/** The policy that a name has now. */
export function currentRetention({ store: { tables } }: AccountDeps, { account, name }: Name): Retention {
  const versions = versionsOf(tables, account, name)
  const policy = retentionOf(versions)
  const { keep } = tables.named(account, name)
  // The version that raised `keep` may have been removed since, for example by a restore.
  return isCalendar(policy) || keep === VERSIONS_MAX || keep === versions[0]?.keep
    ? policy
    : { last: Math.max(keep, policy.last) }
}

/** The policy of a name with its next version. Throws BAD_REQUEST. */
export function nextRetention(deps: AccountDeps, next: Name & Marked, asked?: number | string): Retention {
  if (asked !== undefined) return parseRetention(asked)
  const versions = versionsOf(deps.store.tables, next.account, next.name)
  if (versions[0] === undefined) return isBackup([next]) ? BACKUP_RETENTION : { last: 1 }
  const policy = currentRetention(deps, next)
  const isChosen = !isBackup(versions) || pinMarks(versions[0]).retention === FORMER_DEFAULT_BY_CHOICE
  return retentionText(policy) === FORMER_DEFAULT && !isChosen ? BACKUP_RETENTION : policy
}

/** Every new version passes this, and an upload also before it starts. Throws KEEP_UNCONFIRMED. */
export function assertConfirmed(
  deps: AccountDeps,
  next: Name & Partial<Pick<RequestRecord, 'cid'>>,
  policy: Retention,
  { isConfirmed }: { readonly isConfirmed?: boolean | undefined },
): void {
  if (isConfirmed) return
  const { account, name, cid } = next
  const versions = versionsOf(deps.store.tables, account, name)
  assertReleasesNoMore({ name, versions, from: currentRetention(deps, next), to: policy, cid, nowMs: deps.clock.now() })
}

/**
 * The `keep` to store for the next version. The state machine must release nothing that the policy keeps. A count gets
 * the lowest such number, since a quota has room for a version in place of those that the state machine will release.
 */
export function storedKeep(policy: Retention, isIncomplete: boolean, others: readonly StoredRequest[]): number {
  if (isCalendar(policy) || isIncomplete) return VERSIONS_MAX
  if (policy.last === 1 || !others.some(isIncompleteVersion)) return policy.last
  const oldest = others.filter((each) => each.status === 'pinned' && !isIncompleteVersion(each))[policy.last - 2]
  return oldest === undefined ? VERSIONS_MAX : Math.min(others.indexOf(oldest) + 2, VERSIONS_MAX)
}

/** Gives the next version its `keep` and the marks that only the peer may write. */
export function withRetention(deps: AccountDeps, next: RequestRecord, policy: Retention): RequestRecord {
  const { tables } = deps.store
  const versions = versionsOf(tables, next.account, next.name)
  const others = versions.filter(({ id }) => id !== next.id)
  const keep = storedKeep(policy, isIncompleteVersion(next), others)
  const { [PinKey.retention]: _, [PinKey.dates]: __, ...given }: Record<string, string> = next.metadata
  const isMarked = keep === VERSIONS_MAX || keep !== policy.last || isBackup([next, ...others])
  const isAhead = tables.usage(next.account).latest > next.createdAt + AHEAD_MAX_MS
  const metadata = {
    ...given,
    ...(isMarked && { [PinKey.retention]: markOf(policy) }),
    ...((isMarked || isAhead) && { [PinKey.dates]: datesOf(next, versions) }),
  }
  return { ...next, keep, metadata }
}

/** If a version becomes the newest again, it keeps its earlier dates, and so still stands for those days and weeks. */
function datesOf(next: RequestRecord, versions: readonly StoredRequest[]): string {
  const same = versions.find((version) => version.id === next.id && isUnreleased(version))
  if (same === undefined) return `${next.createdAt}`
  const isUnchanged = same === versions[0]
  const former = keptTerms(versions).filter(
    ({ version, order }) => version === same && !(isUnchanged && order === same.createdAt),
  )
  return [isUnchanged ? dateOf(same) : next.createdAt, ...former.map(({ order, date }) => `${order}:${date}`)].join(' ')
}

/**
 * Removes the versions that the policy does not keep, oldest first. The leader calls this when a version is pinned, and
 * any peer when it has added one, so that a leader that has failed only delays it.
 */
export async function releaseOutdated(
  deps: AccountDeps,
  { account, name }: Name,
  options: AbortOptions,
): Promise<void> {
  const { store, policy } = deps
  for (let attempt = 0; attempt < VERSIONS_MAX; attempt++) {
    const named = store.tables.named(account, name)
    const versions = versionsOf(store.tables, account, name)
    const retention = retentionOf(versions)
    if (named.isFrozen || (!isCalendar(retention) && retention.last === versions[0]?.keep)) return
    const kept = new Set(keptTerms(versions).map(({ version }) => version))
    const { id } = versions.findLast((version) => !kept.has(version)) ?? {}
    if (id === undefined) return
    const operation = formatOperation(newOperation(deps, 'replace'))
    const seen = { account, name, versions: named.versions }
    await store.commitAll([ifSameVersions(seen, { type: 'remove', account, id, operation })], options)
    await policy.catchUp(options)
  }
}

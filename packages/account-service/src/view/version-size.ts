/** Settles the size and the charge of an uploaded version before its commit (docs/internals/sizing-versions.md). */

import { type CommandOf, likelyBases, possibleBases, versionsOf } from '@cluster/accounts'
import { BACKUP_RETENTION, isCalendar, parseRetention, retentionOf } from '@cluster/accounts/versions'
import { type AbortOptions, type AddOptions, ClusterError, isClusterError, type Pin } from '@cluster/interface'
import { versionId } from '../plan.ts'
import { isBackup } from '../retention.ts'
import type { AccountRequests } from './requests.ts'

export type Sized = Pick<CommandOf<'put'>['request'], 'size' | 'isSizeFinal' | 'difference'>

/** `known` is what the upload itself has found. If no peer can tell more, the leader has all blocks read. */
export async function sizeOfVersion(
  { deps, name: account }: AccountRequests,
  { cid, name, allocations }: Pick<Pin, 'cid' | 'name' | 'allocations'>,
  known: Sized,
  options: AbortOptions,
): Promise<Sized> {
  const { tables } = deps.store
  if (tables.request(account, versionId(account, { name, cid }))?.isSizeFinal) return known
  const [base, fuller] = likelyBases(possibleBases(tables, account, name), known.size ?? 0)
  if (known.isSizeFinal && base === undefined) return known
  const series = known.isSizeFinal ? undefined : versionId(account, { name, cid: '' })
  const { size, added } = await deps.comparer.ask({ cid, series, base: base?.cid }, allocations, options)
  const sized: Sized = size === undefined ? known : { size, isSizeFinal: true }
  const second = fuller && (await deps.comparer.ask({ cid, base: fuller.cid }, allocations, options)).added
  if (fuller !== undefined && second !== undefined && (added === undefined || second < added))
    return { ...sized, difference: { base: fuller.id, bytes: second } }
  return base === undefined || added === undefined ? sized : { ...sized, difference: { base: base.id, bytes: added } }
}

/** Adds to the refusal of a version what would make room for it. */
export function withQuotaAdvice({ deps, name: account }: AccountRequests, given: AddOptions, err: unknown): unknown {
  const { tables } = deps.store
  const { name, keep: asked } = given
  if (asked === undefined || !isClusterError(err, 'QUOTA_EXCEEDED') || err.data.quota === 'replication') return err
  const versions = versionsOf(tables, account, name)
  if (versions.length === 0) return err
  const policy = asked === 'inherit' ? retentionOf(versions) : parseRetention(asked)
  const keep = Math.min(BACKUP_RETENTION.last, versions.length, isCalendar(policy) ? Infinity : policy.last - 1)
  return new ClusterError('QUOTA_EXCEEDED', {
    ...err.data,
    ...(tables.version < 3 && err.data.quota === 'bytes' && { countsVersionsInFull: true }),
    ...(isBackup(versions) && { backup: { name, keep, isCalendar: isCalendar(policy) } }),
  })
}

import { isDeepStrictEqual } from 'node:util'
import { ADMIN_ACCOUNT, ERRORS } from '@cluster/interface'
import { higher } from './combine.ts'
import type { CommandOf, Difference, Outcome } from './commands.ts'
import { outdated, outdatedBy, outdatedByUpload, replacedBy, uploadTargetOf, versionsOf } from './displaced.ts'
import { KEYS } from './keys.ts'
import { checkQuota } from './quota.ts'
import { isListed, isUnreleased, type RequestRecord, type StoredRequest, TIME_MAX } from './records.ts'
import { recordRequest, writeRequest, writeShare } from './request-store.ts'
import { awaitsVerdict, keptShare, shareAfter } from './shares.ts'
import type { Tables } from './tables.ts'
import { needsWrapper } from './target.ts'
import type { Transaction } from './transaction.ts'

const RELISTED = { state: undefined }

export function isOpen(tables: Tables, name: string): boolean {
  const account = tables.account(name)
  return name === ADMIN_ACCOUNT || (account !== undefined && !account.isClosed)
}

export const forOtherContent = ({ id }: RequestRecord): Outcome => ({
  refusal: { code: 'BAD_REQUEST', data: { why: `request ${id} is for other content` } },
})

export function putRequest(tx: Transaction, command: CommandOf<'put'>): Outcome {
  const { tables } = tx
  const { how, replaces, allocations } = command
  const { difference, ...wanted } = command.request
  const { account: name } = wanted
  if (!isOpen(tables, name)) return { refusal: { code: 'ACCOUNT_NOT_FOUND', data: { account: name } } }
  const before = tables.request(name, wanted.id)
  if (before !== undefined && how === 'create') return { request: before }
  if (
    before !== undefined &&
    (before.cid !== wanted.cid ||
      before.mode !== wanted.mode ||
      before.entry !== undefined ||
      (wanted.keep !== undefined && before.name !== wanted.name))
  )
    return forOtherContent(wanted)
  const replaced = replaces === undefined ? undefined : tables.request(name, replaces)
  if (replaces !== undefined && (replaced === undefined || !isListed(replaced)))
    return { refusal: { code: 'REQUEST_NOT_FOUND', data: { id: replaces } } }

  const asked = { ...(before && how === 'extend' ? extended(before, wanted) : wanted) }
  asked.createdAt = createdAtOf(tables, command, before)
  const updated = withProgress(tx, asked, before, replaces ?? before?.replaces)
  const after: StoredRequest = command.ignoresQuota ? { ...updated, isRestored: true } : updated
  const displaced = () => displacedBy(tables, after, command)
  const offered = before && isUnreleased(before) ? undefined : difference
  const share = offered ? shareAfter(tables, after, offered) : keptShare(before, after)
  const write = { before, after: { ...after, share }, displaced }
  const { refusal, credit } = command.ignoresQuota ? {} : checkQuota(tables, write)
  if (refusal !== undefined) return { refusal }

  const isRecorded = before !== undefined && differs(before, after) && recordRequest(tx, 'overwrite', before)
  if (replaced !== undefined)
    writeRequest(
      tx,
      replaced,
      isUnreleased(replaced) ? { ...replaced, state: 'replaced', replacedBy: after.id } : retired(replaced),
    )
  writeRequest(tx, before, { ...after, credit }, { allocations, time: wanted.createdAt })
  compareVersion(tx, after, offered)
  if (after.keep !== undefined) configureName(tx, after, { isFrozen: how === 'restore' })
  settleOlder(tx, after)
  return { request: after, isRecorded }
}

export function removeRequest(tx: Transaction, command: CommandOf<'remove'>): Outcome {
  const { account, id, ifRetired, ifExpiresAt } = command
  const request = tx.tables.request(account, id)
  if (request === undefined || (ifRetired && request.state !== 'retired')) return {}
  if (ifExpiresAt !== undefined && request.expiresAt !== ifExpiresAt) return {}
  tx.operation = request.retiredIn ?? tx.operation
  const isRecorded = recordRequest(tx, 'unpin', request)
  writeRequest(tx, request, undefined)
  // An expiry is no decision about the replaced request, so that one is listed again. A part's slot may be taken.
  const relists = ifExpiresAt !== undefined && request.entry === undefined
  setReplaced(tx, request, relists ? RELISTED : { state: 'retired', retiredIn: tx.operation })
  return { request, isRecorded }
}

export function reportRequest(tx: Transaction, command: CommandOf<'report'>): Outcome {
  const { account, id, replicationFactorMin, status, error } = command
  const before = tx.tables.request(account, id)
  if (before?.replicationFactorMin !== replicationFactorMin) return {}
  if (before.status === 'pinned' || !isUnreleased(before) || before.state === 'retired') return {}
  const size = before.isSizeFinal || command.size === undefined ? before.size : Math.max(before.size ?? 0, command.size)
  const reported: StoredRequest = { ...before, status, error, size, ...(status === 'pinned' && { isSizeFinal: true }) }
  const displaced = () => displacedBy(tx.tables, reported)
  // The write of an entry has been acknowledged, so nothing releases it.
  const mayFail = before.entry === undefined
  const { refusal, credit } = mayFail
    ? checkQuota(tx.tables, { before, after: reported, displaced })
    : { credit: before.credit }
  const why = refusal ? ERRORS.QUOTA_EXCEEDED.text(refusal.data) : mayFail && command.releases ? error : undefined
  const after = why === undefined ? { ...reported, credit } : released(before, why)
  writeRequest(tx, before, after)
  settleOlder(tx, after)
  return { request: after }
}

export function restoreFailure(tx: Transaction, { request, error }: CommandOf<'failed'>): Outcome {
  const { account, id } = request
  if (!isOpen(tx.tables, account)) return { refusal: { code: 'ACCOUNT_NOT_FOUND', data: { account } } }
  if (tx.tables.request(account, id) !== undefined) return {}
  const createdAt = createdAtOf(tx.tables, { request, how: 'restore' }, undefined)
  const restored = released({ ...request, createdAt, status: 'failed', isRestored: true }, error)
  writeRequest(tx, undefined, restored)
  if (restored.keep !== undefined) configureName(tx, restored, { isFrozen: true })
  return { request: restored }
}

/** Checks no quota, since it only lowers a charge. */
export function recordComparison(tx: Transaction, { account, id, difference }: CommandOf<'compared'>): Outcome {
  const version = tx.tables.request(account, id)
  if (version !== undefined && !awaitsVerdict(versionsOf(tx.tables, account, version.name)))
    compareVersion(tx, version, difference)
  return {}
}

function compareVersion(tx: Transaction, { account, id }: StoredRequest, difference: Difference | undefined): void {
  const version = difference && tx.tables.request(account, id)
  if (difference === undefined || version === undefined) return
  const share = shareAfter(tx.tables, version, difference)
  if (share !== undefined && !isDeepStrictEqual(share, version.share)) writeShare(tx, version, share)
}

/** Any write charges a request by the current rules. */
export function recountRequests(tx: Transaction, { account, ids }: CommandOf<'recount'>): Outcome {
  for (const id of ids) {
    const request = tx.tables.request(account, id)
    if (!request?.sharesCharge) writeRequest(tx, request, request)
  }
  return {}
}

/** Whether the options that a user controls differ. */
export const differs = (a: RequestRecord, b: RequestRecord): boolean => differingOptions(a, b).length > 0

const OPTIONS: readonly (readonly [string, (request: RequestRecord) => unknown])[] = [
  ['name', ({ name }) => name],
  ['replication', ({ replicationFactorMin: min, replicationFactorMax: max }) => [min, max]],
  ['expiry', ({ expiresAt }) => expiresAt],
  ['metadata', ({ metadata }) => metadata],
  ['origins', ({ origins }) => origins],
  ['version', ({ keep, createdAt }) => keep && [keep, createdAt]],
]

export const optionsOf = (request: RequestRecord): readonly unknown[] => OPTIONS.map(([, of]) => of(request))

export const differingOptions = (a: RequestRecord, b: RequestRecord): readonly string[] =>
  OPTIONS.filter(([, of]) => !isDeepStrictEqual(of(a), of(b))).map(([name]) => name)

/** A token that may not unpin must not be able to shorten or weaken a request either. */
const extended = (before: RequestRecord, wanted: RequestRecord): RequestRecord => ({
  ...wanted,
  name: wanted.name || before.name,
  metadata: Object.keys(wanted.metadata).length > 0 ? wanted.metadata : before.metadata,
  replicationFactorMin: higher(before.replicationFactorMin, wanted.replicationFactorMin),
  replicationFactorMax: higher(before.replicationFactorMax, wanted.replicationFactorMax),
  expiresAt: before.expiresAt && wanted.expiresAt && Math.max(before.expiresAt, wanted.expiresAt),
})

/** Clients paginate by creation time, so it must be unique, and later than all that they may have seen. */
export function createdAtOf(
  tables: Tables,
  { request, how }: Pick<CommandOf<'put'>, 'request' | 'how'>,
  before: StoredRequest | undefined,
): number {
  const { account, name, createdAt, keep } = request
  if (how === 'restore' && tables.requestAt(account, createdAt) === undefined) return createdAt
  // Setting a name to an older version makes that version the newest.
  const isRollback =
    keep !== undefined && how !== 'restore' && tables.named(account, name).versions[0] !== before?.createdAt
  // Repeating a released request starts over.
  if (before !== undefined && !isRollback && (how === 'restore' || isUnreleased(before))) return before.createdAt
  const { latest } = tables.usage(account)
  let free = Math.min(Math.max(createdAt, latest + 1), TIME_MAX)
  while (free <= latest && tables.requestAt(account, free) !== undefined) free--
  return free
}

/** Keeps what is known about the content of an earlier request, unless more is asked for now. */
export function withProgress(
  tx: Transaction,
  asked: RequestRecord,
  before: StoredRequest | undefined,
  replaces: string | undefined,
): StoredRequest {
  const request: StoredRequest = { ...asked, replaces, status: 'queued' }
  if (before === undefined || !isUnreleased(before))
    return needsWrapper(asked.account, tx.pin(asked.cid)) ? { ...request, isWrapped: true } : request
  const { size, isSizeFinal } = asked.isSizeFinal && !before.isSizeFinal ? asked : before
  const [had, min] = [before.replicationFactorMin, asked.replicationFactorMin]
  // A request for all peers was confirmed by those that were up, which may have been only one.
  const isPinned = before.status === 'pinned' && (min === had || (min > 0 && min <= Math.max(had, 1)))
  return { ...request, size, isSizeFinal, isWrapped: before.isWrapped, status: isPinned ? 'pinned' : 'queued' }
}

const released = (request: StoredRequest, error: string): StoredRequest => ({
  ...request,
  status: 'failed',
  state: 'released',
  error,
  size: undefined,
  isSizeFinal: undefined,
})

/** A released request holds nothing, but a retired one would. So a released one is removed on the spot. */
const retired = (request: StoredRequest): StoredRequest | undefined =>
  isUnreleased(request) ? { ...request, state: 'retired' } : undefined

/** The requests that go away once `request` is pinned. `put` is the command that is about to write it, if any. */
export function displacedBy(tables: Tables, request: StoredRequest, put?: CommandOf<'put'>): readonly StoredRequest[] {
  const { account, name, keep } = request
  const find = (id: string | undefined) => (id === undefined ? undefined : tables.request(account, id))
  if (keep === undefined)
    return request.replaces === undefined
      ? outdatedByUpload(tables, request)
      : replacedBy(tables, request, find(put?.replaces))
  const named = tables.named(account, name)
  if (!isListed(request) || (put === undefined ? named.isFrozen : put.how === 'restore')) return []
  const upload = find(put?.upload)
  const versions = outdatedBy(tables, request, put === undefined ? named.keep : keep)
  return upload !== undefined && uploadTargetOf(upload) === name ? [upload, ...versions] : versions
}

/** Decides about the requests that `request` replaces, after its status may have changed. */
export function settleOlder(tx: Transaction, request: StoredRequest): void {
  if (request.status === 'pinned') setReplaced(tx, request, { state: 'retired' })
  if (request.state === 'released') setReplaced(tx, request, RELISTED)
  if (request.keep !== undefined) retireVersions(tx, request)
}

/** Retires or relists the request that waits for this one. Its own predecessor follows when it is removed. */
export function setReplaced(
  tx: Transaction,
  { account, id, replaces }: StoredRequest,
  change: Pick<StoredRequest, 'state' | 'retiredIn'>,
): void {
  const replaced = replaces === undefined ? undefined : tx.tables.request(account, replaces)
  if (replaced?.state === 'replaced' && replaced.replacedBy === id)
    writeRequest(tx, replaced, { ...replaced, ...change })
}

/** A name has the `keep` of the version that was last written as its newest, even after that version is removed. */
function configureName(tx: Transaction, { account, name }: StoredRequest, { isFrozen }: { isFrozen: boolean }): void {
  const { versions } = tx.tables.named(account, name)
  const { keep } = tx.tables.requestAt(account, versions[0] ?? 0) ?? {}
  if (keep !== undefined) tx.set(KEYS.versions(account, name), { versions, keep, isFrozen })
}

function retireVersions(tx: Transaction, { account, name }: StoredRequest): void {
  const { keep, isFrozen } = tx.tables.named(account, name)
  if (isFrozen) return
  for (const version of outdated(versionsOf(tx.tables, account, name), keep))
    writeRequest(tx, version, retired(version))
}

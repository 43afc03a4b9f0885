import { chargeChange } from './charges.ts'
import { type Placing, updateHold } from './combine.ts'
import { indexKeysOf, KEYS, requestKey } from './keys.ts'
import {
  type Former,
  hasContent,
  isListed,
  isUnreleased,
  isWorthKeeping,
  recordOf,
  type Share,
  type StoredRequest,
} from './records.ts'
import { canShare, dependentsOf, inheritedShare, keptShare } from './shares.ts'
import { updateSlot } from './slots.ts'
import { targetOf } from './target.ts'
import type { Transaction } from './transaction.ts'

type Maybe = StoredRequest | undefined

/**
 * The only place that writes a request. It keeps the indexes, slots, usage and pin in step. `placing` is set if the
 * account has just asked for the request, and rewrites the pin even if nothing changes, so that peers retry it.
 * A version keeps the share that it has.
 */
export function writeRequest(tx: Transaction, seen: Maybe, written: Maybe, placing?: Placing): void {
  // The version may have inherited a charge since the caller has read it.
  const before = seen?.share === undefined ? seen : tx.tables.requestAt(seen.account, seen.createdAt)
  write(tx, before, written && { ...written, share: keptShare(before, written) }, placing)
  if (before === undefined || canShare(written)) return
  for (const heir of dependentsOf(tx.tables, before)) writeShare(tx, heir, inheritedShare(heir, before))
}

export const writeShare = (tx: Transaction, version: StoredRequest, share: Share): void =>
  write(tx, version, { ...version, share })

function write(tx: Transaction, before: Maybe, written: Maybe, placing?: Placing): void {
  const after = written && tx.tables.version > 1 ? withCharge(written) : written
  const subject = after ?? before
  if (subject === undefined) return
  const hasMoved = before?.createdAt !== after?.createdAt
  if (before !== undefined && hasMoved) tx.set(requestKey(before), undefined, before)
  if (after !== undefined) tx.set(requestKey(after), after, hasMoved ? undefined : before)
  if (hasMoved) tx.set(KEYS.id(subject.account, subject.id), after?.createdAt)

  const stale = new Set(before && indexKeysOf(before))
  for (const key of after ? indexKeysOf(after) : []) if (!stale.delete(key)) tx.setIndex(key, true)
  for (const key of stale) tx.setIndex(key, false)

  updateUsage(tx, subject.account, before, after)
  updateVersions(tx, subject, before, after)
  updateSlot(tx, before, after)
  if (!hasContent(subject)) return
  const [held, holds] = [before, after].map((request) => (request && isUnreleased(request) ? request : undefined))
  if ((held === undefined) !== (holds === undefined) || (placing && holds))
    updateHold(tx, targetOf(subject).cid, { before: held, after: holds }, placing)
}

/** A request has no credit once it has succeeded or failed. */
function withCharge(request: StoredRequest): StoredRequest {
  const isSettled = request.status === 'pinned' || request.state === 'retired' || !isUnreleased(request)
  return { ...request, sharesCharge: true, credit: isSettled ? undefined : request.credit }
}

function updateUsage(tx: Transaction, account: string, before: Maybe, after: Maybe): void {
  const usage = { ...tx.tables.usage(account) }
  const count = (request: Maybe, sign: 1 | -1) => {
    if (request === undefined) return
    usage.pins += sign
    usage.credit = (usage.credit ?? 0) + sign * (request.credit ?? 0) || undefined
    if (request.entry !== undefined) usage.entries = (usage.entries ?? 0) + sign || undefined
    if (isListed(request)) usage[request.status] += sign
  }
  count(before, -1)
  count(after, 1)
  const { bytes, sizes } = chargeChange(tx.tables, [before], after)
  usage.bytes += bytes
  for (const [cid, counts] of sizes) tx.set(KEYS.sizes(account, cid), counts.size === 0 ? undefined : [...counts])
  usage.latest = Math.max(usage.latest, after?.createdAt ?? 0)
  tx.set(KEYS.usage(account), usage)
}

function updateVersions(tx: Transaction, { account, name }: StoredRequest, before: Maybe, after: Maybe): void {
  const [was, is] = [before, after].map((request) =>
    request?.keep !== undefined && isListed(request) ? request.createdAt : undefined,
  )
  if (was === is) return
  const named = tx.tables.named(account, name)
  const others = named.versions.filter((createdAt) => createdAt !== was)
  const versions = is === undefined ? others : [...others, is].sort((a, b) => b - a)
  tx.set(KEYS.versions(account, name), versions.length === 0 ? undefined : { ...named, versions })
}

/** Adds the history entry of the current log entry. Call this before the change. Returns whether it has. */
export function recordRequest(tx: Transaction, change: Former['change'], request: StoredRequest): boolean {
  const { operation } = tx
  if (operation === undefined || !isWorthKeeping(request)) return false
  const generation = tx.tables.account(request.account)?.createdAt ?? 0
  const allocations = tx.pin(targetOf(request).cid)?.allocations ?? []
  writeFormer(tx, request.account, tx.index, { operation, change, generation, request: recordOf(request), allocations })
  return true
}

/** What an entry counts towards `StoredUsage.history`: one for each KiB that it has begun. */
export const weightOf = (former: Former): number => Math.ceil(JSON.stringify(former).length / 1_024)

/** Adds a history entry or, without `former`, drops it. */
export function writeFormer(tx: Transaction, account: string, index: number, former?: Former): void {
  const entry = former ?? tx.tables.former(account, index)
  if (entry === undefined) return
  const { operation } = entry
  tx.set(KEYS.history(account, index), former)
  tx.setIndex(KEYS.operation(operation.slice(0, 12), account, index), former !== undefined)
  const usage = tx.tables.usage(account)
  tx.set(KEYS.usage(account), { ...usage, history: usage.history + (former === undefined ? -1 : 1) * weightOf(entry) })
}

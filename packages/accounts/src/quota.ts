/**
 * Decides whether a write fits the quota. An account that is over a lowered quota can still change and remove its
 * requests. A replacement is judged by the state after it, and meanwhile an account may hold up to twice its quota.
 */

import { chargeChange, chargeOf, ownCharge } from './charges.ts'
import { higher } from './combine.ts'
import type { Refusal } from './commands.ts'
import { uploadTargetOf } from './displaced.ts'
import { isUnreleased, type StoredRequest } from './records.ts'
import { bytesChange } from './shares.ts'
import type { Tables } from './tables.ts'

/** Even an account with a quota of one pin must be able to replace a replacement that is stuck. */
const EXTRA_PINS_MIN = 10

export interface Write {
  readonly before: StoredRequest | undefined
  readonly after: StoredRequest
  /** The requests that go away once `after` is pinned. It is only called if the answer matters. */
  readonly displaced: () => readonly StoredRequest[]
}

interface Verdict {
  readonly refusal?: Extract<Refusal, { code: 'QUOTA_EXCEEDED' }>
  /** The `credit` of the request, if it is accepted. */
  readonly credit?: number | undefined
}

const exceeded = (quota: 'pins' | 'bytes' | 'replication', limit: number, needed: number): Verdict => ({
  refusal: { code: 'QUOTA_EXCEEDED', data: { quota, limit, needed } },
})

const startsHolding = ({ before }: Write): boolean => before === undefined || !isUnreleased(before)

/** Content of unknown size takes at least one byte. */
const sizeAfter = (write: Write): number => write.after.size ?? Number(startsHolding(write))

/** The bytes that an account gets back if the requests are removed. */
export const bytesFreedBy = (tables: Tables, requests: readonly StoredRequest[]): number =>
  Math.max(0, -bytesChange(tables, requests))

export function checkQuota(tables: Tables, write: Write): Verdict {
  const { before, after } = write
  const { replication, pins: pinLimit, bytes: byteLimit } = tables.account(after.account)?.quota ?? {}
  const max = after.replicationFactorMax
  if (replication !== undefined && higher(replication, max) !== replication && max !== before?.replicationFactorMax)
    return exceeded('replication', replication, max)
  const { pins } = tables.usage(after.account)
  if (before === undefined && pinLimit !== undefined && pins >= pinLimit) {
    const isReplacement = tables.version > 1 && write.displaced().length > 0
    if (!isReplacement || pins >= pinLimit + Math.max(pinLimit, EXTRA_PINS_MIN))
      return exceeded('pins', pinLimit, pins + 1)
  }
  if (byteLimit === undefined) return {}
  return tables.version > 1 ? checkBytes(tables, byteLimit, write) : checkBytesOfVersion1(tables, byteLimit, write)
}

function checkBytes(tables: Tables, limit: number, write: Write): Verdict {
  const { before, after } = write
  const sized: StoredRequest = { ...after, size: sizeAfter(write), sharesCharge: true }
  const growth = chargeChange(tables, [before], sized).bytes
  if (growth <= 0 && !isRecheckDue(write)) return { credit: before?.credit }

  const displaced = write.displaced()
  const { bytes, credit = 0 } = tables.usage(after.account)
  if (growth > 0 && bytes + growth > 2 * limit) return exceeded('bytes', limit, bytes + growth)
  const gone = [before, ...displaced]
  const othersCredit = gone.reduce((sum, request) => sum - (request?.credit ?? 0), credit)
  // A credit assumes that its content is freed if the replacement fails, which another request for the CID prevents.
  const shared = chargeOf(tables, after) + chargeChange(tables, [before]).bytes
  // Two versions that inherit one charge only seem to need more room, until the leader has compared them.
  const growthWithout = (requests: readonly StoredRequest[]) =>
    Math.min(growth, bytesChange(tables, [before, ...requests], sized))
  const needed = bytes - Math.max(0, othersCredit - shared) + growthWithout(displaced)
  // Temporary uploads and credited bytes were only accepted for a while, so they make no room for anything else.
  const lasting = displaced.filter((request) => uploadTargetOf(request) === undefined)
  const freedAtMost = after.share === undefined ? bytesFreedBy(tables, lasting) : growth - growthWithout(lasting)
  const freed = lasting.reduce((sum, request) => sum - (request.credit ?? 0), freedAtMost)
  const isNoLarger = freed >= Math.max(ownCharge(sized), chargeOf(tables, after))
  if (needed > limit && !isNoLarger) return exceeded('bytes', limit, needed)
  // Only the bytes that this request adds are freed if it fails.
  const added = growth - chargeChange(tables, [before]).bytes
  const earnsCredit = after.size !== undefined && uploadTargetOf(after) === undefined
  return { credit: (earnsCredit && Math.max(0, Math.min(added, freed))) || undefined }
}

/** These writes may add no bytes, but could keep bytes for good that were only accepted for the time of a replacement. */
function isRecheckDue(write: Write): boolean {
  const { before, after } = write
  if (before === undefined || startsHolding(write)) return true
  if (before.state !== undefined && after.state === undefined) return true
  if (uploadTargetOf(before) !== undefined && uploadTargetOf(after) === undefined) return true
  return after.status === 'pinned' && (before.credit !== undefined || (after.size ?? 0) > (before.size ?? 0))
}

/** Logs of version 1 are still replayed, so this must never change. */
function checkBytesOfVersion1(tables: Tables, limit: number, write: Write): Verdict {
  const growth = sizeAfter(write) - (write.before?.size ?? 0)
  const needed = tables.usage(write.after.account).bytes + growth
  return growth > 0 && needed > limit ? exceeded('bytes', limit, needed) : {}
}

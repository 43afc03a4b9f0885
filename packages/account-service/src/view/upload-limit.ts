import { bytesFreedBy, type StoredRequest, scanRequests } from '@cluster/accounts'
import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { AccountStore } from '../store.ts'
import type { UploadOwner } from '../upload-owner.ts'

/** For an account with more requests, its total usage stands in for the size of the largest. */
const SCANNED_MAX = 1_000

interface Context {
  /** What the account's other running uploads have sent. */
  othersBytes(): number
  /** The versions of a named pin that the upload will take the place of. */
  readonly displaced: readonly StoredRequest[]
  /** The versions whose blocks the upload can use without a charge. Only the commit knows how many it does use. */
  readonly bases: readonly StoredRequest[]
}

/**
 * Limits how much an upload may send.
 *
 * Repeating an upload costs no quota, but a repeat can only be recognized by its root, which comes last. So an upload
 * may exceed a quota while it is no larger than content that the account has, and the commit decides. Throws
 * QUOTA_EXCEEDED if no upload can succeed.
 */
export async function uploadLimit(
  store: AccountStore,
  name: string,
  { othersBytes, displaced, bases }: Context,
  options: AbortOptions,
): Promise<Pick<UploadOwner, 'bytesMax' | 'assertFits' | 'isAtLimit'>> {
  const { quota } = store.account(name)
  const usage = store.tables.usage(name)
  const shared = Math.max(0, ...bases.map(({ size = 0 }) => size))
  const freed = bytesFreedBy(store.tables, displaced) + shared
  const room = quota.bytes === undefined ? Number.MAX_SAFE_INTEGER : Math.max(0, quota.bytes - usage.bytes + freed)
  const repeatMax = room < usage.bytes ? await largestSize(store, name, options) : 0
  const assertFits = (bytes: number) => {
    const { quota } = store.account(name)
    const { pins, pinned, bytes: used } = store.tables.usage(name)
    // The size of a request is certain only once it is pinned.
    const isNew = pins === 0 || (pinned === pins && bytes > used)
    if (quota.pins !== undefined && pins >= quota.pins && isNew && displaced.length === 0)
      throw new ClusterError('QUOTA_EXCEEDED', { quota: 'pins', limit: quota.pins, needed: pins + 1 })
    const running = othersBytes() + bytes
    const needed = used - freed + running
    if (quota.bytes !== undefined && needed > quota.bytes && running > repeatMax)
      throw new ClusterError('QUOTA_EXCEEDED', { quota: 'bytes', limit: quota.bytes, needed })
  }
  // Content of unknown size takes at least one byte, unless it is a repeat.
  if (usage.pins === 0) assertFits(1)
  const isAtLimit = room <= shared || usage.pins >= (quota.pins ?? Number.POSITIVE_INFINITY)
  return { bytesMax: Math.max(room, repeatMax), assertFits, isAtLimit }
}

async function largestSize({ rows, tables }: AccountStore, name: string, options: AbortOptions): Promise<number> {
  const { pins, bytes } = tables.usage(name)
  if (pins > SCANNED_MAX) return bytes
  let largest = 0
  for await (const chunk of scanRequests(rows, name, options))
    for (const { size = 0 } of chunk) largest = Math.max(largest, size)
  return largest
}

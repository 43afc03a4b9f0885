import { bytesFreedBy, type StoredRequest, scanRequestsAndEntries } from '@cluster/accounts'
import { type AbortOptions, ClusterError } from '@cluster/interface'
import type { AccountStore } from '../store.ts'
import type { UploadOwner } from '../upload-owner.ts'

/** For an account with more requests, its total usage stands in for the size of the largest. */
const SCANNED_MAX = 1_000

/** For each account, the bytes of its running uploads through this peer. They share what is left of its quota. */
export type RunningBytes = Map<string, number>

/** Counts the blocks of one upload against the quota, until the state machine does. */
export interface Meter extends Disposable {
  readonly limit: Pick<UploadOwner, 'bytesMax' | 'assertFits' | 'isAtLimit' | 'onBlock'>
  /** What the upload has sent so far. */
  readonly bytes: number
  /** Call this right before a request of this size is committed. */
  handOver(size: number): void
}

interface Context {
  /** The versions of a named pin that the upload will take the place of. */
  readonly displaced: readonly StoredRequest[]
  /** The versions whose blocks the upload can use without a charge. Only the commit knows how many it does use. */
  readonly bases: readonly StoredRequest[]
}

/** Throws QUOTA_EXCEEDED if no upload can succeed. */
export async function openMeter(
  store: AccountStore,
  running: RunningBytes,
  name: string,
  context: Context,
  options: AbortOptions,
): Promise<Meter> {
  let own = 0
  const count = (bytes: number): void => {
    const total = (running.get(name) ?? 0) + bytes
    own += bytes
    if (total === 0) running.delete(name)
    else running.set(name, total)
  }
  const othersBytes = () => (running.get(name) ?? 0) - own
  const limit = await uploadLimit(store, name, { ...context, othersBytes }, options)
  const onBlock = ({ length }: Uint8Array) => {
    count(length)
    limit.assertFits(own)
  }
  return {
    limit: { ...limit, onBlock },
    get bytes() {
      return own
    },
    handOver: (size) => count(-Math.min(own, size)),
    [Symbol.dispose]: () => count(-own),
  }
}

/**
 * Limits how much an upload may send.
 *
 * Repeating an upload costs no quota, but a repeat can only be recognized by its root, which comes last. So an upload
 * may exceed a quota while it is no larger than content that the account has, and the commit decides.
 */
async function uploadLimit(
  store: AccountStore,
  name: string,
  { othersBytes, displaced, bases }: Context & { othersBytes(): number },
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
    const { pins, pinned, entries = 0, bytes: used } = store.tables.usage(name)
    // The size of a request is certain only once it is pinned, and that of an entry from the start.
    const isNew = pins === 0 || (pinned + entries === pins && bytes > used)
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
  for await (const chunk of scanRequestsAndEntries(rows, name, options))
    for (const { size = 0 } of chunk) largest = Math.max(largest, size)
  return largest
}

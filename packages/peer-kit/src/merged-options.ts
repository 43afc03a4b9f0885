/**
 * Merges the options of an upload or a restore into a pin or a request that exists. The result may expire later and have
 * more replicas, but never loses its name, expires sooner or has fewer (docs/reference/apis.md#content-that-is-pinned-already).
 */

import { higher } from '@cluster/accounts'
import {
  type Clock,
  kindOf,
  millisOf,
  type Pin,
  PinKey,
  pinMarks,
  publishedMark,
  publishedUntil,
  withOwnCid,
} from '@cluster/interface'
import { isPast } from './time.ts'

/** What pins and requests have in common. */
type Options = Pick<Pin, 'name' | 'metadata' | 'origins' | 'replicationFactorMin' | 'replicationFactorMax'>

/** These describe one write, or schedule the end of its pin, so no other write inherits them. */
const MARKS_OF_A_WRITE: readonly string[] = [
  PinKey.addedAt,
  PinKey.adopted,
  PinKey.following,
  PinKey.incomplete,
  PinKey.loss,
  PinKey.replacedBy,
  PinKey.savedMounts,
  PinKey.search,
  PinKey.uploadFor,
  PinKey.uploadKeep,
  PinKey.versionOf,
]
const CLUSTER_KEYS: readonly string[] = Object.values(PinKey)

const without = ({ metadata }: Options, isLeftOut: (key: string) => boolean): Options['metadata'] =>
  Object.fromEntries(Object.entries(metadata).filter(([key]) => !isLeftOut(key)))

/** The later of two expiries, where undefined is never. */
export const laterExpiry = <T extends bigint | number>(a: T | undefined, b: T | undefined): T | undefined =>
  a === undefined || b === undefined ? undefined : a > b ? a : b

const merged = (existing: Options, wanted: Options, metadata: Options['metadata']): Options => ({
  name: existing.name || wanted.name,
  metadata,
  origins: [...new Set([...existing.origins, ...wanted.origins])],
  replicationFactorMin: higher(existing.replicationFactorMin, wanted.replicationFactorMin),
  replicationFactorMax: higher(existing.replicationFactorMax, wanted.replicationFactorMax),
})

/**
 * If both have a key, the existing value stays, unless the key is reserved: then the newer write decides. A pin that has
 * a name also keeps the file name of its downloads.
 */
function mergedWithNewer(existing: Options, wanted: Options): Options {
  const newer = without(wanted, (key) => key === PinKey.fileName && existing.name !== '')
  return merged(existing, wanted, {
    ...newer,
    ...without(existing, (key) => MARKS_OF_A_WRITE.includes(key) || (CLUSTER_KEYS.includes(key) && key in newer)),
  })
}

/** Whether a write must merge with a pin. An expired or temporary one is about to be removed, and is overwritten. */
export const isLasting = (pin: Pin | undefined, clock: Pick<Clock, 'now'>): pin is Pin =>
  pin !== undefined && !isPast(pin.expireAt, clock) && kindOf(pin) !== 'upload'

/** The result of an upload, or of an account's pin by CID. The replication factors of `wanted` must be filled in. */
export function mergedPin(existing: Pin, wanted: Pin): Pin {
  const options = mergedWithNewer(existing, wanted)
  // The pins of a name are sorted by `addedAt`. If the write asked for another name than the pin keeps, it must not make
  // the pin the newest of that name, so the existing time stays.
  const addedAt = without(existing, (key) => key !== PinKey.addedAt || options.name === wanted.name)
  const pin = {
    ...wanted,
    ...options,
    metadata: { ...options.metadata, ...addedAt },
    expireAt: laterExpiry(existing.expireAt, wanted.expireAt),
  }
  if (pinMarks(wanted).published === undefined) return withLinkEndOf(existing, pin)
  // If the write publishes the CID and has an expiry, the link ends then, even if the merged pin lasts longer.
  const expiresAt = Math.max(endOf(wanted), Math.min(endOf(existing), publishedUntil(existing) ?? 0))
  return withLinkEndOf({ metadata: {}, expiresAt }, { ...pin, metadata: withOwnCid(pin.cid, pin.metadata) })
}

/** Whether writing `pin` without a merge would rename `existing`, make it expire sooner, or lower its replication. */
export function takesFrom(existing: Pin, pin: Pin): boolean {
  const merged = mergedPin(existing, pin)
  return (['name', 'expireAt', 'replicationFactorMin', 'replicationFactorMax'] as const).some(
    (key) => merged[key] !== pin[key],
  )
}

/** A pin has `expireAt`, and a request `expiresAt`. */
type Expiring = Pick<Pin, 'metadata'> & { expireAt?: bigint | undefined; expiresAt?: number | undefined }
type Marked = Expiring & Pick<Pin, 'cid'>

const endOf = ({ expireAt, expiresAt = Infinity }: Expiring): number =>
  expireAt === undefined ? expiresAt : millisOf(expireAt)

/** A link ends with its pin or request. If `merged` outlives `existing`, its link still ends when it would have. */
export function withLinkEndOf<T extends Marked>(existing: Expiring, merged: T): T {
  const end = endOf(existing)
  if (Math.min(endOf(merged), publishedUntil(merged) ?? 0) <= end) return merged
  return { ...merged, metadata: { ...merged.metadata, [PinKey.published]: publishedMark(merged.cid, end) } }
}

/** For a restore: `wanted` comes from a pinset backup, so the existing metadata wins. */
export const mergedWithOlder = (existing: Options, wanted: Options): Options =>
  merged(existing, wanted, { ...without(wanted, (key) => MARKS_OF_A_WRITE.includes(key)), ...existing.metadata })

/** Gives a former pin or request the link that `current` has now, with its end, or none. */
export function withLinkOf<T extends Marked>(current: Expiring | undefined, former: T): T {
  const { [PinKey.published]: before, ...metadata } = former.metadata
  const now = current && pinMarks(current).published
  if (current === undefined || now === undefined) return before === undefined ? former : { ...former, metadata }
  return withLinkEndOf(
    current,
    now === before ? former : { ...former, metadata: { ...metadata, [PinKey.published]: now } },
  )
}

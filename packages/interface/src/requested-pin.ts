/** While accounts request a CID, its pin combines their needs with the administrator's own pin, if there is one. */

import { modeOfDepth, type Pin } from './pin.ts'
import { PinKey, wordsOf } from './pin-kinds.ts'
import { withoutNamedPins } from './pin-names.ts'

type Marked = Pick<Pin, 'cid' | 'metadata'>

const SECOND = 1_000_000_000n
/** Follows the requesters, and is no valid name of an account. A key of its own would add an index entry to each pin. */
const OBJECTS = '(objects)'

/** Some of the accounts that request a pin, the latest first. Empty if no account does. */
export const requestersOf = (pin: Marked): readonly string[] =>
  wordsOf(pin, PinKey.requestedBy)?.filter((word) => word !== OBJECTS) ?? []

/** Whether nothing but objects of buckets, or parts of their uploads, needs a pin. */
export const holdsOnlyObjects = (pin: Marked): boolean => wordsOf(pin, PinKey.requestedBy)?.at(-1) === OBJECTS

/** Removes the record of requests, so that the pin with all its options is the administrator's own. */
export function withoutRequesters<T extends Marked>(pin: T): T {
  if (pin.metadata[PinKey.requestedBy] === undefined) return pin
  const { [PinKey.requestedBy]: _, [PinKey.ownOptions]: __, ...metadata } = pin.metadata
  return { ...pin, metadata }
}

/** The pin as it would be without requests. Undefined if only requests need the CID. */
export function ownPinOf(pin: Pin): Pin | undefined {
  if (requestersOf(pin).length === 0) return pin
  const own = wordsOf(pin, PinKey.ownOptions)?.map(Number)
  if (own === undefined) return undefined
  if (!own.every(Number.isSafeInteger)) return withoutRequesters(pin)
  const [replicationFactorMin = 0, replicationFactorMax = 0, maxDepth = -1, expiry = 0, origins = 0] = own
  return {
    ...withoutRequesters(pin),
    replicationFactorMin,
    replicationFactorMax,
    maxDepth,
    mode: modeOfDepth(maxDepth),
    expireAt: expiry === 0 ? undefined : BigInt(expiry) * SECOND,
    origins: pin.origins.slice(0, origins),
  }
}

/** A pin that an API has returned, as ordinary pins without the metadata that the cluster adds for requests and names. */
export interface PinViews {
  /** What the peers pin. Pinning it would make all of its options the administrator's. */
  readonly effective: Pin
  /** The administrator's pin, which is what an edit or an unpin changes. Undefined if only requests need the CID. */
  readonly own: Pin | undefined
  /** Some of the accounts that request the CID, the latest first. */
  readonly requesters: readonly string[]
}

export function pinViews(listed: Pin): PinViews {
  const pin = withoutNamedPins(listed)
  return { effective: withoutRequesters(pin), own: ownPinOf(pin), requesters: requestersOf(pin) }
}

/** Records in `combined` who requests it, and how to get `own` back. Its origins must start with those of `own`. */
export function withRequesters(
  combined: Pin,
  requesters: readonly string[],
  own: Pin | undefined,
  { areObjects = false } = {},
): Pin {
  const { cid } = combined
  const words = areObjects && own === undefined ? [...requesters, OBJECTS] : requesters
  const metadata = { ...combined.metadata, [PinKey.requestedBy]: `${cid} ${words.join(' ')}` }
  if (own === undefined) return { ...combined, metadata }
  const { replicationFactorMin: min, replicationFactorMax: max, maxDepth, expireAt = 0n, origins } = own
  const options = `${cid} ${min} ${max} ${maxDepth} ${expireAt / SECOND} ${origins.length}`
  return { ...combined, metadata: { ...metadata, [PinKey.ownOptions]: options } }
}

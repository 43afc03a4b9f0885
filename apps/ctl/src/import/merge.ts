import { isDeepStrictEqual } from 'node:util'
import { isUnsetTime, modeOfDepth, type Pin, type PinOptions, PinType, type UnixNanos } from '@cluster/interface'

/** The pinset keeps whole seconds. */
const wholeSeconds = (time: UnixNanos): UnixNanos => time - (time % 1_000_000_000n)

const later = (a: UnixNanos | undefined, b: UnixNanos | undefined): UnixNanos | undefined => {
  if (isUnsetTime(a) || isUnsetTime(b)) return undefined
  return a > b ? a : b
}

const isEmpty = (metadata: Pin['metadata']): boolean => Object.keys(metadata).length === 0

/** The options of a pin of a source. Its former allocations are preferred, because their IPFS may still have the content. */
export const optionsOf = (pin: Pin): PinOptions => ({
  name: pin.name,
  // Old exports have only the depth, and no mode.
  mode: modeOfDepth(pin.maxDepth),
  replicationFactorMin: pin.replicationFactorMin,
  replicationFactorMax: pin.replicationFactorMax,
  shardSize: pin.shardSize,
  userAllocations: pin.userAllocations.length > 0 ? pin.userAllocations : pin.allocations,
  expireAt: isUnsetTime(pin.expireAt) ? undefined : wholeSeconds(pin.expireAt),
  metadata: { ...pin.metadata },
  // It must not be set: the cluster would copy the options of that other pin.
  pinUpdate: undefined,
  // The API refuses an origin without a peer id: no peer can connect to such an address.
  origins: pin.origins.filter((origin) => origin.includes('/p2p/')),
})

/**
 * The options that make a pin of the cluster equal to the pin of the source. Undefined if both are equal already.
 * Replication factors that the source does not know stay, and a recursive pin never becomes a direct one.
 */
export function replacement(known: Pin, theirs: Pin): PinOptions | undefined {
  if (known.type !== PinType.data) return undefined
  const [ours, wanted] = [optionsOf(known), optionsOf(theirs)]
  return changed(ours, {
    ...wanted,
    mode: ours.mode === 'recursive' ? 'recursive' : wanted.mode,
    replicationFactorMin: wanted.replicationFactorMin || ours.replicationFactorMin,
    replicationFactorMax: wanted.replicationFactorMax || ours.replicationFactorMax,
  })
}

/**
 * Combines a pin of the cluster with that of a source. The result expires later, is deeper and has more copies,
 * whichever of the two has more. Name, metadata and origins of the cluster's pin are kept, if it has any. Undefined if
 * nothing would change.
 */
export function improvement(known: Pin, theirs: Pin): PinOptions | undefined {
  if (known.type !== PinType.data) return undefined
  const [ours, wanted] = [optionsOf(known), optionsOf(theirs)]
  const everywhere = ours.replicationFactorMin < 0 || wanted.replicationFactorMin < 0
  return changed(ours, {
    ...ours,
    name: ours.name || wanted.name,
    mode: ours.mode === 'recursive' ? 'recursive' : wanted.mode,
    replicationFactorMin: everywhere ? -1 : Math.max(ours.replicationFactorMin, wanted.replicationFactorMin),
    replicationFactorMax: everywhere ? -1 : Math.max(ours.replicationFactorMax, wanted.replicationFactorMax),
    userAllocations: wanted.userAllocations,
    expireAt: later(ours.expireAt, wanted.expireAt),
    metadata: isEmpty(ours.metadata) ? wanted.metadata : ours.metadata,
    origins: ours.origins.length === 0 ? wanted.origins : ours.origins,
  })
}

/** The new options, or undefined if nothing changes. Which peers are preferred is no change. */
const changed = (before: PinOptions, after: PinOptions): PinOptions | undefined =>
  isDeepStrictEqual(before, { ...after, userAllocations: before.userAllocations, shardSize: before.shardSize })
    ? undefined
    : after

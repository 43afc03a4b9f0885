import { isDeepStrictEqual } from 'node:util'
import {
  escapeForTerminal,
  isUnsetTime,
  modeOfDepth,
  type Pin,
  PinKey,
  type PinOptions,
  PinType,
  pinMarks,
  type UnixNanos,
  withoutSearchMark,
} from '@cluster/interface'

/** The pinset stores times in whole seconds. */
const wholeSeconds = (time: UnixNanos): UnixNanos => time - (time % 1_000_000_000n)

const later = (a: UnixNanos | undefined, b: UnixNanos | undefined): UnixNanos | undefined => {
  if (isUnsetTime(a) || isUnsetTime(b)) return undefined
  return a > b ? a : b
}

const isEmpty = (metadata: Pin['metadata']): boolean => Object.keys(metadata).length === 0

/**
 * Returns the options for creating an imported pin in the target cluster. The pin's existing allocations become its
 * preferred peers (`userAllocations`), since the IPFS nodes of those peers may still have the content.
 */
export const optionsOf = (pin: Pin): PinOptions => ({
  name: pin.name,
  // Derive the mode from the depth, because old exports have no mode field.
  mode: modeOfDepth(pin.maxDepth),
  replicationFactorMin: pin.replicationFactorMin,
  replicationFactorMax: pin.replicationFactorMax,
  shardSize: pin.shardSize,
  userAllocations: pin.userAllocations.length > 0 ? pin.userAllocations : pin.allocations,
  expireAt: isUnsetTime(pin.expireAt) ? undefined : wholeSeconds(pin.expireAt),
  metadata: { ...withoutSearchMark(pin.metadata) },
  // Clear `pinUpdate`. If it were set, the cluster would copy the options of the pin that it names.
  pinUpdate: undefined,
  // Drop origins without a peer ID. They cannot be dialed, and the API rejects them.
  origins: pin.origins.filter((origin) => origin.includes('/p2p/')),
})

/**
 * Like `optionsOf`, for a CID that is new to the target. Only a cluster's pin has a timestamp. If that cluster would not
 * search for it, it may be an upload, so the target must not either.
 */
export function newOptionsOf(pin: Pin): PinOptions {
  const options = optionsOf(pin)
  const mark = pinMarks(pin).search ?? (isUnsetTime(pin.timestamp) ? 'auto' : 'never')
  return mark === 'never' ? { ...options, metadata: { ...options.metadata, [PinKey.search]: mark } } : options
}

/**
 * Returns the options that make the cluster's pin (`known`) equal to the source's pin (`theirs`), or undefined if
 * nothing would change. There are two exceptions: a replication factor that is unset in the source keeps its current
 * value, and a recursive pin never becomes direct.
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

/** Restores what the text of `pin ls` does not show of a pin, from the cluster's pin (`known`). */
export const unabridged = (printed: Pin, known: Pin): Pin => ({
  ...printed,
  name: escapeForTerminal(known.name).trim() === printed.name.trim() ? known.name : printed.name,
  metadata: known.metadata,
  origins: known.origins,
})

/**
 * Merges the cluster's pin (`known`) with the source's pin (`theirs`). The result has the later expiry, the greater
 * depth and the higher replication factors. The name, metadata and origins of `known` are kept if they are set. Returns
 * undefined if nothing would change.
 */
export function mergedOptions(known: Pin, theirs: Pin): PinOptions | undefined {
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

/** The new options, or undefined if nothing changes. Preferred allocations and shard size are not compared. */
const changed = (before: PinOptions, after: PinOptions): PinOptions | undefined =>
  isDeepStrictEqual(before, { ...after, userAllocations: before.userAllocations, shardSize: before.shardSize })
    ? undefined
    : after

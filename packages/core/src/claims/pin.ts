import { higher } from '@cluster/accounts'
import {
  type ChangeOptions,
  type CidText,
  ClusterError,
  isClusterError,
  modeOfDepth,
  type PeerId,
  PIN_TYPE_NAMES,
  type Pin,
  PinType,
  successorOf,
  type WriteOptions,
  withOwnCid,
} from '@cluster/interface'
import {
  asNewestOfName,
  asOperation,
  asOwnPin,
  assertIsContent,
  assertWritable,
  catchUpIfNew,
  isPast,
  isRequested,
  laterExpiry,
  logPinned,
  markedMetadata,
  now,
  ownPin,
  type Provenance,
  readPin,
  replicationFault,
  requestedError,
} from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'
import { checkNewLink } from '@cluster/publishing'
import type { WriteDeps } from './deps.ts'
import { keptPublication } from './published.ts'
import { assertNoRecord } from './record-pins.ts'

export const refuse = (why: string): ClusterError<'PIN_INVALID'> => new ClusterError('PIN_INVALID', { why })

/** Pins a CID, or updates its options (docs/internals/go/cluster.md#pinning). Returns the pin as submitted. */
export async function pinCid(deps: WriteDeps, request: Pin, options: ChangeOptions & Provenance = {}): Promise<Pin> {
  const { consensus, placement, capacity } = deps
  if (!options.isUpload) await catchUpIfNew(deps, request.cid, options)
  const { pin: planned, gained, size } = await planPin(deps, request, options)
  placement.reserve(gained, size)
  const pin = options.keepsTimestamp ? planned : await asNewestOfName(deps, planned, options)
  await consensus.logPin(pin, asPinOperation(deps, options))
  if (size !== undefined) capacity.sizes.known.record(pin, size)
  logPinned(deps, pin, options)
  return pin
}

/**
 * Returns the options for writing a pin. The undo history derives the details of an untagged write from the pin. So
 * the write is tagged as an operation only if it has a user name, or if the pin's timestamp may not be its time.
 */
export const asPinOperation = (deps: WriteDeps, options: ChangeOptions): WriteOptions =>
  options.by?.user === undefined && !options.keepsTimestamp ? options : asOperation(deps, 'pin', options)

export interface PlanOptions extends ChangeOptions, Provenance {
  /** The size of the content, if the caller has already started to look it up. */
  readonly size?: Promise<number | undefined> | undefined
  /** The pin comes from a backup or the history, so its metadata stays as it is. */
  readonly isRestore?: boolean
  /** Peers that have blocks of the content, best first. */
  readonly preferred?: readonly PeerId[]
}

/** The parts of sharded content have the metadata of its root, but are not published themselves. */
const isPublishing = (request: Pin, { isRestore }: PlanOptions): boolean => !isRestore && !isPart(request)

/**
 * Validates a pin request and returns the resulting pin, with the cluster's defaults and the allocations filled in. Has
 * no side effects. `gained` lists the newly allocated peers. The pin is committed even if it is unchanged, because the
 * commit makes every peer check the pin again.
 */
export async function planPin(
  deps: WriteDeps,
  request: Pin,
  options: PlanOptions = {},
): Promise<{ pin: Pin; gained: readonly PeerId[]; size?: number | undefined; existing: Pin | undefined }> {
  assertWritable(deps)
  if (request.cid === '') throw refuse('bad pin object')
  const from = request.pinUpdate === request.cid ? undefined : request.pinUpdate
  // A pin update copies the options of the old pin, so catch up first to get the latest version of that pin.
  if (from !== undefined) await deps.policy.catchUp(options)
  const { effective, own: existing } = await readPin(deps.state, request.cid)
  assertNoRecord(existing)
  // A pin may still be changed, since lowering its replication frees space.
  if (effective === undefined) deps.capacity.assertStateRoom()
  // Shards would take the place of the replicas that accounts have asked for.
  if (effective?.type === PinType.data && request.type !== PinType.data && isRequested(effective))
    throw requestedError(effective)
  const mayPublish = isPublishing(request, options)
  const given = asOwnPin(mayPublish ? { ...request, metadata: withOwnCid(request.cid, request.metadata) } : request)
  const wanted = from === undefined ? given : await updatedPin(deps, from, given, existing)
  const metadata = options.isRestore
    ? wanted.metadata
    : {
        ...(await markedMetadata(deps, wanted, { stored: effective, asked: given.metadata }, options)),
        ...keptPublication(given.metadata, existing, deps.clock.now()),
      }
  const pin = checkPin(deps, withFactors(deps, { ...wanted, metadata }), existing)
  if (mayPublish) await checkNewLink(deps, pin, existing, options)
  const isRepeated = existing?.maxDepth === pin.maxDepth && successorOf(existing) === undefined
  const timestamp = options.keepsTimestamp && isRepeated ? existing.timestamp : now(deps.clock)
  const asGiven = { pin: { ...pin, timestamp }, gained: [], existing }
  const everywhere = pin.replicationFactorMin < 0
  if (everywhere || pin.type === PinType.meta) return asGiven
  // The pin of an upload arrives with the peers that took it, and an update with those of the old pin. Drop any that has
  // left the cluster, and any that is down and would get the pin only by the update.
  const members = new Set(deps.peerSet.storagePeers())
  const inCluster = pin.allocations.filter((peer) => members.has(peer))
  const isInherited = (peer: PeerId) => from !== undefined && !effective?.allocations.includes(peer)
  const preset = inCluster.filter((peer) => !isInherited(peer) || deps.placement.isUp(peer))
  if (preset.length > 0 && preset.length === pin.allocations.length) return asGiven
  const before = preset.length > 0 ? preset : (effective?.allocations ?? [])
  try {
    const { allocations, gained, size } = await planAllocation(deps, pin, before, options)
    return { pin: { ...pin, allocations, timestamp }, gained, size, existing }
  } catch (err) {
    // No other peer can replace the dropped ones. Keep the original allocations rather than fail, because the content is
    // already stored.
    if (inCluster.length > 0 && isClusterError(err, 'NOT_ENOUGH_PEERS')) return asGiven
    throw err
  }
}

/**
 * Chooses the peers for a pin or a request, starting from the `current` ones. Has no side effects: the caller reserves
 * `size` on the peers that are `gained`. Throws NOT_ENOUGH_PEERS.
 */
export async function planAllocation(deps: WriteDeps, pin: Pin, current: readonly PeerId[], options: PlanOptions) {
  const size = await (options.size ?? deps.capacity.sizes.peek(pin, options))
  const allocations = await deps.placement.allocate(pin, current, { ...options, size })
  return { allocations, gained: allocations.filter((peer) => !current.includes(peer)), size }
}

/** Like `planAllocation`, for `stored` with the bounded replication factors of `pin`. */
export async function planReallocation(deps: WriteDeps, stored: Pin, pin: Pin, options: PlanOptions) {
  const allocations = deps.placement.holdersToKeep(stored, pin)
  if (allocations !== undefined) return { allocations, gained: [], size: undefined }
  return planAllocation(deps, pin, stored.allocations, options)
}

/** Replaces a replication factor of 0 with the cluster default, not with the pin's previous factor. */
export function withFactors({ settings }: WriteDeps, pin: Pin): Pin {
  const min = pin.replicationFactorMin === 0 ? settings.replicationFactorMin : pin.replicationFactorMin
  const max = pin.replicationFactorMax === 0 ? settings.replicationFactorMax : pin.replicationFactorMax
  const fault = replicationFault(min, max)
  if (fault !== undefined) {
    const isHalfSet = (pin.replicationFactorMin === 0) !== (pin.replicationFactorMax === 0)
    throw refuse(
      `${fault}: they are ${min} and ${max}${isHalfSet ? ', one of which is the cluster default: set both factors' : ''}`,
    )
  }
  return {
    ...pin,
    replicationFactorMin: min,
    replicationFactorMax: max,
    allocations: min === -1 ? [] : pin.allocations,
  }
}

function checkPin({ clock, history }: WriteDeps, pin: Pin, existing: Pin | undefined): Pin {
  assertIsContent(pin.cid)
  if (isPast(pin.expireAt, clock)) throw refuse('pin.ExpireAt set before current time')
  if (existing !== undefined && existing.type !== pin.type)
    throw refuse(
      'cannot repin CID with different tracking method, clear state with pin rm to proceed.' +
        ` New: ${PIN_TYPE_NAMES[pin.type]}. Was: ${PIN_TYPE_NAMES[existing.type]}`,
    )
  const recursiveNow = existing !== undefined && modeOfDepth(existing.maxDepth) === 'recursive'
  if (recursiveNow && pin.type === PinType.data && modeOfDepth(pin.maxDepth) !== 'recursive')
    throw refuse(
      `cannot repin a CID which is already pinned in recursive mode (new pin is pinned as ${modeOfDepth(pin.maxDepth)}).` +
        ' Unpin it first.',
    )
  const held = pin.maxDepth === 0 && existing === undefined ? history.gracePeriods.getPinned(pin.cid) : undefined
  if (held !== undefined && held.maxDepth !== 0)
    throw refuse(
      `a direct pin would drop the content of ${pin.cid}, which is kept so that its removal can be undone.` +
        ` To give up that content, first run: ipfs-cluster-ctl history --purge --operation ${held.operations[0]}`,
    )
  const fault = typeFault(pin)
  if (fault !== undefined) throw refuse(fault)
  return pin
}

/** Returns why a pin is invalid for its type (docs/internals/go/cluster.md#types-of-pins), or undefined. */
function typeFault({ type, reference, maxDepth, allocations }: Pin): string | undefined {
  switch (type) {
    case PinType.data:
      return reference === undefined ? undefined : 'data pins should not reference other pins'
    case PinType.shard:
      return maxDepth === 1 || maxDepth === 2 ? undefined : 'must pin shards go depth 1'
    case PinType.clusterDag:
      if (maxDepth !== 0) return 'must pin roots directly'
      return reference === undefined ? 'clusterDAG pins should reference a Meta pin' : undefined
    case PinType.meta:
      if (allocations.length > 0) return 'meta pin should not specify allocations'
      return reference === undefined ? 'metaPins should reference a ClusterDAG' : undefined
    default:
      return 'unrecognized pin type'
  }
}

/** Returns the pin that an update or a replacement starts from. Throws PIN_NOT_FOUND, PIN_INVALID. */
export async function pinToUpdate({ state }: WriteDeps, cid: CidText): Promise<Pin> {
  const pin = await ownPin(state, cid)
  if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  assertNoRecord(pin)
  // The root of sharded content represents the pins of many shards.
  if (pin.type !== PinType.data) throw refuse('this pin type cannot be updated')
  return pin
}

/**
 * Builds the new pin for a pin update by copying the options of the old pin `from`, which stays pinned
 * (docs/internals/go/cluster.md#updating). The new CID may already be pinned (`existing`). If that pin has a later expiry, a
 * greater depth or more replicas, those values are kept.
 */
async function updatedPin(deps: WriteDeps, from: CidText, request: Pin, existing: Pin | undefined): Promise<Pin> {
  const old = await pinToUpdate(deps, from)
  const expires = request.expireAt !== undefined && request.expireAt > now(deps.clock)
  const updated = {
    ...old,
    cid: request.cid,
    pinUpdate: from,
    name: request.name === '' ? old.name : request.name,
    expireAt: expires ? request.expireAt : old.expireAt,
  }
  return existing === undefined ? updated : { ...updated, ...strongerOptionsOf(existing, updated) }
}

/**
 * Merges two pins of one CID, taking the later expiry, the greater depth and the higher replication factors. Peers that
 * already hold the content keep it.
 */
export function strongerOptionsOf(existing: Pin, updated: Pin): Partial<Pin> {
  const maxDepth = higher(existing.maxDepth, updated.maxDepth)
  const replicationFactorMax = higher(existing.replicationFactorMax, updated.replicationFactorMax)
  const holders = new Set([...existing.allocations, ...updated.allocations])
  return {
    maxDepth,
    mode: modeOfDepth(maxDepth),
    replicationFactorMin: higher(existing.replicationFactorMin, updated.replicationFactorMin),
    replicationFactorMax,
    allocations: replicationFactorMax < 0 ? [] : [...holders].slice(0, replicationFactorMax),
    expireAt: laterExpiry(existing.expireAt, updated.expireAt),
  }
}

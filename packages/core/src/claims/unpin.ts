import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type Pin,
  PinType,
  type WriteOptions,
} from '@cluster/interface'
import {
  alsoRequestedBy,
  asOperation,
  assertWritable,
  DAG_READ_TIMEOUT_MS,
  formatOperation,
  isRequested,
  logUnpinned,
  mayBeTopOnly,
  missingCapability,
  newOperation,
  partsOf,
  readModifyWrite,
  removablePinOf,
  requestedError,
} from '@cluster/peer-kit'
import { isPart, type Needs, needsOf, versionOf, withNeeds } from '@cluster/pinset'
import { within } from '@cluster/runtime'
import type { WriteDeps } from './deps.ts'
import { assertNoRecord } from './record-pins.ts'
import { pinAllNodes } from './shards/dag-nodes.ts'
import { assertCanShard, changePart, hasKilledAdd, liveAddsOf, type PartChange } from './shards/part-changes.ts'
import { partsOfRoot, shardedRoots } from './shards/roots.ts'
import { assertWrappersPinned, hasRequests, wrapperOwners } from './shards/wrappers.ts'

/** Timeout for reading a cluster DAG, after which it is considered lost. */
const DAG_TIMEOUT_MS = 60_000

/** Unpins a CID and returns its former pin. For a meta pin, the shards and the cluster DAG are unpinned too. */
export async function unpinCid(deps: WriteDeps, cid: CidText, options: ChangeOptions = {}): Promise<Pin> {
  assertWritable(deps)
  await deps.removalThrottle.admit(1, options)
  const pin = await pinToUnpin(deps, cid, options)
  await unpinRoot(deps, pin, asOperation(deps, 'unpin', options))
  logUnpinned(deps, pin, options)
  return alsoRequestedBy(pin, wrapperOwners(deps, cid))
}

/** Returns the effective pin. Throws PIN_NOT_FOUND, or PIN_REQUESTED if only wrappers pin the CID. */
async function pinToUnpin(deps: WriteDeps, cid: CidText, options: AbortOptions): Promise<Pin> {
  const known = await deps.state.get(cid)
  if (known !== undefined && !isRequested(known)) return known
  // A client may unpin right after pinning through another peer, before this one has applied the pin.
  await deps.policy.catchUp(options)
  const pin = await deps.state.get(cid)
  if (pin !== undefined) return pin
  const accounts = wrapperOwners(deps, cid)
  throw accounts.length === 0
    ? new ClusterError('PIN_NOT_FOUND', { cid })
    : new ClusterError('PIN_REQUESTED', { cid, accounts })
}

export interface UnpinOptions extends WriteOptions {
  /** Called before each write. Returning false skips the write. */
  readonly isWanted?: (options: AbortOptions) => Promise<boolean>
}

/**
 * Throws PIN_INVALID for a site or a takedown, and for a shard or cluster DAG node, which is unpinned only together with
 * its root. Throws PIN_REQUESTED if there is nothing to remove but what accounts need: they alone need the CID, or they
 * rely on its shards.
 */
export function assertRemovable(pin: Pin): void {
  if (removablePinOf(pin) === undefined) throw requestedError(pin)
  assertNoRecord(pin)
  if (!isPart(pin)) return
  const what = pin.type === PinType.shard ? 'a shard' : 'a Cluster DAG'
  throw new ClusterError('PIN_INVALID', { why: `cannot unpin ${what} directly. Unpin content root CID instead` })
}

/**
 * Unpins a pin. For sharded content, the shards and cluster DAG are unpinned first: they can only be found through the
 * root, so the root must still exist if the unpin is interrupted.
 */
export async function unpinRoot(deps: WriteDeps, pin: Pin, options: UnpinOptions): Promise<void> {
  assertRemovable(pin)
  if (pin.type === PinType.meta) await unpinParts(deps, pin, options)
  const { isWanted } = options
  // A user's unpin is unconditional: it applies even if the pin was rewritten in the meantime.
  if (isWanted === undefined) return deps.consensus.logUnpin(pin, options)
  await readModifyWrite(deps, 'logUnpin', async (to) => ((await isWanted(to)) ? pin : undefined), options)
}

/**
 * Returns the options for an unpin that the cluster decides on by itself. If the consensus provider could miss that a
 * user has just pinned the CID again, the content gets the undo grace period.
 */
export function automaticUnpin(deps: WriteDeps, command: string, options: UnpinOptions): UnpinOptions {
  const hasGrace = missingCapability(deps.consensus) !== undefined
  return { ...options, operation: formatOperation(newOperation(deps, command, { hasGrace })) }
}

const always = async (): Promise<boolean> => true

/**
 * Unpins the shards and cluster DAG nodes of a meta pin, except those that other meta pins or running adds still need.
 */
export async function unpinParts(deps: WriteDeps, meta: Pin, options: UnpinOptions): Promise<void> {
  const dag = meta.reference === undefined ? undefined : await deps.state.get(meta.reference)
  // Pin all nodes of the cluster DAG before unpinning any shard. If the unpin is interrupted, the DAG is needed to find
  // the remaining shards.
  if (dag !== undefined && mayBeTopOnly(dag)) await pinAllNodes(deps, [dag], options)
  const own = await ownParts(deps, meta, options)
  // An add that replaces these parts has already called `assertReplaceable`.
  const isReplaced = (await deps.state.get(meta.cid))?.reference !== meta.reference
  if (!isReplaced) await assertWrappersPinned(deps, [meta.cid, ...(own.isLost ? [] : own.cids)], options)
  if (own.isLost) await settleParts(deps, [own.reference], { ...options, rootsNeed: async () => new Set() })
  else await settleParts(deps, own.cids, { ...options, rootsNeed: () => partsOfRoots(deps, options, meta) })
}

/** Throws PIN_REQUESTED if a pending request needs a part of `meta` that is not among the `kept` ones of a new add. */
export async function assertReplaceable(
  deps: WriteDeps,
  meta: Pin,
  kept: ReadonlySet<CidText>,
  options: AbortOptions,
): Promise<void> {
  if (!hasRequests(deps)) return
  const own = await ownParts(deps, meta, options)
  await assertWrappersPinned(deps, own.isLost ? [] : own.cids.filter((cid) => !kept.has(cid)), options)
}

/**
 * Cleans up after adds whose peer was killed. The shards and cluster DAG nodes of such an add are unpinned, unless a
 * meta pin needs them: the add may have pinned its root before it was killed.
 */
export async function endKilledAdds(deps: WriteDeps, pins: readonly Pin[], options: AbortOptions): Promise<void> {
  const cids = pins.filter((pin) => hasKilledAdd(deps, pin)).map(({ cid }) => cid)
  const rootsNeed = async () => {
    const rooted = await partsOfRoots(deps, options)
    // Also keep the shards that were already marked as belonging to a root, even if that root is not in the pinset. A
    // Go peer may be uploading the content, and Go peers pin the root only after its shards.
    const before = pins.filter((pin) => needsOf(pin).isRooted).map(({ cid }) => cid)
    return new Set([...rooted, ...before])
  }
  await settleParts(deps, cids, { ...options, rootsNeed })
}

interface SettleOptions extends UnpinOptions {
  /** Returns the CIDs of all shards and cluster DAG nodes that the meta pins in the pinset need. */
  readonly rootsNeed: () => Promise<ReadonlySet<CidText>>
}

/**
 * Unpins those of the given shards and cluster DAG nodes that no meta pin or running add needs. If one of these pins
 * changes after the meta pins were read, it is checked again.
 */
async function settleParts(deps: WriteDeps, cids: readonly CidText[], options: SettleOptions): Promise<void> {
  const { isWanted = always, rootsNeed } = options
  if (cids.length > 0) assertCanShard(deps, 'unpin')
  let left = cids
  while (left.length > 0) {
    await deps.policy.catchUp(options)
    const seen = new Map<CidText, Pin>()
    for (const cid of left) {
      const part = await deps.state.get(cid)
      if (part !== undefined) seen.set(cid, part)
    }
    // First find out which adds are running, and only then read the meta pins. In the opposite order, an add could pin
    // its root and finish between the two steps. Its shards would then look unneeded.
    const adds = new Map([...seen].map(([cid, part]) => [cid, liveAddsOf(deps, part)]))
    const rooted = await rootsNeed()
    const changed: CidText[] = []
    for (const [cid, part] of seen) {
      const needs = { isRooted: rooted.has(cid), adds: adds.get(cid) ?? [] }
      const decide = async (stored: Pin | undefined, to: AbortOptions): Promise<PartChange> => {
        const isAsSeen = stored === undefined || stateOf(stored) === stateOf(part)
        if (!isAsSeen && !changed.includes(cid)) changed.push(cid)
        if (stored === undefined || !isAsSeen || areSame(needs, needsOf(stored)) || !(await isWanted(to)))
          return undefined
        const isNeeded = needs.isRooted || needs.adds.length > 0
        return { type: isNeeded ? 'pin' : 'unpin', pin: withNeeds(stored, stored, needs) }
      }
      await changePart(deps, cid, decide, options)
    }
    left = changed
  }
}

/**
 * Returns a string that changes whenever the pin of a shard or cluster DAG node is written. The string includes the
 * pin's timestamp, because Go peers do not update the pin's version number.
 */
const stateOf = (part: Pin): string => `${versionOf(part)} ${part.timestamp}`
const areSame = (a: Needs, b: Needs): boolean => a.isRooted === b.isRooted && a.adds.length === b.adds.length

type OwnParts = { isLost: false; cids: readonly CidText[] } | { isLost: true; reference: CidText }

/**
 * Finds the shards and cluster DAG nodes of a meta pin, or reports that its cluster DAG is lost. If the DAG is lost,
 * the meta pin can still be unpinned, but its shards cannot be found.
 */
async function ownParts(deps: WriteDeps, meta: Pin, options: AbortOptions): Promise<OwnParts> {
  const { ipfs, clock, logger } = deps
  const { cid, reference } = meta
  try {
    return { isLost: false, cids: await within(clock, DAG_TIMEOUT_MS, options, (to) => partsOf(deps, meta, to)) }
  } catch (err) {
    options.signal?.throwIfAborted()
    // Consider the cluster DAG lost only if IPFS is reachable. Otherwise rethrow the read error.
    const { error } = await within(clock, DAG_READ_TIMEOUT_MS, options, (to) => ipfs.id(to))
    if (error !== '' || reference === undefined) throw err
    logger.error(
      'the Cluster DAG of the unpinned content is lost: the shards cannot be found, and stay pinned until the content is added and unpinned again',
      {
        cid,
        err,
      },
    )
    return { isLost: true, reference }
  }
}

/**
 * Returns the shards and cluster DAG nodes of all meta pins except the one given as `except`. The result may still
 * include shards of that pin, if other pins share them. Throws if the cluster DAG of a meta pin cannot be read, because
 * that pin could need any shard.
 */
async function partsOfRoots(deps: WriteDeps, options: AbortOptions, except?: Pin): Promise<ReadonlySet<CidText>> {
  const found = new Set<CidText>()
  for await (const root of shardedRoots(deps, options)) {
    if (root.cid === except?.cid && root.reference === except.reference) continue
    for (const cid of await partsOfRoot(deps, root, options)) found.add(cid)
  }
  return found
}

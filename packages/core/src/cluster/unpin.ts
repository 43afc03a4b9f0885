import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  errorText,
  type Pin,
  PinType,
  type WriteOptions,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import { asOperation } from '../history/operation.ts'
import { isIpfsAway } from '../ipfs-away.ts'
import { isPart, type Needs, needsOf, versionOf, withNeeds } from '../part-needs.ts'
import { mayBeTopOnly, partsOf, pinWhole, READ_MS } from './cluster-dag.ts'
import type { ClusterDeps } from './deps.ts'
import { tellUnpin } from './log-lines.ts'
import { changePart, hasKilledAdd, liveAddsOf, type PartChange } from './part-changes.ts'
import { catchUp, refuseFollower, storedPin } from './pin.ts'

/** Milliseconds for reading a cluster DAG. After that it counts as lost. */
const SEARCH_MS = 60_000

/** Unpins a CID, and gives the pin that it had. For a meta pin, its shards and its cluster DAG are unpinned, too. */
export async function unpinCid(deps: ClusterDeps, cid: CidText, options: ChangeOptions = {}): Promise<Pin> {
  refuseFollower(deps)
  const pin = await storedPin(deps, cid, options)
  await unpinRoot(deps, pin, asOperation(deps, 'unpin', options))
  tellUnpin(deps, pin, options)
  return pin
}

export interface UnpinOptions extends WriteOptions {
  /** Called before each write. If it gives false, nothing is written. */
  readonly isWanted?: (options: AbortOptions) => Promise<boolean>
}

/** Unpins the parts first. If this is interrupted, the root is still there, and only the root leads to the parts. */
export async function unpinRoot(deps: ClusterDeps, pin: Pin, options: UnpinOptions): Promise<void> {
  if (isPart(pin)) {
    const what = pin.type === PinType.shard ? 'a shard' : 'a Cluster DAG'
    throw new ClusterError('PIN_INVALID', {
      why: `cannot unpin ${what} directly. Unpin content root CID instead`,
    })
  }
  if (pin.type === PinType.meta) await unpinParts(deps, pin, options)
  const { isWanted } = options
  // The request of a user is done in any case, even if others have written the pin meanwhile.
  const write = isWanted === undefined ? pin : async (to: AbortOptions) => ((await isWanted(to)) ? pin : undefined)
  await deps.consensus.logUnpin(write, options)
}

const always = async (): Promise<boolean> => true

export async function unpinPath(deps: ClusterDeps, path: string, options: ChangeOptions = {}): Promise<Pin> {
  return unpinCid(deps, await deps.ipfs.resolve(path, options), options)
}

/** Unpins the parts of a meta pin, except parts that other roots or running adds need. */
export async function unpinParts(deps: ClusterDeps, meta: Pin, options: UnpinOptions): Promise<void> {
  const dag = meta.reference === undefined ? undefined : await deps.state.get(meta.reference)
  // If this is interrupted, the whole cluster DAG is needed to find the other shards.
  if (dag !== undefined && mayBeTopOnly(dag)) await pinWhole(deps, [dag], options)
  const own = await ownDeps(deps, meta, options)
  if (own.isLost) await settleParts(deps, [own.reference], { ...options, rootsNeed: async () => new Set() })
  else await settleParts(deps, own.cids, { ...options, rootsNeed: () => partsOfRoots(deps, options, meta) })
}

/**
 * Cleans up after adds whose peer was killed. Their parts are unpinned, unless a root needs them: the add may have
 * pinned its root before.
 */
export async function endKilledAdds(deps: ClusterDeps, pins: readonly Pin[], options: AbortOptions): Promise<void> {
  const cids = pins.filter((pin) => hasKilledAdd(deps, pin)).map(({ cid }) => cid)
  const rootsNeed = async () => {
    const rooted = await partsOfRoots(deps, options)
    // Go peers pin the shards before the root, too, so a shard may be waiting for its root.
    const before = pins.filter((pin) => needsOf(pin).isRooted).map(({ cid }) => cid)
    return new Set([...rooted, ...before])
  }
  await settleParts(deps, cids, { ...options, rootsNeed })
}

interface SettleOptions extends UnpinOptions {
  /** Finds all parts that roots need. */
  readonly rootsNeed: () => Promise<ReadonlySet<CidText>>
}

/**
 * Unpins the parts that no root and no running add needs. If a part has changed since the roots were read, it is looked
 * at again.
 */
async function settleParts(deps: ClusterDeps, cids: readonly CidText[], options: SettleOptions): Promise<void> {
  const { isWanted = always, rootsNeed } = options
  let left = cids
  while (left.length > 0) {
    await catchUp(deps, options)
    const seen = new Map<CidText, Pin>()
    for (const cid of left) {
      const part = await deps.state.get(cid)
      if (part !== undefined) seen.set(cid, part)
    }
    // This must come before the roots are read. If an add is killed later, it may have pinned its root meanwhile.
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

/** Changes with each write of the part. The time is included because Go peers write no versions. */
const stateOf = (part: Pin): string => `${versionOf(part)} ${part.timestamp}`
const areSame = (a: Needs, b: Needs): boolean => a.isRooted === b.isRooted && a.adds.length === b.adds.length

type OwnDeps = { isLost: false; cids: readonly CidText[] } | { isLost: true; reference: CidText }

/**
 * Finds the parts of a meta pin. If the cluster DAG is lost, this says so: then the root can still be unpinned, but its
 * shards cannot be found.
 */
async function ownDeps(deps: ClusterDeps, meta: Pin, options: AbortOptions): Promise<OwnDeps> {
  const { ipfs, clock, logger } = deps
  const { cid, reference } = meta
  try {
    return { isLost: false, cids: await within(clock, SEARCH_MS, options, (to) => partsOf(deps, meta, to)) }
  } catch (err) {
    options.signal?.throwIfAborted()
    // If IPFS does not answer, it may still have the cluster DAG.
    const { error } = await within(clock, READ_MS, options, (to) => ipfs.id(to))
    if (error !== '' || reference === undefined) throw err
    logger.error('the Cluster DAG of what is unpinned is lost: its shards stay pinned, until it is added again', {
      cid,
      err,
    })
    return { isLost: true, reference }
  }
}

/**
 * All parts that the roots need, except those of `except`. Different versions of the same data can share shards. If the
 * cluster DAG of a root cannot be read, this throws, since that root could need any part.
 */
async function partsOfRoots(deps: ClusterDeps, options: AbortOptions, except?: Pin): Promise<ReadonlySet<CidText>> {
  const found = new Set<CidText>()
  await catchUp(deps, options)
  for await (const chunk of deps.state.list(options)) {
    for (const pin of chunk) {
      if (pin.type !== PinType.meta || (pin.cid === except?.cid && pin.reference === except.reference)) continue
      const read = within(deps.clock, READ_MS, options, (to) => partsOf(deps, pin, to))
      const cids = await read.catch((err: unknown) => {
        options.signal?.throwIfAborted()
        if (isIpfsAway(err)) throw err
        throw new ClusterError('SHARDS_UNKNOWN', { root: pin.cid, why: errorText(err) }, { cause: err })
      })
      for (const cid of cids) found.add(cid)
    }
  }
  return found
}

import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type GcKey,
  type GcOptions,
  isClusterError,
  type Logger,
  pinOf,
  type StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import type { BlockReader, BlockStore, ControlledTracker, ReplicaChecker } from '@cluster/replica'
import { within } from '@cluster/runtime'
import type { AutoGc } from './auto-gc.ts'
import { CollectionPlan, type PlanDeps } from './plan.ts'
import type { CollectionHolds, HoldRegistry } from './registry.ts'
import { type CollectionKind, yieldsTo } from './rules.ts'

/** How long an unattended collection waits for the running unpins, whose blocks it is expected to free. */
const UNPINS_WAIT_MS = 10_000
/** Kubo may have to list all its blocks to tell their size, and uploads wait meanwhile. */
const SIZE_WAIT_MS = 5_000
const LOGGED_CIDS_MAX = 100

export interface CollectDeps extends PlanDeps {
  readonly holds: Pick<HoldRegistry, 'add' | 'beginCollection' | 'isExclusive'>
  readonly state: Pick<StateReader, 'get'>
  readonly policy: ConsensusPolicy
  readonly pins: { pinClusterDags(options: AbortOptions): Promise<void> }
  readonly tracker: Pick<ControlledTracker, 'awaitRunning' | 'awaitUnpins' | 'pause' | 'pinLocalContent'>
  readonly store: Pick<BlockStore, 'beginCollection' | 'leaseNodes' | 'whenRecovered'>
  readonly autoGc?: Pick<AutoGc, 'beginCollection'> | undefined
  readonly reader: Pick<BlockReader, 'copiesOf'>
  readonly checker: Pick<ReplicaChecker, 'repair'>
  readonly capacity: { room(options: AbortOptions): Promise<number> }
  readonly ipfs: IpfsPort & Pick<IpfsRemoval, 'repoGc'>
  readonly clock: Clock
  readonly logger: Logger
}

export interface Collected {
  /** See `CollectionPlan`. */
  readonly unconfirmed: readonly CidText[]
  /** The disk space that `ipfs gc` has freed, if IPFS tells its size. */
  readonly freedBytes: number | undefined
  /** The disk space that removed blocks still take. */
  readonly unusedBytes?: number
}

/**
 * Deletes the blocks that nothing holds (docs/internals/content.md#garbage-collection). If any step before that fails,
 * nothing is deleted. Pins and uploads wait only while a node collects that cannot do so concurrently.
 */
export async function collectBlocks(
  deps: CollectDeps,
  kind: CollectionKind,
  { onKey, ...options }: { readonly onKey?: (key: GcKey) => void } & AbortOptions,
): Promise<Collected> {
  const { holds, tracker, store, ipfs, autoGc } = deps
  // This can take long, so it comes before anything that waits for a collection.
  if (isByUser(kind)) await catchUpOrThrow(deps, options).then(() => tracker.awaitUnpins(options))
  const onCollected = autoGc?.beginCollection(kind, options)
  // While IPFS rebuilds its index, the steps below would take stored content for missing, and leave it unprotected.
  const indexVersion = await ipfs.indexVersion({ ...options, waits: kind === 'forced' })
  await ipfs.awaitCollectable(tracker, options)
  await store.whenRecovered(options)
  using held = new DisposableStack()
  const collection = held.use(await holds.beginCollection(kind, options))
  const plan = await planCollection(deps, collection, held, options)
  const before = isByUser(kind) ? await repoSize(deps, options) : undefined
  let after: Promise<number | undefined> | undefined
  const measure = () => (after ??= before === undefined ? undefined : repoSize(deps, options))
  const onSwept = () => {
    // Nothing is paused for a concurrent collection, and the next one must wait until it has freed its space.
    if (collection.takeAdded !== undefined) return
    // Measured before writes resume.
    void measure()
    held.dispose()
  }
  const onDisk: Partial<Collected> = {}
  const onSpace: GcOptions['onSpace'] = (space) => Object.assign(onDisk, space)
  for await (const key of sweep(deps, collection, plan, { ...options, indexVersion, onSwept, onSpace })) onKey?.(key)
  const left = await measure()
  held.dispose()
  await onCollected?.()
  const freedBytes = before === undefined || left === undefined ? undefined : Math.max(before - left, 0)
  return { unconfirmed: plan.unconfirmed, freedBytes, ...onDisk }
}

const isByUser = (kind: CollectionKind): boolean => kind === 'manual' || kind === 'forced'

/** Pins what the pinset needs, and reads the holds. What it pauses for that stays so until `held` is disposed of. */
async function planCollection(
  deps: CollectDeps,
  collection: CollectionHolds,
  held: DisposableStack,
  options: AbortOptions,
): Promise<CollectionPlan> {
  const { holds, tracker, store, ipfs, policy, capacity, clock } = deps
  const uploads = held.use(store.beginCollection())
  const pauseAndPin = async () => {
    const resume = await ipfs.pauseForCollection(tracker, options)
    held.defer(resume)
    const onRunning = (root: CidText) => holds.add({ root, depth: -1, reason: 'allocated' })
    return { resume, listing: { ...options, unpinned: await tracker.pinLocalContent({ ...options, onRunning }) } }
  }
  await catchUpOrThrow(deps, options)
  await deps.pins.pinClusterDags(options)
  if (!isByUser(collection.kind))
    await within(clock, UNPINS_WAIT_MS, options, (to) => tracker.awaitRunning('unpins', to)).catch(() =>
      options.signal?.throwIfAborted(),
    )
  // Without room, any collection gives up the uploads that one on a full disk would.
  const endsInterrupted = yieldsTo('interrupted-upload', collection.kind) || (await capacity.room(options)) <= 0
  await uploads.endDueLeases({ ...options, endsInterrupted })
  await collection.prepare(options)
  const plan = new CollectionPlan(deps)
  let paused = await pauseAndPin()
  // A paused tracker stays so, since a download would add blocks that the plan lacks.
  await plan.keep(collection.list('paused', paused.listing), options)
  plan.assertPossible()
  // The steps above can take long, and more writes may have been announced meanwhile.
  if (!policy.sync.isSynced) {
    paused.resume()
    await catchUpOrThrow(deps, options)
    paused = await pauseAndPin()
  }
  await plan.keep(collection.list('synced', paused.listing), options)
  if (!ipfs.canAutoCollect()) await plan.keep(collection.list('marked', paused.listing), options)
  if (holds.isExclusive) await uploads.holdWrites(options)
  for await (const chunk of collection.list('quiet', paused.listing))
    for (const { root } of chunk) plan.leased.push(root)
  return plan
}

const repoSize = ({ ipfs, clock }: CollectDeps, options: AbortOptions): Promise<number | undefined> =>
  within(clock, SIZE_WAIT_MS, options, (to) => ipfs.repoStat(to)).then(
    (stat) => Number(stat.repoSize),
    () => undefined,
  )

/** Executes a plan. No other code tells the connector of holds. */
async function* sweep(
  deps: CollectDeps,
  collection: CollectionHolds,
  { blocks, leased, roots }: CollectionPlan,
  options: Pick<GcOptions, 'signal' | 'indexVersion' | 'onSwept' | 'onSpace'>,
): AsyncIterable<GcKey> {
  const { ipfs, store, logger } = deps
  const { kind, takeAdded } = collection
  async function* spare() {
    for await (const holds of collection.list('marked', { unpinned: [] })) for (const { root } of holds) yield root
  }
  const gcOptions: GcOptions = {
    ...options,
    isForced: kind === 'forced',
    recover: recovery(deps),
    spare: ipfs.canAutoCollect() && collection.reads('marked') ? spare : undefined,
    takeNeeded: takeAdded && (() => takeAdded().map(({ root, depth }) => ({ cid: root, maxDepth: depth }))),
    // The holds outlast the collection by themselves, so the nodes that stand for them end with it.
    onHold: (nodes, ended) =>
      store.leaseNodes(
        nodes.map(({ cid }) => ({ cid, links: [] })),
        ended,
      ),
  }
  try {
    yield* ipfs.repoGc({ ...gcOptions, keep: [...blocks, ...leased] })
  } catch (cause) {
    if (blocks.size === 0 || !isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
    if (gcOptions.isForced) {
      logger.warn('IPFS has no space to protect the shards that it has yet to pin, so `ipfs gc --force` deletes them', {
        unpinned: [...roots].slice(0, LOGGED_CIDS_MAX),
      })
      return yield* ipfs.repoGc({ ...gcOptions, keep: leased })
    }
    const why =
      'IPFS needs a few kB to protect the blocks of running downloads, or of pins without a confirmed replica (`status --unavailable`), and its disk has none. Free them, or unpin those; `ipfs gc --force` deletes their blocks'
    throw new ClusterError('GC_MUST_WAIT', { why }, { cause })
  }
}

/**
 * Invariant: a forced collection gives up the blocks below an unreadable one only after the replica has stopped counting
 * as confirmed, and no other member has supplied that block. They may be the only intact copies.
 */
function recovery({ state, checker, reader, logger }: CollectDeps): NonNullable<GcOptions['recover']> {
  const givenUp = new Set<CidText>()
  return async ({ cid, pin }, options) => {
    await checker.repair(pin, `block ${cid} is missing or corrupt`)
    const copies = reader.copiesOf((await state.get(pin)) ?? pinOf(pin))
    for await (const copy of copies(cid, options)) return copy
    if (!givenUp.has(pin))
      logger.warn('no peer has supplied a lost block of a pin, so `ipfs gc --force` deletes those below it', {
        cid: pin,
        block: cid,
      })
    givenUp.add(pin)
    return undefined
  }
}

/** Catches up with the log, which may contain pins written while this peer was offline. */
async function catchUpOrThrow(deps: CollectDeps, options: AbortOptions): Promise<void> {
  try {
    await deps.policy.catchUp(options)
  } catch (err) {
    options.signal?.throwIfAborted()
    throw new ClusterError(
      'GC_MUST_WAIT',
      {
        why: `this peer cannot catch up with the latest pins: ${errorText(err)}. Try again when it is in sync with the other peers`,
      },
      { cause: err },
    )
  }
}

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
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import type { BlockReader, BlockStore, ControlledTracker, ReplicaChecker } from '@cluster/replica'
import { within } from '@cluster/runtime'
import type { Survey } from '../holdings/survey.ts'
import { blocksOfLostPins, type LostPinsDeps } from './lost-pins.ts'
import {
  blocksOfWholeShards,
  type UnconfirmedDeps,
  type UnconfirmedOptions,
  unconfirmedBlocks,
} from './unconfirmed-blocks.ts'

/** How long a collection waits for the running unpins, whose blocks it is expected to free. */
const UNPINS_WAIT_MS = 10_000
/** Kubo may have to list all its blocks to tell their size, and uploads wait meanwhile. */
const SIZE_WAIT_MS = 5_000
const LOGGED_CIDS_MAX = 100

export interface CollectDeps extends UnconfirmedDeps, LostPinsDeps {
  readonly policy: ConsensusPolicy
  readonly pins: { pinClusterDags(options: AbortOptions): Promise<void> }
  readonly tracker: Pick<ControlledTracker, 'awaitRunning' | 'pause' | 'pinLocalContent'>
  readonly store: Pick<BlockStore, 'beginCollection' | 'collections' | 'hold'>
  readonly reader: Pick<BlockReader, 'copiesOf'>
  readonly checker: Pick<ReplicaChecker, 'hasAllBlocks' | 'repair'>
  readonly capacity: { room(options: AbortOptions): Promise<number> }
  readonly ipfs: IpfsPort & Pick<IpfsRemoval, 'repoGc'>
  readonly clock: Clock
  readonly logger: Logger
}

export interface CollectOptions extends AbortOptions, Pick<UnconfirmedOptions, 'onKept'>, Pick<GcOptions, 'spare'> {
  /** Set if the disk is full, probably with the blocks of a pin that was too large for it. Those are then deleted, as are interrupted uploads. */
  readonly isFull?: boolean
  /** Also deletes the blocks of pins that have no confirmed replica, and of interrupted uploads. */
  readonly isForced?: boolean
  /** Called at the end with the number of bytes by which the repository has shrunk, if IPFS tells its size. */
  readonly onFreed?: ((bytes: number) => void) | undefined
}

/**
 * Deletes the blocks that no pin or upload needs (docs/internals/content.md#garbage-collection). If any step before that fails,
 * nothing is deleted. Pins and uploads wait only while a node collects that cannot do so concurrently.
 */
export async function* collectBlocks(
  deps: CollectDeps,
  { isFull = false, isForced, spare, onFreed, ...options }: CollectOptions,
): AsyncIterable<GcKey> {
  const { tracker, store, ipfs, policy, clock } = deps
  // While IPFS rebuilds its index, the steps below would take stored content for missing, and leave it unprotected.
  const indexVersion = await ipfs.indexVersion({ ...options, waits: isForced })
  await ipfs.awaitCollectable(tracker, options)
  using held = new DisposableStack()
  const collection = held.use(await store.beginCollection(options))
  const pauseAndPin = async () => {
    const resume = await ipfs.pauseForCollection(tracker, options)
    held.defer(resume)
    const onRunning = (cid: CidText) => store.collections.keep({ cid, maxDepth: -1 })
    return { resume, unpinned: await tracker.pinLocalContent({ ...options, onRunning }) }
  }
  await catchUpOrThrow(deps, options)
  await deps.pins.pinClusterDags(options)
  await within(clock, UNPINS_WAIT_MS, options, (to) => tracker.awaitRunning('unpins', to)).catch(() =>
    options.signal?.throwIfAborted(),
  )
  const endsInterrupted = isFull || isForced === true || (await deps.capacity.room(options)) <= 0
  await collection.endDueLeases({ ...options, endsInterrupted })
  const survey = isForced || !policy.confirmsBeforeDeleting ? undefined : held.use(await deps.replicas.survey(options))
  let paused = await pauseAndPin()
  // A paused tracker stays so, since a download would add blocks that this list lacks.
  const unconfirmed = survey === undefined ? [] : await blocksToKeep(deps, survey, { ...options, isFull })
  // The steps above can take long, and more writes may have been announced meanwhile.
  if (!policy.sync.isSynced) {
    paused.resume()
    await catchUpOrThrow(deps, options)
    paused = await pauseAndPin()
  }
  const keep = [...new Set([...unconfirmed, ...(await blocksOfWholeShards(deps, paused.unpinned, options))])]
  const leased = await collection.holdWrites(options)
  const onHold: GcOptions['onHold'] = (nodes, ended) =>
    store.hold(
      nodes.map(({ cid }) => ({ cid, links: [] })),
      ended,
    )
  const recover = recovery(deps)
  const before = onFreed && (await repoSize(deps, options))
  let after: Promise<number | undefined> | undefined
  const { takeNeeded } = collection
  const onSwept = () => {
    // Nothing is paused for a concurrent collection, and the next one must wait until it has freed its space.
    if (takeNeeded !== undefined) return
    // Measured before writes resume.
    if (before !== undefined) after ??= repoSize(deps, options)
    held.dispose()
  }
  const gcOptions = { ...options, onHold, onSwept, indexVersion, isForced, recover, spare, takeNeeded }
  yield* sweep(deps, { keep, leased, unpinned: paused.unpinned }, gcOptions)
  if (before === undefined) return
  const left = await (after ?? repoSize(deps, options))
  if (left !== undefined) onFreed?.(Math.max(before - left, 0))
}

const repoSize = ({ ipfs, clock }: CollectDeps, options: AbortOptions): Promise<number | undefined> =>
  within(clock, SIZE_WAIT_MS, options, (to) => ipfs.repoStat(to)).then(
    (stat) => Number(stat.repoSize),
    () => undefined,
  )

async function* sweep(
  { ipfs, logger }: CollectDeps,
  { keep, leased, unpinned }: Readonly<Record<'keep' | 'leased' | 'unpinned', readonly CidText[]>>,
  gcOptions: GcOptions,
): AsyncIterable<GcKey> {
  try {
    yield* ipfs.repoGc({ ...gcOptions, keep: [...keep, ...leased] })
  } catch (cause) {
    if (keep.length === 0 || !isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
    if (gcOptions.isForced) {
      logger.warn('IPFS has no space to protect the shards that it has yet to pin, so `ipfs gc --force` deletes them', {
        unpinned: unpinned.slice(0, LOGGED_CIDS_MAX),
      })
      return yield* ipfs.repoGc({ ...gcOptions, keep: leased })
    }
    const why =
      'IPFS needs a few kB to protect the blocks of pins without a confirmed replica (`status --unavailable`), and its disk has none. Free them, or unpin those; `ipfs gc --force` deletes their blocks'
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

/** Throws GC_MUST_WAIT if there are any, and IPFS cannot keep them. */
async function blocksToKeep(
  deps: CollectDeps,
  survey: Survey,
  options: UnconfirmedOptions,
): Promise<readonly CidText[]> {
  const byPin = [...(await unconfirmedBlocks(deps, survey, options)), ...(await blocksOfLostPins(deps, options))]
  const [cid] = byPin[0] ?? []
  if (cid === undefined) return []
  deps.ipfs.assertCanKeepBlocks(
    `this peer may have the only copy of ${cid} or of a part of it, since no peer has confirmed a replica. \`ipfs gc --force\` deletes it`,
  )
  const blocks = byPin.flatMap(([, stored]) => stored)
  deps.logger.info('garbage collection keeps the blocks of pins that have no confirmed replica', {
    pins: byPin.length,
    example: cid,
  })
  return blocks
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

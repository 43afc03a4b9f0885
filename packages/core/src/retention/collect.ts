import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type GcKey,
  type GcOptions,
  type IpfsConnector,
  isClusterError,
  type Logger,
} from '@cluster/interface'
import type { ConsensusPolicy } from '../common/consensus-policy.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { blocksOfLostPins, type LostPinsDeps } from './lost-pins.ts'
import type { TemporaryPins } from './temporary-pins.ts'
import { type UnconfirmedDeps, type UnconfirmedOptions, unconfirmedBlocks } from './unconfirmed-blocks.ts'
import type { UploadLeases } from './upload-leases.ts'

export interface CollectDeps extends UnconfirmedDeps, LostPinsDeps {
  readonly policy: ConsensusPolicy
  readonly pins: { pinClusterDags(options: AbortOptions): Promise<void> }
  readonly tracker: Pick<ControlledTracker, 'pause' | 'pinLocalContent'>
  readonly temporaryPins: Pick<TemporaryPins, 'begin'>
  readonly leases: Pick<UploadLeases, 'isInUse' | 'prepareCollection'>
  readonly capacity: { room(options: AbortOptions): Promise<number> }
  readonly ipfs: IpfsConnector
  readonly clock: Clock
  readonly logger: Logger
}

export interface CollectOptions extends AbortOptions, Pick<UnconfirmedOptions, 'onKept'> {
  /** Set if the disk is full, probably with the blocks of a pin that was too large for it. Those are then deleted, as are interrupted uploads. */
  readonly isFull?: boolean
  /** Also deletes the blocks of pins that have no confirmed replica, and of interrupted uploads. */
  readonly isForced?: boolean
}

/**
 * Deletes the blocks that no pin or upload needs (docs/internals/content.md#garbage-collection). If any step before that fails,
 * nothing is deleted. `pauseUploads` resolves once the accepted uploads are in the pinset, to a function that lets new
 * ones in again.
 */
export async function* collectBlocks(
  deps: CollectDeps,
  pauseUploads: (options: AbortOptions) => Promise<() => void>,
  { isFull = false, isForced, ...options }: CollectOptions,
): AsyncIterable<GcKey> {
  const { tracker, ipfs, policy } = deps
  // While IPFS rebuilds its index, the steps below would take stored content for missing, and leave it unprotected.
  const indexVersion = await ipfs.indexVersion?.(options)
  using paused = new DisposableStack()
  // Some IPFS versions start collecting only when no pin is running.
  paused.defer(await tracker.pause({ untilIdle: ipfs.pinsHoldUpGc, ...options }))
  paused.defer(await pauseUploads(options))
  await catchUpOrThrow(deps, options)
  await deps.pins.pinClusterDags(options)
  await tracker.pinLocalContent(options)
  const keep = isForced || !policy.confirmsBeforeDeleting ? [] : await blocksToKeep(deps, isFull, options)
  // The steps above can take long, and more writes may have been announced meanwhile.
  if (!policy.sync.isSynced) await catchUpOrThrow(deps, options).then(() => tracker.pinLocalContent(options))
  const endsIdle = isFull || isForced === true || (await deps.capacity.room(options)) <= 0
  await deps.leases.prepareCollection({ ...options, endsIdle })
  // Without links, a temporary pin is removed as soon as the collection has ended.
  const onHold: GcOptions['onHold'] = (nodes, ended) =>
    deps.temporaryPins.begin(
      nodes.map(({ cid }) => ({ cid, links: [] })),
      ended,
    )
  try {
    yield* ipfs.repoGc({ ...options, keep, onHold, indexVersion })
  } catch (cause) {
    if (keep.length === 0 || !isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
    const why = `IPFS needs a few kB to protect the blocks of pins without a confirmed replica (\`status --unavailable\`), and its disk has none. Free them, or unpin those; \`ipfs gc --force\` deletes their blocks`
    throw new ClusterError('GC_MUST_WAIT', { why }, { cause })
  }
}

/** Throws GC_MUST_WAIT if there are any, and IPFS cannot keep them. */
async function blocksToKeep(deps: CollectDeps, isFull: boolean, options: CollectOptions): Promise<readonly CidText[]> {
  const byPin = [...(await unconfirmedBlocks(deps, { ...options, isFull })), ...(await blocksOfLostPins(deps, options))]
  const [cid] = byPin[0] ?? []
  if (cid === undefined) return []
  if (!deps.ipfs.canKeepBlocks) {
    const why = `this peer may have the only copy of ${cid} or of a part of it, since no peer has confirmed a replica. \`ipfs gc --force\` deletes it`
    throw new ClusterError('GC_MUST_WAIT', { why })
  }
  const blocks = byPin.flatMap(([, stored]) => stored)
  deps.logger.info('garbage collection keeps the blocks of pins that have no confirmed replica', {
    pins: byPin.length,
    blocks: blocks.length,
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
      { why: `this peer cannot catch up with the latest pins: ${errorText(err)}` },
      { cause: err },
    )
  }
}

import {
  type AbortOptions,
  assertNotDiverged,
  type CidText,
  type Clock,
  ClusterError,
  type ConsensusSession,
  errorText,
  type GcKey,
  type GcOptions,
  type GcProgress,
  type IpfsConnector,
  isClusterError,
  type Logger,
  type PeerId,
  type PeerSet,
  type RepoGc,
} from '@cluster/interface'
import { catchUp, onlyFollows, type Reads } from '../common/consensus.ts'
import type { OwnIdentity, PeerNames } from '../peers/index.ts'
import type { PinService } from '../pins/index.ts'
import { lacksMethod } from '../rpc/lacks-method.ts'
import type { LocalOption, RemotePeers } from '../rpc/remote-peers.ts'
import { callWhileResponsive } from '../rpc/responsive.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'
import type { AddHolds } from './adder/add-holds.ts'
import { type UnconfirmedDeps, unconfirmedBlocks } from './unconfirmed-blocks.ts'
import { type UploadsDeps, untilPinned } from './uploads.ts'

export interface GcDeps extends UploadsDeps, UnconfirmedDeps {
  readonly self: PeerId
  readonly identity: OwnIdentity
  readonly settings: Pick<ClusterSettings, 'followerMode'>
  readonly consensus: Reads & Pick<ConsensusSession, 'divergence' | 'stateAge'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly pins: Pick<PinService, 'pinClusterDags'>
  readonly tracker: Pick<ControlledTracker, 'pause' | 'pinLocalContent'>
  readonly holds: Pick<AddHolds, 'begin'>
  readonly ipfs: IpfsConnector
  readonly remote: Pick<RemotePeers, 'repoGcLocal' | 'repoGcForced' | 'version'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Maximum number of removed CIDs listed in a garbage collection result. A reply with a million CIDs would stall its
 * sender and its receiver for seconds.
 */
const KEYS_MAX = 50_000

interface CollectOptions extends AbortOptions {
  /** Set if the disk is full, probably with the blocks of a pin that was too large for it. Those are then deleted. */
  readonly isFull?: boolean
  /** Also deletes the blocks of pins that have no confirmed replica. */
  readonly isForced?: boolean
}

/** Collects garbage on all peers, one at a time. A peer's failure is reported in its result. */
export async function collectGarbage(
  deps: GcDeps,
  options: CollectOptions & LocalOption = {},
): Promise<readonly RepoGc[]> {
  if (options.local) return [await collectLocalGarbage(deps, options)]
  const results: RepoGc[] = []
  for (const peer of deps.peerSet.storagePeers()) results.push(await collectOn(deps, peer, options))
  return results
}

export async function* collectWithProgress(deps: GcDeps, options: AbortOptions): AsyncIterable<readonly GcProgress[]> {
  const peers = deps.peerSet.storagePeers()
  let left = peers.length
  for (const peer of peers) {
    yield [{ peer, peername: nameOf(deps, peer), isDone: false, removed: 0, error: '', left }]
    const { peername, keys, more, error } = await collectOn(deps, peer, options)
    const failed = keys.filter((key) => key.error !== '')
    const removed = keys.length - failed.length + more
    yield [{ peer, peername, isDone: true, removed, error: error || (failed[0]?.error ?? ''), left: --left }]
  }
}

const nameOf = ({ peerNames }: GcDeps, peer: PeerId): string => peerNames.nameOf(peer) ?? ''

async function collectOn(deps: GcDeps, peer: PeerId, options: CollectOptions): Promise<RepoGc> {
  try {
    if (peer === deps.self) return await collectLocalGarbage(deps, options)
    return await callWhileResponsive(deps, peer, options, async (to) => {
      try {
        if (options.isForced) return { ...(await deps.remote.repoGcForced(peer, to)), isForced: true }
      } catch (err) {
        if (!lacksMethod(err)) throw err
      }
      return deps.remote.repoGcLocal(peer, to)
    })
  } catch (err) {
    options.signal?.throwIfAborted()
    return { peer, peername: nameOf(deps, peer), keys: [], more: 0, error: errorText(err) }
  }
}

/**
 * Deletes the blocks that no pin or upload needs (docs/content.md#garbage-collection). Pinning and uploading are paused
 * meanwhile. First, IPFS is told to pin any content that is allocated to this peer and already stored locally. Stalled
 * pin operations are put back in the queue, because some IPFS versions start collecting only when no such operation is
 * running. If any of these steps fails, nothing is deleted.
 */
export async function collectLocalGarbage(deps: GcDeps, options: CollectOptions = {}): Promise<RepoGc> {
  const { self, identity, tracker, ipfs } = deps
  assertNotDiverged(deps.consensus.divergence())
  const resume = await tracker.pause({ untilIdle: ipfs.pinsHoldUpGc, ...options })
  const keys: GcKey[] = []
  let more = 0
  let error = ''
  try {
    for await (const key of collected(deps, options)) {
      if (keys.length < KEYS_MAX) keys.push(key)
      else {
        more++
        error ||= key.error
      }
    }
  } catch (err) {
    options.signal?.throwIfAborted()
    error = errorText(err)
  } finally {
    resume()
  }
  return {
    peer: self,
    peername: identity.current.peername,
    keys,
    more,
    error,
    ...(options.isForced && { isForced: true }),
  }
}

async function* collected(
  deps: GcDeps,
  { isFull = false, isForced, ...options }: CollectOptions,
): AsyncIterable<GcKey> {
  const { self, peerSet, intake, tracker, ipfs } = deps
  const untilAllocated = untilPinned(deps, (pin) => pinnedHere(pin, self))
  const reopen = await intake.close(untilAllocated, { isAlone: peerSet.storagePeers().length === 1, ...options })
  try {
    await catchUpOrThrow(deps, options)
    await deps.pins.pinClusterDags(options)
    await tracker.pinLocalContent(options)
    // A follower accepts no uploads, so it is never their only source.
    const keep = isForced || onlyFollows(deps) ? [] : await blocksToKeep(deps, isFull, options)
    // The steps above can take long, and more writes may have been announced meanwhile.
    if (deps.consensus.sync?.isSynced === false)
      await catchUpOrThrow(deps, options).then(() => tracker.pinLocalContent(options))
    // Without links, a temporary pin is removed as soon as the collection has ended.
    const onHold: GcOptions['onHold'] = (nodes, ended) =>
      deps.holds.begin(
        nodes.map(({ cid }) => ({ cid, links: [] })),
        ended,
      )
    try {
      yield* ipfs.repoGc({ ...options, keep, onHold })
    } catch (cause) {
      if (keep.length === 0 || !isClusterError(cause, 'IPFS_NO_SPACE')) throw cause
      const why = `IPFS needs a few kB to protect the blocks of pins without a confirmed replica (\`status --unavailable\`), and its disk has none. Free them, or unpin those; \`ipfs gc --force\` deletes their blocks`
      throw new ClusterError('GC_MUST_WAIT', { why }, { cause })
    }
  } finally {
    reopen()
  }
}

/** Throws GC_MUST_WAIT if there are any, and IPFS cannot keep them. */
async function blocksToKeep(deps: GcDeps, isFull: boolean, options: AbortOptions): Promise<readonly CidText[]> {
  const byPin = await unconfirmedBlocks(deps, { ...options, isFull })
  const [cid] = byPin.keys()
  if (cid === undefined) return []
  if (!deps.ipfs.canKeepBlocks) {
    const why = `this peer may have the only copy of ${cid} or of a part of it, since no peer has confirmed a replica. \`ipfs gc --force\` deletes it`
    throw new ClusterError('GC_MUST_WAIT', { why })
  }
  const blocks = [...byPin.values()].flat()
  deps.logger.info('garbage collection keeps the blocks of pins that have no confirmed replica', {
    pins: byPin.size,
    blocks: blocks.length,
    example: cid,
  })
  return blocks
}

/** Catches up with the log, which may contain pins written while this peer was offline. */
async function catchUpOrThrow(deps: GcDeps, options: AbortOptions): Promise<void> {
  try {
    await catchUp(deps, options)
  } catch (err) {
    options.signal?.throwIfAborted()
    throw new ClusterError(
      'GC_MUST_WAIT',
      { why: `this peer cannot catch up with the latest pins: ${errorText(err)}` },
      { cause: err },
    )
  }
}

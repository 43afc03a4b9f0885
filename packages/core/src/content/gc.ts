import {
  type AbortOptions,
  assertNotDiverged,
  type Clock,
  ClusterError,
  type ConsensusSession,
  errorText,
  type GcKey,
  type GcProgress,
  type IpfsConnector,
  type PeerId,
  type PeerSet,
  type Pin,
  type RepoGc,
} from '@cluster/interface'
import { catchUp, onlyFollows, type Reads } from '../common/consensus.ts'
import type { OwnIdentity, PeerNames } from '../peers/index.ts'
import type { PinService } from '../pins/index.ts'
import type { Placement } from '../placement/index.ts'
import { confirmedOf, isAwaited } from '../replicas/observed.ts'
import type { ReplicaObserver } from '../replicas/observer.ts'
import type { LocalOption, RemotePeers } from '../rpc/remote-peers.ts'
import { callWhileResponsive } from '../rpc/responsive.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'
import { hasAllBlocks, hasRoot, isRootPinned } from '../tracker/root-checks.ts'
import { type UploadsDeps, untilPinned } from './uploads.ts'

export interface GcDeps extends UploadsDeps {
  readonly self: PeerId
  readonly identity: OwnIdentity
  readonly settings: Pick<ClusterSettings, 'followerMode'>
  readonly consensus: Reads & Pick<ConsensusSession, 'divergence' | 'stateAge'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly placement: Pick<Placement, 'isRejectedEverywhere'>
  readonly pins: Pick<PinService, 'pinClusterDags'>
  readonly tracker: Pick<ControlledTracker, 'pause' | 'pinLocalContent'>
  readonly replicas: Pick<ReplicaObserver, 'survey' | 'guard'>
  /** Whether a recursive pin also stands for a direct one. */
  readonly needsRoot: (pin: Pin) => boolean
  readonly ipfs: IpfsConnector
  readonly remote: Pick<RemotePeers, 'repoGcLocal' | 'version'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly clock: Clock
}

/**
 * Maximum number of removed CIDs listed in a garbage collection result. A reply with a million CIDs would stall its
 * sender and its receiver for seconds.
 */
const KEYS_MAX = 50_000

interface CollectOptions extends AbortOptions {
  /**
   * Set if the disk is full, probably with the blocks of a pin that was too large for it. Garbage collection then runs
   * even if it removes the only partial copy of a pin.
   */
  readonly isFull?: boolean
}

/** Collects garbage on all peers, one at a time. A peer's failure is reported in its result. */
export async function collectGarbage(deps: GcDeps, options: LocalOption = {}): Promise<readonly RepoGc[]> {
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

async function collectOn(deps: GcDeps, peer: PeerId, options: AbortOptions): Promise<RepoGc> {
  try {
    if (peer === deps.self) return await collectLocalGarbage(deps, options)
    return await callWhileResponsive(deps, peer, options, (to) => deps.remote.repoGcLocal(peer, to))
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
  return { peer: self, peername: identity.current.peername, keys, more, error }
}

async function* collected(deps: GcDeps, { isFull = false, ...options }: CollectOptions): AsyncIterable<GcKey> {
  const { self, peerSet, intake, tracker, ipfs } = deps
  const untilAllocated = untilPinned(deps, (pin) => pinnedHere(pin, self))
  const reopen = await intake.close(untilAllocated, { isAlone: peerSet.storagePeers().length === 1, ...options })
  try {
    await catchUpOrThrow(deps, options)
    await deps.pins.pinClusterDags(options)
    await tracker.pinLocalContent(options)
    // A follower accepts no uploads, so it is never their only source.
    if (!onlyFollows(deps)) await assertNotOnlySource(deps, isFull, options)
    // The steps above can take long, and more writes may have been announced meanwhile.
    if (deps.consensus.sync?.isSynced === false)
      await catchUpOrThrow(deps, options).then(() => tracker.pinLocalContent(options))
    yield* ipfs.repoGc(options)
  } finally {
    reopen()
  }
}

/**
 * Throws if this peer may have the only copy of a pin's content. Content that was added on this peer but allocated to
 * other peers is not pinned here, so garbage collection could delete it before those peers have fetched it.
 */
async function assertNotOnlySource(deps: GcDeps, isFull: boolean, options: AbortOptions): Promise<void> {
  using survey = await deps.replicas.survey(options)
  for await (const chunk of survey.exceptions()) {
    for (const observed of chunk) {
      const { pin } = observed
      if (confirmedOf(observed) > 0 || (await deps.placement.isRejectedEverywhere(observed, options))) continue
      const needsAll = isFull || pinnedHere(pin, deps.self) || !isAwaited(observed, deps.self)
      const isSource = await (needsAll ? hasAllBlocks(deps.ipfs, pin, options) : hasRoot(deps.ipfs, pin.cid, options))
      if (!isSource && !(await hasOnlyRoot(deps, pin, options))) continue
      const why = `this peer may have the only copy of ${pin.cid}, which its allocated peers have not fetched yet`
      throw new ClusterError('GC_MUST_WAIT', { why })
    }
  }
}

/** Whether this peer stores the root that a direct request needs, and neither it nor an allocated peer has pinned it. */
async function hasOnlyRoot({ needsRoot, ipfs, replicas }: GcDeps, pin: Pin, options: AbortOptions): Promise<boolean> {
  if (!needsRoot(pin) || !(await hasRoot(ipfs, pin.cid, options))) return false
  if (await isRootPinned(ipfs, pin.cid, options)) return false
  return (await replicas.guard.confirm(pin, { ...options, isRootOnly: true })).held === 0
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

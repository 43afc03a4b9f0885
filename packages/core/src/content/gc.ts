import {
  type AbortOptions,
  assertNotDiverged,
  type CidText,
  ClusterError,
  errorText,
  type GcKey,
  type Pin,
  type RepoGc,
} from '@cluster/interface'
import type { ClusterDeps } from '../cluster/deps.ts'
import { mayBeTopOnly, pinAllNodes } from '../common/cluster-dag.ts'
import { decodePing } from '../peers/identity.ts'
import { catchUp } from '../pins/pin.ts'
import { confirmedOf, isAwaited } from '../replicas/observed.ts'
import type { LocalOption } from '../status/status.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'
import { hasRoot } from '../tracker/root-checks.ts'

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
export async function collectGarbage(deps: ClusterDeps, options: LocalOption = {}): Promise<readonly RepoGc[]> {
  const { self, consensus, remote, monitor } = deps
  if (options.local) return [await collectLocalGarbage(deps, options)]
  const results: RepoGc[] = []
  for (const peer of consensus.peers()) {
    try {
      results.push(peer === self ? await collectLocalGarbage(deps, options) : await remote.repoGcLocal(peer, options))
    } catch (err) {
      options.signal?.throwIfAborted()
      const { peerName } = decodePing(monitor.latestOf('ping', peer)?.value)
      results.push({ peer, peername: peerName, keys: [], more: 0, error: errorText(err) })
    }
  }
  return results
}

/**
 * Deletes the blocks that no pin or upload needs (docs/content.md#garbage-collection). Pinning and uploading are paused
 * meanwhile. First, IPFS is told to pin any content that is allocated to this peer and already stored locally. Stalled
 * pin operations are put back in the queue, because some IPFS versions start collecting only when no such operation is
 * running. If any of these steps fails, nothing is deleted.
 */
export async function collectLocalGarbage(deps: ClusterDeps, options: CollectOptions = {}): Promise<RepoGc> {
  const { self, identity, tracker, ipfs } = deps
  assertNotDiverged(deps.divergence())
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

/** Collects garbage on this peer after its disk has filled up. Throws if the collection fails. */
export async function collectUnattended(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  const { error } = await collectLocalGarbage(deps, { ...options, isFull: true })
  if (error !== '') throw new Error(error)
}

/** Whether IPFS stores all blocks of a pin, pinned or not. */
export async function hasAllBlocks(deps: ClusterDeps, pin: Pin, options: AbortOptions): Promise<boolean> {
  if (!(await hasRoot(deps.ipfs, pin.cid, options))) return false
  const read = await deps.ipfs.readBack?.(pin, { ...options, isWhole: true })
  return read === undefined || read.bad === 0
}

async function* collected(deps: ClusterDeps, { isFull = false, ...options }: CollectOptions): AsyncIterable<GcKey> {
  const { self, state, consensus, intake, tracker, ipfs } = deps
  const isPinned = async (cid: CidText): Promise<boolean> => {
    const pin = await state.get(cid)
    return pin !== undefined && pinnedHere(pin, self)
  }
  const untilPinned = async (cid: CidText, { signal }: { signal: AbortSignal }): Promise<void> => {
    const since = deps.stateAge().appliedIndex
    if (await isPinned(cid)) return
    for await (const _ of deps.changes.read({ since, signal })) if (await isPinned(cid)) return
  }
  const reopen = await intake.close(untilPinned, { isAlone: consensus.peers().length === 1, ...options })
  try {
    await catchUpOrThrow(deps, options)
    await pinClusterDags(deps, options)
    await tracker.pinLocalContent(options)
    await assertNotOnlySource(deps, isFull, options)
    yield* ipfs.repoGc(options)
  } finally {
    reopen()
  }
}

/**
 * Throws if this peer may have the only copy of a pin's content. Content that was added on this peer but allocated to
 * other peers is not pinned here, so garbage collection could delete it before those peers have fetched it.
 */
async function assertNotOnlySource(deps: ClusterDeps, isFull: boolean, options: AbortOptions): Promise<void> {
  using survey = await deps.replicas.survey(options)
  for await (const chunk of survey.exceptions()) {
    for (const observed of chunk) {
      const { pin } = observed
      if (confirmedOf(observed) > 0 || pinnedHere(pin, deps.self)) continue
      const needsAll = isFull || !isAwaited(observed, deps.self)
      if (!(await (needsAll ? hasAllBlocks(deps, pin, options) : hasRoot(deps.ipfs, pin.cid, options)))) continue
      const why = `this peer may have the only copy of ${pin.cid}, which its allocated peers have not fetched yet`
      throw new ClusterError('GC_MUST_WAIT', { why })
    }
  }
}

/** Catches up with the log, which may contain pins written while this peer was offline. */
async function catchUpOrThrow(deps: ClusterDeps, options: AbortOptions): Promise<void> {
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

async function pinClusterDags(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  if (deps.settings.followerMode) return
  for await (const chunk of deps.state.list(options)) await pinAllNodes(deps, chunk.filter(mayBeTopOnly), options)
}

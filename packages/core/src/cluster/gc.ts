import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  type GcKey,
  type Pin,
  type RepoGc,
} from '@cluster/interface'
import { confirmedOf, isAwaited } from '../replicas/observed.ts'
import { pinnedHere } from '../tracker/pinned-here.ts'
import { hasRoot } from '../tracker/root-checks.ts'
import { mayBeTopOnly, pinWhole } from './cluster-dag.ts'
import type { ClusterDeps } from './deps.ts'
import { decodePing } from './identity.ts'
import { catchUp } from './pin.ts'
import { refuseDiverged } from './quarantine.ts'
import type { LocalOption } from './status.ts'

/** So many CIDs are named at most. A million in one answer would hold up both peers for seconds. */
const KEYS_MAX = 50_000

interface CollectOptions extends AbortOptions {
  /** The disk is full, probably of the blocks of a pin that did not fit. These must not hold up the collection. */
  readonly isFull?: boolean
}

/** Collects garbage on all peers, one after the other. The entry of a peer has its error, if it has failed. */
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
 * Collects only blocks that no pin and no add needs (docs/content.md#garbage-collection). Meanwhile no pin and no add
 * begins. First IPFS pins the pins of this peer, as far as their content is here. Some versions of IPFS wait until the
 * running pins have ended; then pins that get no content are put back. If one of these steps is not possible, nothing
 * is collected.
 */
export async function collectLocalGarbage(deps: ClusterDeps, options: CollectOptions = {}): Promise<RepoGc> {
  const { self, identity, tracker, ipfs } = deps
  refuseDiverged(deps.divergence())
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

/** Collects garbage on this peer after its disk has filled up. Throws the reason if it cannot. */
export async function collectUnattended(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  const { error } = await collectLocalGarbage(deps, { ...options, isFull: true })
  if (error !== '') throw new Error(error)
}

/** Whether IPFS stores all blocks of a pin, pinned or not. */
export async function isStoredWhole(deps: ClusterDeps, pin: Pin, options: AbortOptions): Promise<boolean> {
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
    await knowAllPins(deps, options)
    await pinClusterDags(deps, options)
    await tracker.pinWhatIsHere(options)
    await mustNotBeOnlySource(deps, isFull, options)
    yield* ipfs.repoGc(options)
  } finally {
    reopen()
  }
}

/** Content that was added to this IPFS and pinned on other peers stays unpinned here while they fetch it. */
async function mustNotBeOnlySource(deps: ClusterDeps, isFull: boolean, options: AbortOptions): Promise<void> {
  using survey = await deps.replicas.survey(options)
  for await (const chunk of survey.exceptions()) {
    for (const observed of chunk) {
      const { pin } = observed
      if (confirmedOf(observed) > 0 || pinnedHere(pin, deps.self)) continue
      const needsAll = isFull || !isAwaited(observed, deps.self)
      if (!(await (needsAll ? isStoredWhole(deps, pin, options) : hasRoot(deps.ipfs, pin.cid, options)))) continue
      const why = `this peer may have the only copy of ${pin.cid}, which its peers have not fetched yet`
      throw new ClusterError('GC_MUST_WAIT', { why })
    }
  }
}

/** Catches up with the pinset: it may have pins that were written while this peer was away. */
async function knowAllPins(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  try {
    await catchUp(deps, options)
  } catch (err) {
    options.signal?.throwIfAborted()
    throw new ClusterError(
      'GC_MUST_WAIT',
      { why: `the newest pins are not known here: ${errorText(err)}` },
      { cause: err },
    )
  }
}

async function pinClusterDags(deps: ClusterDeps, options: AbortOptions): Promise<void> {
  if (deps.settings.followerMode) return
  for await (const chunk of deps.state.list(options)) await pinWhole(deps, chunk.filter(mayBeTopOnly), options)
}

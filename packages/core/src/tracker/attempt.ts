import {
  type CidText,
  ClusterError,
  IpfsPinStatus,
  isClusterError,
  ownPinOf,
  type Pin,
  type PinProgress,
  PinType,
  pinOf,
  requestersOf,
} from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import type { TrackerDeps } from './deps.ts'
import { confirms, isDamagedMark, isDirectMark, type LedgerMark } from './ledger.ts'
import { isUpdate, MOVED_SHAPE, type Operation, type Run } from './operation.ts'
import type { OwnPins } from './own-pins.ts'
import { pinnedHere } from './pinned-here.ts'
import { repairBlocks } from './repair.ts'
import type { IpfsRequest } from './request.ts'
import { hasRoot, isHeldWhole, isPinnedRecursively, isRootPinned } from './root-checks.ts'
import { type Outcome, type Running, recordProgress, unlessNotHere } from './run.ts'

/** Timeout for a batched request, so that one large pin does not block the others in its batch. */
const SHARED_MAX_MS = 10_000

export interface AttemptDeps extends TrackerDeps {
  own: OwnPins
}

/**
 * Pins or unpins one CID in IPFS, so that IPFS matches the current pinset. Never throws. `isForGc` means that the
 * attempt skipped the queue to pin local content before a garbage collection. Its failure then does not count as a
 * failed attempt.
 */
export async function attempt(
  deps: AttemptDeps,
  { operation, run }: Running,
  { signal, isForGc }: { signal: AbortSignal; isForGc: boolean },
): Promise<Outcome> {
  const { state, self, own } = deps
  try {
    const mayUnpin = operation.kind !== 'pin'
    const pin = await (mayUnpin && deps.sync
      ? syncedPin(deps.sync, state, operation.cid, signal)
      : state.get(operation.cid))
    const isWanted = pin !== undefined && pinnedHere(pin, self)
    const moved = !isWanted && operation.shape === MOVED_SHAPE ? (pin ?? deps.heldPin?.(operation.cid)) : undefined
    if (moved !== undefined) await unlessNotHere(makePin(deps, moved, { ...run, isOffline: true }, signal))
    if (isWanted !== (operation.kind === 'pin')) return { type: 'outdated', pin }
    if (!isWanted) {
      await removePin(deps, operation, run, pin, signal)
      return { type: 'done' }
    }
    if (operation.isDamaged) {
      await repair(deps, pin, run, signal)
      await own.repaired(pin.cid)
    } else if (await own.isDamaged(pin.cid)) return { type: 'damaged' }
    if (run.isOffline && !isForGc && isUpdate(operation) && !(await isHeld(deps, pin, signal)))
      return { type: (await hasRoot(deps.ipfs, pin.cid, { signal })) ? 'update' : 'missing' }
    if (!run.isOffline && operation.holder !== undefined) await deps.sources?.connect?.(operation.holder, { signal })
    await makePin(deps, pin, run, signal)
    // Check again whether the pin is damaged. More blocks may have been reported as lost since the repair above.
    return { type: operation.isDamaged && (await own.isDamaged(pin.cid)) ? 'damaged' : 'done' }
  } catch (err) {
    if (run.hasTimedOut) {
      const data = { cid: operation.cid, afterMs: deps.ipfs.pinTimeoutMs ?? 0, asked: deps.ipfs.sourceCount?.() }
      return { type: 'failed', err: new ClusterError('IPFS_NO_PROGRESS', data) }
    }
    return outcomeOfError(run, err, isForGc)
  }
}

/**
 * Reads a pin at a moment when the pinset is synced. At other times, a write that is still being fetched may restore
 * the pin. Only unpins wait here, and they have their own workers.
 */
async function syncedPin(
  sync: NonNullable<TrackerDeps['sync']>,
  state: TrackerDeps['state'],
  cid: CidText,
  signal: AbortSignal,
): Promise<Pin | undefined> {
  for (;;) {
    // The provider stops before the tracker does, which is no failure of this attempt.
    await sync.whenSynced({ signal }).catch(() => unlessAborted(new Promise<never>(() => {}), signal))
    const wasSynced = sync.isSynced
    const pin = await state.get(cid)
    if (wasSynced && sync.isSynced) return pin
  }
}

function outcomeOfError(run: Run, err: unknown, isForGc: boolean): Outcome {
  if (run.request.isAborted) return { type: 'aborted' }
  if (isForGc) return { type: 'aborted', why: err }
  return run.isOffline && isClusterError(err, 'CONTENT_NOT_HERE') ? { type: 'missing' } : { type: 'failed', err }
}

/**
 * Pins several CIDs in one batched request, since the request overhead dominates for small pins. Their content must be
 * stored locally. `waiting` returns how many more batchable pins are queued. Never throws.
 */
export async function attemptTogether(
  deps: AttemptDeps,
  runs: readonly Running[],
  request: IpfsRequest,
  waiting: () => number,
): Promise<readonly Outcome[]> {
  const { state, self, own, ipfs, clock } = deps
  const wanted: CidText[] = []
  const outcomes: Outcome[] = []
  const limit = clock.schedule(SHARED_MAX_MS, () => request.end())
  try {
    for (const { operation } of runs) {
      const pin = await state.get(operation.cid)
      const isWanted = pin !== undefined && pinnedHere(pin, self)
      outcomes.push(isWanted ? { type: 'done' } : { type: 'outdated', pin })
      if (isWanted) wanted.push(pin.cid)
    }
    const wantedAt = Math.max(...runs.map(({ operation }) => operation.queuedAt))
    const pinAll = () => ipfs.pinLocal?.(wanted, { signal: request.signal, wantedAt, waiting: waiting() })
    const damaged = wanted.length > 0 ? await own.whilePinning(wanted, pinAll) : []
    for (const cid of damaged) outcomes[runs.findIndex(({ operation }) => operation.cid === cid)] = { type: 'damaged' }
    return outcomes
  } catch {
    // IPFS does not report which pin failed, so each is retried individually.
    return runs.map(({ run }) => ({ type: run.request.isAborted ? 'aborted' : 'single' }))
  } finally {
    limit.cancel()
  }
}

/**
 * Refetches the lost blocks of a pin from other members. If that fails and IPFS has lost the whole pin (as on a new
 * disk), the CID is pinned afresh, so that IPFS searches the network.
 */
async function repair(deps: AttemptDeps, pin: Pin, run: Run, signal: AbortSignal): Promise<void> {
  try {
    await repairBlocks(deps, pin, run, signal)
  } catch (err) {
    if (!isClusterError(err, 'CONTENT_DAMAGED')) throw err
    if ((await isHeld(deps, pin, signal)) || (await hasRoot(deps.ipfs, pin.cid, { signal }))) throw err
    await makePin(deps, pin, run, signal).catch((cause: unknown) => {
      // IPFS_FAILED here means that the root block is corrupt. Throw the earlier repair error instead, which names the
      // remedy.
      throw isClusterError(cause, 'IPFS_FAILED') ? err : cause
    })
    await repairBlocks(deps, pin, run, signal)
  }
}

async function makePin(deps: AttemptDeps, pin: Pin, run: Run, signal: AbortSignal): Promise<void> {
  const { own, ipfs, clock } = deps
  const { cid } = pin
  // The ledger goes on recording a recursive pin, so that a comparison after the grace period finds it.
  if (pin.maxDepth === 0 && !(await dropRecursive(deps, cid, signal))) return own.held({ cid, maxDepth: -1 })
  await own.started(cid)
  signal.throwIfAborted()
  const onProgress = (progress: PinProgress) => recordProgress(run, progress, clock)
  const options = { signal, isOffline: run.isOffline, onProgress }
  // One account's direct pin must not depend on the rest of the DAG, which another account asks for.
  if (deps.needsRoot?.(pin) && !(await isRootPinned(ipfs, cid, { signal })))
    await ipfs.pin(pinOf(cid, { mode: 'direct', origins: pin.origins }), options)
  await ipfs.pin(pin, options)
  await own.held(pin)
}

/**
 * Removes the cluster's recursive IPFS pin of a CID, because IPFS rejects a direct pin while a recursive one exists.
 * That situation arises if a CID is unpinned and then pinned directly before the tracker has carried out the unpin.
 * Returns false if the recursive pin has to stay for a grace period.
 */
async function dropRecursive(deps: AttemptDeps, cid: CidText, signal: AbortSignal): Promise<boolean> {
  const { own, ipfs, onHold } = deps
  if (!(await isPinnedRecursively(ipfs, cid, { signal }))) return true
  if (!(await own.has(cid, { signal }))) throw new ClusterError('PINNED_BY_USER', { cid })
  // A write that makes the pin recursive again aborts this attempt.
  if (deps.sync?.isSynced === false) await deps.catchUp?.({ signal }).then(() => signal.throwIfAborted())
  if (isHeldWhole(deps, cid)) return false
  await ipfs.unpin(cid, { signal, onHold, keepsBlock: true })
  return true
}

/**
 * Unpins a CID in IPFS. If the CID was reallocated to other peers, `pin` is its entry in the pinset. If the CID was
 * removed from the pinset, `pin` is undefined.
 */
async function removePin(
  deps: AttemptDeps,
  operation: Operation,
  run: Run,
  pin: Pin | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { ledger, own, ipfs, onHold } = deps
  const { cid } = operation
  const mark = await ledger.get(cid)
  if (mark === undefined || ipfs.keepsPins || (pin === undefined && deps.isHeld?.(cid))) return
  // Unpin only if IPFS has a cluster-created pin: a user may be pinning the same CID right now.
  if (!(await own.has(cid, { signal }))) return operation.mayReappear ? undefined : own.forget(cid)
  if (pin !== undefined && pin.type !== PinType.meta) await assertHandedOver(deps, pin, mark, signal)
  await own.started(cid)
  signal.throwIfAborted()
  // A grace period may have begun meanwhile. It also keeps a replica that was handed over to other peers.
  if (deps.isHeld?.(cid)) return
  run.isUnpinning = true
  await ipfs.unpin(cid, { signal, onHold })
  if (!operation.mayReappear) await own.forget(cid)
}

/** Throws COPIES_PENDING unless enough other peers hold what this one does: the pin, or only its root. */
async function assertHandedOver(deps: AttemptDeps, pin: Pin, mark: LedgerMark, signal: AbortSignal): Promise<void> {
  const { cid } = pin
  const isKnown = confirms(mark, pin) || isDamagedMark(mark)
  const isWhole = isKnown || (await isHeld(deps, pin, signal))
  // No other peer would take over the root of a removed direct request, so an account could block a drain with it.
  const isLeftOver = pin.maxDepth < 0 && ownPinOf(pin) === undefined && !isDirectMark(mark) && !deps.needsRoot?.(pin)
  if (!isWhole && (isLeftOver || !(await isRootPinned(deps.ipfs, cid, { signal })))) return
  if (isWhole && !isKnown) await deps.own.held(pin)
  // Without requests, the other peers may be Go peers or earlier releases, which cannot confirm a root.
  const isRootOnly = !isWhole && requestersOf(pin).length > 0
  const { held, needed } = await deps.handover(pin, { signal, isRootOnly })
  if (held < needed) throw new ClusterError('COPIES_PENDING', { cid, held, needed })
}

/** Asks IPFS whether it has the pin. This is needed when the outcome of the last pin request was not recorded. */
async function isHeld(deps: AttemptDeps, pin: Pin, signal: AbortSignal): Promise<boolean> {
  const status = await deps.ipfs.pinLsCid(pin, { signal })
  return status === IpfsPinStatus.recursive || status === IpfsPinStatus.direct
}

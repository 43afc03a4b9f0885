import type { EventEmitter } from 'node:events'
import {
  type CidText,
  ClusterError,
  type ErrorData,
  errorText,
  isClusterError,
  isOneOf,
  type Pin,
  type PinProgress,
  pinOf,
  type ReadAhead,
  type SearchReport,
} from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { hasRoot, isPinned, isRootPinned } from '@cluster/peer-kit/ipfs'
import type { TrackerDeps, TrackerEvents } from './deps.ts'
import { confirms } from './ledger.ts'
import type { LossCheck } from './loss-check.ts'
import { holdersOf, isUpdate, type Operation } from './operation.ts'
import type { RepairReads } from './repair-reads.ts'
import { type Outcome, type Run, recordProgress } from './run.ts'
import { isOff } from './search-text.ts'
import { recordSearch, stallReasonOf } from './stall.ts'

export interface AttemptDeps extends TrackerDeps {
  readonly lossCheck: Pick<LossCheck, 'disownIfLost'>
  readonly repairReads: RepairReads
  readonly events: Pick<EventEmitter<TrackerEvents>, 'emit'>
  readonly operations: { readonly queue: { readonly pins: number } }
}

export interface Running {
  readonly operation: Operation
  readonly run: Run
}

/** Whether an offline pin request has failed because IPFS cannot pin the blocks that it has, and never will. */
export const isUnpinnable = (err: unknown): boolean =>
  isOneOf(err, ['CONTENT_NOT_HERE', 'IPFS_REJECTED', 'PINNED_BY_USER'])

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
  const { cid, target, mayReappear } = operation
  try {
    if (target.kind === 'pin') return await pinWanted(deps, { operation, run }, { signal, isForGc })
    deps.repairReads.forget(cid)
    if (target.kind === 'protect') return await protect(deps, cid, run, signal)
    if (await deps.lossCheck.disownIfLost(cid)) return { type: 'done' }
    const onUnpin = () => {
      run.isUnpinning = true
    }
    return await deps.retention.unpin(cid, { signal, mayReappear, onUnpin })
  } catch (err) {
    if (run.hasTimedOut)
      return timedOut(operation, { cid, afterMs: deps.ipfs.progressTimeoutMs(), asked: deps.ipfs.sourceCount() })
    if (run.request.isAborted) return { type: 'aborted' }
    if (isForGc) return { type: 'aborted', why: err }
    if (!run.isOffline && isClusterError(err, 'IPFS_NO_PROGRESS')) {
      run.hasTimedOut = true
      return timedOut(operation, err.data)
    }
    return run.isOffline && isClusterError(err, 'CONTENT_NOT_HERE') ? { type: 'missing' } : { type: 'failed', err }
  }
}

function timedOut(operation: Operation, data: ErrorData<'IPFS_NO_PROGRESS'>): Outcome {
  const reason = stallReasonOf(operation)
  const why = reason && { why: `${reason.cause}. Fix: ${reason.fix}` }
  return { type: 'failed', err: new ClusterError('IPFS_NO_PROGRESS', { ...data, ...why }) }
}

async function pinWanted(
  deps: AttemptDeps,
  { operation, run }: Running,
  { signal, isForGc }: { signal: AbortSignal; isForGc: boolean },
): Promise<Outcome> {
  const { state, self, ledger, ipfs, sources } = deps
  const { cid } = operation
  const pin = await state.get(cid)
  if (pin === undefined || !pinnedHere(pin, self)) return { type: 'outdated', pin }
  const refusal = run.isOffline ? undefined : await deps.fetchRefusal?.(cid)
  if (refusal !== undefined) throw refusal
  if (operation.isDamaged) {
    await repair(deps, pin, run, signal)
    await ledger.repaired(cid)
  } else if (await ledger.isDamaged(cid)) return { type: 'damaged' }
  if (run.isOffline && !isForGc && isUpdate(operation.target) && !(await isPinned(ipfs, pin, { signal })))
    return { type: (await hasRoot(ipfs, cid, { signal })) ? 'update' : 'missing' }
  const { holder } = operation.findings
  if (!run.isOffline && holder !== undefined) await sources.connect(holder, { signal })
  const wasHeld = confirms(await ledger.get(cid), pin)
  try {
    using members = run.isOffline ? undefined : sources.forPinning(pin, () => holdersOf(operation), { signal })
    await makePin(deps, pin, run, { signal, members })
  } catch (err) {
    if (!wasHeld || !isClusterError(err, 'CONTENT_NOT_HERE') || !(await hasRoot(ipfs, cid, { signal }))) throw err
    // The replica has lost blocks. Unlike a download, a repair also replaces corrupt ones, and its error names them.
    if (!operation.isDamaged) deps.events.emit('damage', cid)
    await ledger.damaged(cid)
    return { type: 'damaged' }
  }
  // More blocks may have been reported as lost since the repair.
  return { type: operation.isDamaged && (await ledger.isDamaged(cid)) ? 'damaged' : 'done' }
}

async function protect(deps: AttemptDeps, cid: CidText, run: Run, signal: AbortSignal): Promise<Outcome> {
  const pin = await deps.state.get(cid)
  const former = pin ?? deps.grace.formerPin(cid)
  try {
    if (former !== undefined) await makePin(deps, former, run, { signal }, pin !== undefined)
  } catch (err) {
    if (!isUnpinnable(err)) throw err
  }
  return { type: 'outdated', pin }
}

async function makePin(
  deps: AttemptDeps,
  pin: Pin,
  run: Run,
  { signal, members }: { readonly signal: AbortSignal; readonly members?: ReadAhead | undefined },
  isInPinset = true,
): Promise<void> {
  const { ledger, retention, needs, ipfs, clock } = deps
  const { cid } = pin
  // The ledger goes on recording a recursive pin, so that a comparison after the grace period finds it.
  if (pin.maxDepth === 0 && !(await retention.dropRecursive(cid, signal))) return ledger.pinned({ cid, maxDepth: -1 })
  // After a removal, the request would look like the trace of a lost pin.
  signal.throwIfAborted()
  await (isInPinset ? ledger.requested(cid) : ledger.requestedForGrace(cid))
  signal.throwIfAborted()
  const onProgress = (progress: PinProgress) => recordProgress(run, progress, clock)
  const options = {
    signal,
    members,
    isOffline: run.isOffline,
    onProgress,
    onSearch(report: SearchReport) {
      recordSearch(run, report)
      // Such a node never asks, but the advice to turn its search on depends on the answer.
      if (report.search && isOff(report.search)) void maySearch(deps, run, cid)
    },
    wantedAt: run.queuedAt,
    waiting: deps.operations.queue.pins,
    maySearch: () => maySearch(deps, run, cid),
  }
  if (needs.needsRoot(pin) && !(await isRootPinned(ipfs, cid, { signal })))
    await ipfs.pin(pinOf(cid, { mode: 'direct', origins: pin.origins }), options)
  await ipfs.pin(pin, options)
  await ledger.pinned(pin)
}

async function maySearch({ searchRefusal }: AttemptDeps, run: Run, cid: CidText): Promise<boolean> {
  if (searchRefusal === undefined) return false
  try {
    run.searchRefusal = await searchRefusal(cid)
  } catch (err) {
    const cause = `this peer cannot tell whether the content is an upload: ${errorText(err)}`
    run.searchRefusal = { cause, fix: 'run `ipfs-cluster-service doctor` on this peer' }
  }
  return run.searchRefusal === undefined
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
    if ((await isPinned(deps.ipfs, pin, { signal })) || (await hasRoot(deps.ipfs, pin.cid, { signal }))) throw err
    using members = deps.sources.forPinning(pin, () => pin.allocations, { signal })
    await makePin(deps, pin, run, { signal, members }).catch((cause: unknown) => {
      // IPFS_FAILED here means that the root block is corrupt. The earlier error names the remedy.
      throw isClusterError(cause, 'IPFS_FAILED') ? err : cause
    })
    await repairBlocks(deps, pin, run, signal)
  }
}

/** Finds the lost blocks of a pin and refetches them. Throws CONTENT_DAMAGED. */
async function repairBlocks(deps: AttemptDeps, pin: Pin, run: Run, signal: AbortSignal): Promise<void> {
  const { ipfs, sources, repairReads, events, clock, logger } = deps
  const { cid } = pin
  if (run.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
  // A node that may store no blocks is only asked to pin again, since its repair could never succeed.
  if (!ipfs.holdsBlocks() && !(await hasRoot(ipfs, cid, { signal }))) return
  const onProgress = (progress: PinProgress) => recordProgress(run, progress, clock)
  const options = { isWhole: true, copiesOf: sources.copiesOf(pin), onProgress, signal }
  let reads = 0
  const { bad, repaired, why } = await repairReads.run(cid, (pass) => {
    // A second read counts its blocks from zero, which must not look like a stall.
    if (reads++ > 0) onProgress({ blocks: undefined, bytes: undefined })
    return ipfs.readBack(pin, { ...options, pass })
  })
  events.emit('repair', cid, { repaired, bad })
  if (repaired > 0) logger.info('refetched blocks that IPFS had lost', { cid, blocks: repaired })
  if (bad > 0) throw new ClusterError('CONTENT_DAMAGED', { cid, blocks: bad, why })
}

import {
  type AbortOptions,
  type CidText,
  errorText,
  matchesFilter,
  nanosOf,
  type Pin,
  type PinInfo,
  PinType,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { isPinned, isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import { yieldToEventLoop } from '@cluster/runtime'
import type { Comparison } from './comparison.ts'
import type { TrackerDeps } from './deps.ts'
import { type IpfsPins, listIpfsPins } from './ipfs-pins.ts'
import { isDamaged } from './ledger.ts'
import { hasFailed, OPERATION_STATUSES, type Operation, statusOf } from './operation.ts'
import type { Operations } from './operations.ts'
import { stallReasonOf } from './stall.ts'

/**
 * When listing statuses, query IPFS individually for this many pins before requesting its full pin list. An individual
 * query returns immediately, whereas the full list is slow.
 */
const QUERIES_BEFORE_LIST = 10
const OPERATIONS_PER_YIELD = 2_000
/** A scan that matches no pin yields an empty list at this interval, so that the caller sees that it is progressing. */
const PROGRESS_INTERVAL_MS = 5_000
const SHOULD_BE_PINNED = 'the item should be pinned but it is not'

export interface ListingDeps
  extends Pick<TrackerDeps, 'self' | 'identity' | 'state' | 'ipfs' | 'ledger' | 'retention' | 'clock'> {
  readonly operations: Operations
  readonly comparison: Pick<Comparison, 'hasEverFinished'>
}

/**
 * The status of one CID on this peer (docs/internals/go/cluster.md#status). A read failure is returned as a status, not thrown.
 */
export async function statusOfCid(deps: ListingDeps, cid: CidText, options: AbortOptions): Promise<PinInfo> {
  let pin: Pin | undefined
  try {
    pin = await deps.state.get(cid)
  } catch (err) {
    return pinInfo(deps, cid, undefined, { status: TrackerStatus.clusterError, error: errorText(err) })
  }
  return statusOfPin(deps, cid, pin, options)
}

/** Like `statusOfCid`, for a caller that has just read the pin. */
export function statusOfPin(
  deps: ListingDeps,
  cid: CidText,
  pin: Pin | undefined,
  options: AbortOptions,
): PinInfo | Promise<PinInfo> {
  const operation = deps.operations.get(cid)
  if (operation !== undefined) return ofOperation(deps, operation, pin)
  if (pin === undefined) return pinInfo(deps, cid, undefined, { status: TrackerStatus.unpinned })
  const elsewhere = withoutIpfs(deps, pin)
  if (elsewhere !== undefined) return elsewhere
  return statusFromIpfs(deps, pin, options)
}

/**
 * The statuses of all pins on this peer (docs/internals/go/cluster.md#status). If only pins with a pending operation can match
 * the filter, the result comes from memory. Otherwise the whole pinset is scanned and compared with the pin list of
 * IPFS. That list is slow for a large repository, so pins are queried one by one until it has arrived, and a small
 * pinset needs no list at all.
 */
export async function* listStatuses(
  deps: ListingDeps,
  filter: StatusFilter,
  options: AbortOptions,
): AsyncIterable<readonly PinInfo[]> {
  if (await matchesOnlyOperations(deps, filter, options)) {
    yield* listOperations(deps, filter, () => true)
    return
  }
  if (filter !== 0 && (filter & OPERATION_STATUSES) === 0) return yield* scanPinset(deps, filter, options)
  // CIDs that are being unpinned are no longer in the pinset, so list them separately. But the scan reads a snapshot,
  // which still has those that are removed meanwhile.
  const listed = new CidSet()
  try {
    for await (const infos of scanPinset(deps, filter, options)) {
      for (const { cid } of infos) listed.add(cid)
      yield infos
    }
    yield* listOperations(deps, filter, ({ cid, target }) => target.kind === 'unpin' && !listed.has(cid))
  } finally {
    listed.clear()
  }
}

const IPFS_STATUSES = TrackerStatus.pinned | TrackerStatus.unexpectedlyUnpinned | TrackerStatus.clusterError

async function* scanPinset(
  deps: ListingDeps,
  filter: StatusFilter,
  options: AbortOptions,
): AsyncIterable<readonly PinInfo[]> {
  const needsIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0 || matchesOverflow(deps, filter)
  let list: PendingList | undefined
  let queries = 0
  let reportedAt = deps.clock.monotonic()
  const isProgressDue = () => {
    const now = deps.clock.monotonic()
    if (now - reportedAt < PROGRESS_INTERVAL_MS) return false
    reportedAt = now
    return true
  }
  const askIpfs = (pin: Pin) => {
    if (queries++ === QUERIES_BEFORE_LIST) list = new PendingList(deps, options)
    return statusFromIpfs(deps, pin, options)
  }
  using _ = { [Symbol.dispose]: () => list?.release() }
  for await (const chunk of deps.state.list(options)) {
    const infos: PinInfo[] = []
    for (const pin of chunk) {
      let info = ofPin(deps, pin, list)
      if (info?.status === TrackerStatus.pinned && !deps.comparison.hasEverFinished)
        info = (await ofDamaged(deps, pin)) ?? info
      if (info === undefined && needsIpfs) {
        // Yield the statuses known so far before waiting for IPFS.
        if (infos.length > 0 || isProgressDue()) yield infos.splice(0)
        info = await askIpfs(pin)
      }
      if (info !== undefined && matchesFilter(info.status, filter)) infos.push(info)
    }
    if (infos.length > 0 || isProgressDue()) yield infos
  }
}

const matchesOverflow = ({ operations }: ListingDeps, filter: StatusFilter): boolean =>
  (filter & TrackerStatus.pinQueued) !== 0 && !operations.overflow.isEmpty

/**
 * Whether only pins with a pending operation can match the filter. If the filter includes `cluster_error`, this checks
 * whether IPFS is reachable, because all other pins have that status only during an outage.
 */
async function matchesOnlyOperations(deps: ListingDeps, filter: StatusFilter, options: AbortOptions): Promise<boolean> {
  const rest = filter & ~OPERATION_STATUSES
  if (filter === 0 || (rest & ~TrackerStatus.clusterError) !== 0 || matchesOverflow(deps, filter)) return false
  if (rest === 0) return true
  try {
    return (await deps.ipfs.id(options)).error === ''
  } catch {
    return false
  }
}

async function* listOperations(
  deps: ListingDeps,
  filter: StatusFilter,
  includes: (operation: Operation) => boolean,
): AsyncIterable<readonly PinInfo[]> {
  let seen = 0
  for (const operation of deps.operations.values()) {
    // Yield to the event loop regularly, since the filter may skip a million operations without a single `await`.
    if (++seen % OPERATIONS_PER_YIELD === 0) await yieldToEventLoop()
    if (!includes(operation) || !matchesFilter(statusOf(operation), filter)) continue
    yield [ofOperation(deps, operation, await deps.state.get(operation.cid))]
  }
}

/** Loads the list of all pins in IPFS in the background. `pins` is undefined until the whole list has arrived. */
class PendingList {
  pins: IpfsPins | undefined
  readonly #control = new AbortController()

  constructor(deps: ListingDeps, { signal }: AbortOptions) {
    const joined = signal === undefined ? this.#control.signal : AbortSignal.any([signal, this.#control.signal])
    listIpfsPins(deps, { signal: joined }).then(
      (pins) => {
        if (joined.aborted) pins.release()
        else this.pins = pins
      },
      // Ignore a rejection: it means that loading the list was aborted, and nothing waits for the result.
      () => {},
    )
  }

  release(): void {
    this.#control.abort()
    this.pins?.release()
  }
}

/** The status of a pin, if it can be determined without a request to IPFS. */
const ofPin = (deps: ListingDeps, pin: Pin, list: PendingList | undefined): PinInfo | undefined => {
  const operation = deps.operations.get(pin.cid)
  if (operation !== undefined) return ofOperation(deps, operation, pin)
  const elsewhere = withoutIpfs(deps, pin)
  const pins = list?.pins
  if (elsewhere !== undefined || pins === undefined) return elsewhere
  if (pins.failure !== undefined)
    return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.clusterError, error: pins.failure.message })
  return pins.has(pin) ? pinned(deps, pin) : missing(deps, pin)
}

/**
 * Returns the status `pin_queued` if the pin is recorded as damaged, since its repair is about to be queued. Otherwise
 * returns undefined.
 */
const ofDamaged = async (deps: ListingDeps, pin: Pin): Promise<PinInfo | undefined> =>
  isDamaged(await deps.ledger.get(pin.cid))
    ? pinInfo(deps, pin.cid, pin, { status: TrackerStatus.pinQueued })
    : undefined

const pinned = (deps: ListingDeps, pin: Pin): PinInfo => {
  deps.operations.lost.delete(pin.cid)
  return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.pinned })
}

const missing = (deps: ListingDeps, pin: Pin): PinInfo => {
  if (deps.operations.overflow.mayHavePin(pin.cid))
    return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.pinQueued })
  deps.operations.markLost(pin)
  return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.unexpectedlyUnpinned, error: SHOULD_BE_PINNED })
}

const withoutIpfs = (deps: ListingDeps, pin: Pin): PinInfo | undefined => {
  if (pin.type === PinType.meta) return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.sharded })
  if (!pinnedHere(pin, deps.self)) return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.remote })
  return undefined
}

async function statusFromIpfs(deps: ListingDeps, pin: Pin, options: AbortOptions): Promise<PinInfo> {
  try {
    const isInIpfs = await isPinned(deps.ipfs, pin, options)
    const damaged = deps.comparison.hasEverFinished ? undefined : await ofDamaged(deps, pin)
    if (damaged !== undefined) return damaged
    if (isInIpfs) return pinned(deps, pin)
    const mayBeKept = pin.maxDepth === 0 && deps.retention.keepsWhole(pin.cid)
    if (mayBeKept && (await isPinnedRecursively(deps.ipfs, pin.cid, options))) return pinned(deps, pin)
    // An operation may have started during the request to IPFS.
    const operation = deps.operations.get(pin.cid)
    if (operation !== undefined) return ofOperation(deps, operation, pin)
    return missing(deps, pin)
  } catch (err) {
    options.signal?.throwIfAborted()
    return pinInfo(deps, pin.cid, pin, { status: TrackerStatus.clusterError, error: errorText(err) })
  }
}

const ofOperation = (deps: ListingDeps, operation: Operation, pin: Pin | undefined): PinInfo => ({
  ...pinInfo(deps, operation.cid, pin, {
    status: statusOf(operation),
    error: hasFailed(operation.state) ? operation.state.error.text : (stallReasonOf(operation)?.cause ?? ''),
  }),
  timestamp: nanosOf(operation.state.since),
  attemptCount: operation.attempts,
  priorityPin: operation.priority,
})

const pinInfo = (
  { self, identity, clock }: ListingDeps,
  cid: CidText,
  pin: Pin | undefined,
  of: { status: TrackerStatus; error?: string },
): PinInfo => {
  const { peername, ipfsId, ipfsAddresses } = identity.current
  return {
    cid,
    name: pin?.name ?? '',
    peer: self,
    allocations: pin?.allocations ?? [],
    origins: pin?.origins ?? [],
    created: pin?.timestamp,
    metadata: pin?.metadata ?? {},
    peername,
    ipfsPeerId: ipfsId,
    ipfsPeerAddresses: ipfsAddresses,
    status: of.status,
    timestamp: pin?.timestamp ?? nanosOf(clock.now()),
    error: of.error ?? '',
    attemptCount: 0,
    priorityPin: false,
  }
}

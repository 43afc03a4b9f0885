import type { CidText } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { cannotStore } from './cannot-store.ts'
import type { TrackerDeps } from './deps.ts'
import { confirms, hadReplica, isDamaged } from './ledger.ts'
import { type Operation, runOf } from './operation.ts'
import type { Operations } from './operations.ts'
import { pinnedHere } from './pinned-here.ts'

/**
 * The ways in which a peer's IPFS node can differ from its allocations.
 * - `unchecked`: not pinned yet, but the content may be stored locally, possibly as the only replica.
 * - `fetching`: the content is not local, and is queued or being fetched.
 * - `stalled`: like `fetching`, but no block has arrived for a while.
 * - `failed`: the content is not local and an attempt has failed.
 * - `failing`: like `unchecked`, but several attempts have failed, or IPFS has lost the pin.
 * - `no-space`: an attempt has failed because the content does not fit.
 * - `read-only`: an attempt has failed because the disk of IPFS cannot be written.
 * - `rejected`: this IPFS node refuses the content, for example because it cannot decode a block.
 * - `repairing`: pinned, but blocks are missing or corrupt, and the first repair has not finished.
 * - `damaged`: like `repairing`, but a repair has failed.
 * - `retained`: allocated to other peers, but still pinned until they confirm their replicas.
 *
 * A replica that IPFS has lost is `unchecked` or `failing` while it is fetched again, since part of it may be left.
 * `failed`, `damaged` and the reasons of `cannotStore` persist during retries.
 */
export const DEVIATIONS = [
  'unchecked',
  'fetching',
  'stalled',
  'failed',
  'no-space',
  'repairing',
  'damaged',
  'retained',
  'read-only',
  'rejected',
  'failing',
] as const
export type Deviation = (typeof DEVIATIONS)[number]

const CHUNK = 1_000
const FAILING_ATTEMPTS = 3

/**
 * Lists, in chunks, the pins for which this peer's IPFS node differs from its allocations. The cost depends on the
 * number of pending operations, not on the size of the pinset, unless the queue has overflowed.
 */
export async function* listDeviations(
  operations: Pick<Operations, 'values' | 'lost' | 'has' | 'overflow'>,
  { ledger, state, self }: Pick<TrackerDeps, 'ledger' | 'state' | 'self'>,
): AsyncIterable<readonly (readonly [CidText, Deviation])[]> {
  // The overflow comes first, so that a pin that gets an operation meanwhile is not missed.
  const isWaiting = operations.overflow.waitingPins()
  if (isWaiting !== undefined)
    for await (const pins of state.list()) {
      const waiting = pins.filter((pin) => isWaiting(pin.cid) && pinnedHere(pin, self) && !operations.has(pin.cid))
      // Even an empty chunk shows the caller that this peer is still working.
      yield waiting.map(({ cid }) => [cid, 'unchecked'] as const)
    }
  let chunk: [CidText, Deviation][] = []
  let seen = 0
  // Work on a copy of the pins found missing in IPFS, so that a pin that is recovered meanwhile is listed only once.
  const lost = new Set(operations.lost)
  for (const operation of operations.values()) {
    const isLost = lost.delete(operation.cid)
    const isAllocatedElsewhere = operation.target.kind === 'remote' || operation.target.kind === 'protect'
    const deviation = isAllocatedElsewhere
      ? await ofRemote(operation, { ledger, state }, isLost)
      : await ofOther(operation, ledger)
    if (deviation !== undefined) chunk.push([operation.cid, deviation])
    if (++seen % CHUNK !== 0) continue
    if (chunk.length > 0) yield chunk
    chunk = []
    await yieldToEventLoop()
  }
  for (const cid of lost) {
    // Check that the pin is still allocated to this peer. A status listing works on an older view of the pinset, so it
    // may have marked a pin as lost after the pin was removed or reallocated.
    const pin = await state.get(cid)
    if (pin === undefined || !pinnedHere(pin, self)) operations.lost.delete(cid)
    else if (operations.lost.has(cid)) chunk.push([cid, 'failing'])
    if (chunk.length < CHUNK) continue
    yield chunk
    chunk = []
    await yieldToEventLoop()
  }
  if (chunk.length > 0) yield chunk
}

async function ofRemote(
  { cid, target }: Operation,
  { ledger, state }: Pick<TrackerDeps, 'ledger' | 'state'>,
  isLost: boolean,
): Promise<Deviation | undefined> {
  const entry = await ledger.get(cid)
  if (entry?.state === 'unpinned') return undefined
  if (isDamaged(entry)) return 'damaged'
  if (target.kind === 'protect') return 'unchecked'
  if (entry === undefined) return undefined
  return !isLost && confirms(entry, await state.get(cid)) ? 'retained' : 'unchecked'
}

async function ofOther(operation: Operation, ledger: TrackerDeps['ledger']): Promise<Deviation | undefined> {
  const { cid, target, state, fault, findings, attempts } = operation
  if (target.kind !== 'pin') return undefined
  // A repair times out only if IPFS has lost the whole pin, and is fetching the content from scratch.
  if (operation.isDamaged && state.error?.code === 'IPFS_NO_PROGRESS') return 'failing'
  if (operation.isDamaged) return fault === undefined ? 'repairing' : 'damaged'
  if (cannotStore(fault)) return fault
  if (!findings.isMissing) return fault !== undefined && attempts >= FAILING_ATTEMPTS ? 'failing' : 'unchecked'
  if (hadReplica(await ledger.get(cid))) return fault === undefined ? 'unchecked' : 'failing'
  const run = runOf(operation)
  return fault ?? (run?.stalled || (findings.hasStalledAtMember && !run?.blocks) ? 'stalled' : 'fetching')
}

import type { CidText } from '@cluster/interface'
import { cannotStore, pinnedHere } from '@cluster/peer-kit'
import type { Deviation } from '@cluster/peer-kit/rpc'
import { yieldToEventLoop } from '@cluster/runtime'
import type { TrackerDeps } from './deps.ts'
import { confirms, hadReplica, isDamaged } from './ledger.ts'
import { type Operation, runOf } from './operation.ts'
import type { Operations } from './operations.ts'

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
  const run = runOf(operation)
  // A lost replica for which neither a member nor a search has found a source is not on its way.
  const hasNoSource = operation.route === 'search' && run?.stalled
  if (hadReplica(await ledger.get(cid))) return fault === undefined && !hasNoSource ? 'unchecked' : 'failing'
  return fault ?? (run?.stalled || (findings.hasStalledAtMember && !run?.blocks) ? 'stalled' : 'fetching')
}

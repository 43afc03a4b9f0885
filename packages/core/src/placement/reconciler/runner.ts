import { type AbortOptions, isClusterError, type Pin } from '@cluster/interface'
import { now, readModifyWrite } from '@cluster/peer-kit'
import { inPlaceOf } from '@cluster/pinset'
import { pause } from '@cluster/runtime'
import { isCovered } from '../../holdings/guard.ts'
import { mayHold, type ObservedPin } from '../../holdings/observed.ts'
import type { MoveDeps } from '../deps.ts'
import { type CopyGate, copyOf } from './gate.ts'
import type { Move } from './plan.ts'
import type { Planner } from './planner.ts'

/** Number of moves written concurrently, so that they share one raft commit. */
const BATCH_SIZE = 32
export const MOVES_PER_SECOND = 500

/** Executes moves, and returns how many were written. The rate limit applies to the writes. */
export async function runMoves<T>(
  { clock }: MoveDeps,
  moves: readonly T[],
  perSecond: number,
  execute: (move: T) => Promise<boolean>,
  { signal }: AbortOptions,
): Promise<number> {
  let written = 0
  let last = 0
  for (let at = 0; at < moves.length; at += BATCH_SIZE) {
    if (last > 0) await pause(clock, (last / perSecond) * 1_000, signal)
    last = (await Promise.all(moves.slice(at, at + BATCH_SIZE).map(execute))).filter(Boolean).length
    written += last
  }
  return written
}

/**
 * Plans the next step for a pin, taking its size into account, and executes it. Returns whether the pin was written.
 * Without a gate, a copy starts at once.
 */
export async function reconcilePin(
  deps: MoveDeps,
  planner: Planner,
  observed: ObservedPin,
  { gate, ...options }: AbortOptions & { readonly gate?: CopyGate },
): Promise<boolean> {
  let isDelayed = false
  const { move } = await planner.final(observed, options, (planned, size) => {
    isDelayed = gate?.admit(copyOf(planned), size) === false
    return !isDelayed
  })
  if (move === undefined || isDelayed) return false
  const { pin } = observed
  // Before deallocating a peer that may hold a replica, ask the other peers again whether they hold theirs. Their
  // earlier reports may be outdated, and a Go peer unpins as soon as it loses its allocation.
  const dropsReplica = move.removed.some((peer) => mayHold(observed.replicas.get(peer)))
  const next = { ...pin, allocations: move.allocations }
  const mayRemove =
    !dropsReplica || isCovered(await deps.holdings.guard.confirm(next, { ...options, dropping: move.removed }))
  if (!mayRemove && move.added.length === 0) return false
  const allocations = mayRemove ? move.allocations : [...move.allocations, ...move.removed]
  // Refresh the timestamp: trackers fetch recent pins first, and a repair is urgent. A pin with a name keeps its own,
  // because a name stands for its newest pin.
  const timestamp = move.added.length > 0 && pin.name === '' ? now(deps.clock) : pin.timestamp
  const isWritten = await writeAllocations(deps, pin, { allocations, timestamp }, options)
  if (!isWritten) gate?.refund(copyOf(move))
  return isWritten
}

/**
 * Writes new allocations to the stored pin, unless its allocations or replication factors differ from those of `seen`.
 * Returns whether it wrote.
 */
export async function writeAllocations(
  deps: MoveDeps,
  seen: Pin,
  changes: Pick<Move, 'allocations'> & Partial<Pick<Pin, 'timestamp'>>,
  options: AbortOptions,
): Promise<boolean> {
  let isWritten = false
  // Start from the latest version of the pin. The whole pin is rewritten, so an older version would overwrite a user's
  // concurrent change.
  const latest = async (attempt: AbortOptions): Promise<Pin | undefined> => {
    await deps.policy.catchUp(attempt)
    const pin = await deps.state.get(seen.cid)
    isWritten = pin !== undefined && placementOf(pin) === placementOf(seen)
    return isWritten ? pin : undefined
  }
  const moved = (pin: Pin): Pin => inPlaceOf(pin, { ...pin, ...changes })
  try {
    const { logMove } = deps.consensus
    if (logMove !== undefined) {
      const pin = await latest(options)
      options.signal?.throwIfAborted()
      return pin !== undefined && (await logMove(pin, moved(pin)))
    }
    await readModifyWrite(deps, 'logPin', (attempt) => latest(attempt).then((pin) => pin && moved(pin)), options)
    return isWritten
  } catch (err) {
    // On PIN_INVALID, skip this pin and continue. Any other error, such as the loss of the leader, aborts the whole
    // pass. Otherwise every remaining pin would time out in turn.
    if (!isClusterError(err, 'PIN_INVALID')) throw err
    deps.logger.error('cannot reallocate a pin', { cid: seen.cid, err })
    return false
  }
}

const placementOf = ({ allocations, replicationFactorMin, replicationFactorMax }: Pin): string =>
  `${replicationFactorMin} ${replicationFactorMax} ${allocations}`

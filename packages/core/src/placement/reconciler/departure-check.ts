import type { AbortOptions, PeerId, Pin } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { catchUp } from '../../common/consensus.ts'
import { isCovered } from '../../replicas/guard.ts'
import type { Survey } from '../../replicas/survey.ts'
import type { MoveDeps } from '../deps.ts'
import type { Departure, DepartureOptions } from './departure.ts'

/**
 * While new pins keep arriving, some are always still replicating. `SETTLE_ROUNDS` and `SETTLE_MS` limit how long a
 * drain or removal waits for such pins in one check.
 */
const SETTLE_ROUNDS = 6
const SETTLE_MS = 500

/**
 * Catches up with the raft log, and then asks every member to report its replicas. Before replying, each member
 * compares the pinset with the pins in its IPFS node.
 */
export async function verifiedSurvey(deps: MoveDeps, options: AbortOptions): Promise<Survey> {
  await catchUp(deps, options)
  return deps.replicas.survey({ ...options, isVerified: true })
}

/**
 * Rechecks the pins that had too few replicas on other peers (`uncovered`). Returns whether all of them have enough
 * replicas now, or within a few seconds.
 */
export async function settles(
  deps: MoveDeps,
  peer: PeerId,
  { uncovered, waiting, stuck }: Departure,
  options: DepartureOptions,
): Promise<boolean> {
  const { state, replicas, clock } = deps
  if (uncovered.count > waiting.length || stuck.count > 0) return false
  const isOpen = async (pin: Pin | undefined) =>
    pin !== undefined && !isCovered(await replicas.guard.confirm(pin, { ...options, without: peer }))
  // Check one pin at a time: the first pin that still lacks replicas after the last round makes the result false.
  let rounds = SETTLE_ROUNDS
  for (const cid of waiting) {
    while (await isOpen(await state.get(cid))) {
      if (rounds-- === 0) return false
      await pause(clock, SETTLE_MS, options.signal)
    }
  }
  return true
}

import type { BlockedPins, Stall } from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import type { PlacementDeps } from '../deps.ts'
import { moversOf } from '../reconciler/coordinator.ts'
import type { PendingCopies } from '../reconciler/pending-copies.ts'

/** How far a job has got. A pin whose copy is running is left, not completed. */
export interface Count {
  readonly completed: number
  readonly left: number
  /** The pins in `left` whose other replicas only have to be read. */
  readonly reading?: number
  readonly copies: PendingCopies
  readonly stuck?: BlockedPins
  /** What certainly keeps the job from finishing. */
  readonly obstacle?: Stall | undefined
  /** What keeps the job from finishing if its count stands still. */
  readonly suspect?: Stall | undefined
}

/** A count must stand still this long before a suspect or the limit is blamed. */
const IDLE_MS = 5_000
/** The same without any suspect. Passes over a large pinset, and blocks on a slow link, can be many seconds apart. */
const UNEXPLAINED_MS = 30_000

export const PAUSED: Stall = { cause: 'moves are paused', fix: 'Run `ipfs-cluster-ctl moves resume`.' }
const UNCONFIRMED: Stall = {
  cause: 'the new replicas are not confirmed, and their peers receive no blocks',
  fix: 'Find the pins with `ipfs-cluster-ctl status --filter pinning,pin_error`, and run `ipfs-cluster-ctl pin explain` on one.',
}

/** Says why a job cannot finish by itself, or why its count has stood still for `idleMs`. A slow copy is no stall. */
export function stallOf(deps: PlacementDeps, count: Count, idleMs: number): Stall | undefined {
  const { reading = 0, copies, obstacle, suspect } = count
  const { isPaused, limit } = copies.sample
  const isWaiting = copies.waiting.pins > 0
  if (obstacle !== undefined) return obstacle
  if (isPaused && isWaiting) return PAUSED
  if (idleMs < IDLE_MS || copies.isRunning) return undefined
  if (suspect !== undefined) return suspect
  if (limit !== undefined && isWaiting)
    return {
      cause: `the next copy waits for the limit of ${formatBytes(limit)}/s`,
      fix: 'Wait, or raise the limit with `ipfs-cluster-ctl moves limit`.',
    }
  if (idleMs < UNEXPLAINED_MS) return undefined
  if (copies.copying.pins > 0 || !isWaiting) return reading > 0 ? undefined : UNCONFIRMED
  const movers = moversOf(deps)
  return {
    cause:
      movers.length === 0
        ? 'no peer can coordinate the moves'
        : `the coordinator (${movers.join(', ')}) does not start the next moves`,
    fix: 'Run `ipfs-cluster-ctl doctor`, and look for errors in the logs of the peers.',
  }
}

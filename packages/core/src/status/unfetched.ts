import { isMarked, type MarkDeps } from '@cluster/peer-kit'
import type { Capacity } from '@cluster/replica'
import { mayHold, type ObservedPin } from '../holdings/observed.ts'

export interface UnfetchedDeps extends Pick<MarkDeps, 'consensus'> {
  readonly capacity: Pick<Capacity, 'sizes'>
}

/**
 * Counts the pins whose content the cluster has never had, and so has not lost: a user has named the CID, and every
 * member reports that it has had no replica. A known size shows that a former member may have had one.
 */
export async function countUnfetched(deps: UnfetchedDeps, observed: readonly ObservedPin[]): Promise<number> {
  const pins = observed.filter(({ replicas }) => !replicas.values().some(mayHold)).map(({ pin }) => pin)
  if (pins.length === 0) return 0
  const sizes = await deps.capacity.sizes.known.cached(pins)
  let count = 0
  for (const [i, pin] of pins.entries()) if (sizes[i] === undefined && (await isMarked(deps, pin))) count++
  return count
}

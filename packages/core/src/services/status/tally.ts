import {
  type CidText,
  isEverywhere,
  isUnderReplicated,
  type PeerId,
  type PinListOptions,
  type ReplicaHealth,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { type FailureDomains, isPlacedByUser } from '../../replication/replicas/domains.ts'
import { countOf, isConfirmed, type ObservedPin } from '../../replication/replicas/observed.ts'
import type { Survey } from '../../replication/replicas/survey.ts'
import { countUnfetched, type UnfetchedDeps } from './unfetched.ts'

export type Condition = Exclude<keyof ReplicaHealth, 'unfetched'>

export interface Tally {
  readonly counts: ReplicaHealth & Readonly<Record<Condition, number>>
  /** The under-replicated pins. */
  readonly cids: CidSet
  readonly example: Partial<Record<Condition, CidText>>
  /** The number of pins that the reconciler should check. */
  readonly exceptions: number
  /** Identifies the inputs of this count. */
  readonly fingerprint: string
}

/** The condition by which a listing is filtered, if any. */
export function conditionAskedBy(options: PinListOptions): Condition | undefined {
  if (options.isUnavailable) return 'unavailable'
  if (options.isDegraded) return 'degraded'
  if (options.isMisplaced) return 'misplaced'
  return options.isUnderReplicated || options.isScarce ? 'underReplicated' : undefined
}

/** What is wrong with a pin's replicas (docs/internals/replication.md#health). */
export function conditionsOf(
  observed: ObservedPin,
  domains: FailureDomains,
  inMaintenance: readonly PeerId[],
): readonly Condition[] {
  const { pin, replicas } = observed
  const count = countOf(observed, inMaintenance)
  if (isUnderReplicated(count)) return count.confirmed === 0 ? ['underReplicated', 'unavailable'] : ['underReplicated']
  if (isEverywhere(pin)) return []
  const isExcused = (peer: PeerId) =>
    replicas.get(peer) === 'unknown' && inMaintenance.includes(peer) && pin.allocations.includes(peer)
  const holders = [...replicas.keys()].filter((peer) => isConfirmed(replicas.get(peer)) || isExcused(peer))
  const max = pin.replicationFactorMax
  const conditions: Condition[] = holders.length < Math.min(max, domains.poolSize) ? ['degraded'] : []
  if (!isPlacedByUser(pin) && domains.areConcentrated(domains.trim(holders, Math.max(0, max))))
    conditions.push('misplaced')
  return conditions
}

/** Counts the pins in each condition from the members' replica reports. Returns `last` if the inputs are unchanged. */
export async function tallyOf(
  deps: UnfetchedDeps,
  survey: Survey,
  inMaintenance: readonly PeerId[],
  last?: Tally,
): Promise<Tally> {
  const fingerprint = `${survey.fingerprint} ${inMaintenance}`
  if (last?.fingerprint === fingerprint) return last
  const counts = { underReplicated: 0, unavailable: 0, degraded: 0, misplaced: 0 }
  const example: Tally['example'] = {}
  const tally = { counts, cids: new CidSet(), example, exceptions: 0, fingerprint }
  let unfetched = 0
  for await (const chunk of survey.exceptions()) {
    tally.exceptions += chunk.length
    unfetched += await countUnfetched(
      deps,
      chunk.filter((observed) => isUnderReplicated(countOf(observed, inMaintenance))),
    )
    for (const observed of chunk) {
      for (const condition of conditionsOf(observed, survey.domains, inMaintenance)) {
        if (condition === 'underReplicated') tally.cids.add(observed.pin.cid)
        if (counts[condition]++ === 0) example[condition] = observed.pin.cid
      }
    }
  }
  return unfetched === 0 ? tally : { ...tally, counts: { ...counts, unfetched } }
}

import {
  type CidText,
  type Clock,
  isEverywhere,
  isUnderReplicated,
  type PeerId,
  type PinListOptions,
  type ReplicaHealth,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { type FailureDomains, isPlacedByUser } from '../holdings/domains.ts'
import { isConfirmed, type ObservedPin } from '../holdings/observed.ts'
import { LISTED_MAX, type OnceStored } from '../holdings/once-stored.ts'
import type { Survey } from '../holdings/survey.ts'
import { countOf, observedReplication } from '../holdings/verdicts.ts'
import type { EditedPins } from './edited-pins.ts'
import { type NewPins, progressOf } from './new-pins.ts'
import { countUnfetched, type UnfetchedDeps } from './unfetched.ts'

export type Condition = Exclude<
  keyof ReplicaHealth,
  'unfetched' | 'unchecked' | 'inProgress' | 'faults' | 'fewestReplicas' | 'copying'
>

export interface TallyDeps extends UnfetchedDeps {
  readonly newPins: Pick<NewPins, 'youngUntil'>
  readonly onceStored: Pick<OnceStored, 'has'>
  readonly editedPins: Pick<EditedPins, 'rechecked'>
  /** When the reports were requested, in monotonic milliseconds. */
  readonly askedAt: number
  readonly clock: Clock
}

const NONE: Readonly<Record<Condition, number>> = { underReplicated: 0, unavailable: 0, degraded: 0, misplaced: 0 }

export interface Tally {
  /** The faults. */
  readonly counts: ReplicaHealth & Readonly<Record<Condition, number>>
  /** The lengths of the listings, which include the pins in progress. */
  readonly listed: ReplicaHealth & Readonly<Record<Condition, number>>
  /** The under-replicated pins, including those in progress. */
  readonly cids: CidSet
  /** The pins that are not stored, and are not known to have been. It is cut off beyond `LISTED_MAX`. */
  readonly neverStored: ReadonlySet<CidText>
  /** The new pins that are still waiting for replicas. */
  readonly waiting: ReadonlySet<CidText>
  /** The edited pins whose replicas are being rechecked. */
  readonly rechecking: ReadonlySet<CidText>
  /** The members whose replicas were counted. */
  readonly confirming: readonly PeerId[]
  /** The peers that were down, or without their IPFS node. */
  readonly absent: readonly PeerId[]
  readonly example: Partial<Record<Condition, CidText>>
  /** The number of pins that the reconciler should check. */
  readonly exceptions: number
  /** Identifies the inputs of this count. */
  readonly fingerprint: string
  /** When the next of the new pins stops being young, or a recheck has taken too long, in monotonic milliseconds. */
  readonly expiresAt: number
}

export type Counted = Pick<Tally, 'confirming' | 'absent'>

const withoutZeros = (counts: Pick<ReplicaHealth, 'unchecked' | 'inProgress'>): typeof counts =>
  Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0))

const withUnfetched = (counts: typeof NONE, unfetched: number): Tally['counts'] =>
  unfetched === 0 ? counts : { ...counts, unfetched }

/** The condition by which a listing is filtered, if any. */
export function conditionAskedBy(options: PinListOptions): Condition | undefined {
  if (options.isUnavailable) return 'unavailable'
  if (options.isDegraded) return 'degraded'
  if (options.isMisplaced) return 'misplaced'
  return options.isUnderReplicated ? 'underReplicated' : undefined
}

/** What is wrong with a pin's replicas (docs/internals/replication.md#health). */
export function conditionsOf(observed: ObservedPin, domains: FailureDomains): readonly Condition[] {
  const { pin, replicas, excused = [] } = observed
  const count = countOf(observed)
  if (isUnderReplicated(count)) return count.confirmed === 0 ? ['underReplicated', 'unavailable'] : ['underReplicated']
  if (isEverywhere(pin)) return []
  const isExcused = (peer: PeerId) =>
    replicas.get(peer) === 'unknown' && excused.includes(peer) && pin.allocations.includes(peer)
  const holders = [...replicas.keys()].filter((peer) => isConfirmed(replicas.get(peer)) || isExcused(peer))
  const max = pin.replicationFactorMax
  const conditions: Condition[] = holders.length < Math.min(max, domains.poolSize) ? ['degraded'] : []
  if (!isPlacedByUser(pin) && domains.areConcentrated(domains.trim(holders, Math.max(0, max))))
    conditions.push('misplaced')
  return conditions
}

function addNeverStored({ onceStored }: TallyDeps, chunk: readonly ObservedPin[], cids: Set<CidText>): void {
  if (cids.size > LISTED_MAX) return
  for (const observed of chunk)
    if (!onceStored.has(observed.pin) && !observedReplication(observed).isStored) cids.add(observed.pin.cid)
}

/** A pin is not unavailable before the members have looked for it. */
function withoutUnchecked(survey: Survey, observed: ObservedPin, faults: readonly Condition[]) {
  const isUnchecked = faults.includes('unavailable') && survey.isBeingChecked(observed)
  return { faults: isUnchecked ? faults.filter((fault) => fault !== 'unavailable') : faults, isUnchecked }
}

/** Finds the fewest replicas of any pin (docs/internals/replication.md#the-fewest-replicas). */
class Weakest {
  readonly #survey: Survey
  #fewest = Number.POSITIVE_INFINITY
  /** The new pins that are waiting for their first replica. */
  #copying = 0
  /** Whether a pin without a confirmed replica may turn out to have some. */
  #isUnknown = false

  constructor(survey: Survey) {
    this.#survey = survey
  }

  /** Call this with each exception, as it is and as it will be with the replicas that are on their way. */
  add(observed: ObservedPin, expected: ObservedPin): void {
    const confirmed = this.#survey.reliableReplicasOf(observed)
    // Once the cluster holds a pin, it may be the only source, and replicas that are on their way die with it.
    const replicas = confirmed > 0 ? confirmed : this.#survey.reliableReplicasOf(expected)
    if (replicas > confirmed) this.#copying++
    if (replicas === 0 && this.#survey.isBeingChecked(observed)) this.#isUnknown = true
    else this.#fewest = Math.min(this.#fewest, replicas)
  }

  async result(): Promise<Pick<ReplicaHealth, 'fewestReplicas' | 'copying'>> {
    const fewestReplicas = Math.min(this.#fewest, await this.#survey.fewestAllocated())
    if (!Number.isFinite(fewestReplicas) || (this.#isUnknown && this.#fewest > 0)) return {}
    return { fewestReplicas, ...(this.#copying > 0 && { copying: this.#copying }) }
  }
}

/**
 * Counts the pins in each condition from the members' replica reports. A condition of a new pin is no fault if the
 * replicas that are on their way will end it, nor is one that the recheck of an edited pin causes. Returns `last` if the inputs are unchanged.
 */
export async function tallyOf(deps: TallyDeps, survey: Survey, last?: Tally): Promise<Tally> {
  const now = deps.clock.monotonic()
  const { fingerprint } = survey
  if (last?.fingerprint === fingerprint && now < last.expiresAt) return last
  const [counts, listed] = [{ ...NONE }, { ...NONE }]
  const unfetched = { faulty: 0, inProgress: 0 }
  const example: Tally['example'] = {}
  const [cids, waiting, rechecking] = [new CidSet(), new Set<CidText>(), new Set<CidText>()]
  const confirming = [...survey.reports.values()].flatMap(({ peer, confirms }) => (confirms ? peer : []))
  const tally = {
    cids,
    waiting,
    rechecking,
    confirming,
    absent: survey.absent,
    example,
    exceptions: 0,
    fingerprint,
    expiresAt: Number.POSITIVE_INFINITY,
  }
  const judge = (observed: ObservedPin) => conditionsOf(observed, survey.domains)
  const outlookOf = (reported: ObservedPin, conditions: readonly Condition[]) => {
    const { cid } = reported.pin
    const { observed = reported, until } = deps.editedPins.rechecked(reported, deps.askedAt) ?? {}
    if (until !== undefined) {
      rechecking.add(cid)
      tally.expiresAt = Math.min(tally.expiresAt, until)
    }
    const youngUntil = deps.newPins.youngUntil(cid)
    if (youngUntil === undefined)
      return { observed, expected: observed, faults: observed === reported ? conditions : judge(observed) }
    const isYoung = now < youngUntil
    if (isYoung) tally.expiresAt = Math.min(tally.expiresAt, youngUntil)
    const { expected, faults, isWaiting } = progressOf(observed, judge, isYoung)
    if (isWaiting) waiting.add(cid)
    return { observed, expected, faults }
  }
  let unchecked = 0
  const neverStored = new Set<CidText>()
  const weakest = new Weakest(survey)
  for await (const chunk of survey.exceptions()) {
    tally.exceptions += chunk.length
    addNeverStored(deps, chunk, neverStored)
    const unavailable: Record<keyof typeof unfetched, ObservedPin[]> = { faulty: [], inProgress: [] }
    for (const observed of chunk) {
      const conditions = judge(observed)
      for (const condition of conditions) listed[condition]++
      if (conditions.includes('underReplicated')) cids.add(observed.pin.cid)
      const outlook = outlookOf(observed, conditions)
      const { faults, isUnchecked } = withoutUnchecked(survey, observed, outlook.faults)
      unchecked += Number(isUnchecked)
      weakest.add(outlook.observed, outlook.expected)
      for (const fault of faults) if (counts[fault]++ === 0) example[fault] = observed.pin.cid
      if (faults.includes('unavailable')) unavailable.faulty.push(observed)
      else if (conditions.includes('unavailable')) unavailable.inProgress.push(observed)
    }
    unfetched.faulty += await countUnfetched(deps, unavailable.faulty)
    unfetched.inProgress += await countUnfetched(deps, unavailable.inProgress)
  }
  const inProgress = listed.underReplicated - counts.underReplicated
  return {
    ...tally,
    neverStored,
    counts: {
      ...withUnfetched(counts, unfetched.faulty),
      ...withoutZeros({ unchecked, inProgress }),
      ...(await weakest.result()),
    },
    listed: withUnfetched(listed, unfetched.faulty + unfetched.inProgress),
  }
}

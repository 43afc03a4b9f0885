import {
  type AbortOptions,
  type CidText,
  type Clock,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type Pin,
  type StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { CidSet } from '@cluster/pinset'
import { callAll, yieldToEventLoop } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import type { AllocationCounts } from './allocation-counts.ts'
import type { FailureDomains } from './domains.ts'
import { adjustForUnknownMembers, type ObservedPin, type ReplicaState, sharingOf } from './observed.ts'
import type { Probe } from './probe.ts'
import { type Report, stateOfStatus } from './report.ts'
import { type HealthyPeers, isSuspect, needsReplicas, type Suspects } from './suspects.ts'
import { countOf } from './verdicts.ts'

const CHUNK = 256
/**
 * Maximum number of CIDs to sort in memory. Sorting more would stall the event loop, so above this limit the whole
 * pinset is scanned in key order instead.
 */
const SORTED_MAX = 20_000

export interface SurveyDeps {
  readonly state: StateReader
  readonly suspects: Suspects
  readonly allocationCounts: AllocationCounts
  readonly probe: Pick<Probe, 'status'>
  readonly isExcused: (peer: PeerId, pin: Pin) => boolean
  readonly policy: ConsensusPolicy
  readonly clock: Clock
}

export interface SurveyResult {
  readonly reports: ReadonlyMap<PeerId, Report>
  readonly healthy: HealthyPeers
  /** See `ObservedPin`. */
  readonly offline: readonly PeerId[]
  readonly inMaintenance: readonly PeerId[]
  readonly sharedNodes: ReadonlyMap<PeerId, PeerId>
  /** The number of pinset changes that had been applied when the reports were requested. */
  readonly revision: number
  /** The pins that were written since the reports were requested. The set keeps growing until `release` is called. */
  readonly written: Pick<CidSet, 'has'>
  /** The pins that the other peers have not been told about, and so cannot report. They are in `written` too. */
  readonly unpublished: ReadonlySet<CidText>
  /** If set, no other member is asked about the pins in `written`. */
  readonly asksOnly?: PeerId
  readonly release: () => void
}

export interface ObserveOptions extends AbortOptions {
  /** A peer without a report, whose replica of every pin counts as `unknown` even if it is not allocated by name. */
  readonly offlinePeer?: PeerId
}

/** The replicas of all pins at one moment: the pinset, combined with the report of each member. */
export class Survey implements Disposable {
  readonly reports: ReadonlyMap<PeerId, Report>
  readonly domains: FailureDomains
  readonly #deps: SurveyDeps
  readonly #result: SurveyResult
  readonly #options: AbortOptions
  readonly #offlinePeer: PeerId | undefined

  constructor(deps: SurveyDeps, result: SurveyResult, { signal, offlinePeer }: ObserveOptions) {
    this.reports = result.reports
    this.domains = result.healthy.domains
    this.#deps = deps
    this.#result = result
    this.#offlinePeer = offlinePeer
    this.#options = signal === undefined ? {} : { signal }
  }

  [Symbol.dispose](): void {
    this.#result.release()
  }

  /**
   * A value for detecting changes. Two surveys with the same result have the same fingerprint, so an unchanged cluster
   * need not be evaluated again.
   */
  get fingerprint(): string {
    const { revision, healthy, unpublished, offline, inMaintenance, sharedNodes } = this.#result
    const reports = [...this.reports.values()].map(({ fingerprint }) => fingerprint)
    return [
      revision,
      unpublished.size,
      ...healthy.peers,
      this.domains.poolSize,
      this.domains.key,
      ...reports,
      `${offline} ${inMaintenance} ${[...sharedNodes]}`,
    ].join()
  }

  /**
   * Returns this survey with a newer report of one member. The result asks no other member anything, so their replicas
   * of the pins that were written since their reports are `unknown`. It is valid until this survey is disposed of.
   */
  with(report: Report): Survey {
    const reports = new Map(this.reports).set(report.peer, report)
    const before = this.#result.healthy
    const others = new Set([...before.peers].filter((peer) => peer !== report.peer))
    const healthy = report.isComplete ? before : { ...before, peers: others, doAllConfirm: false }
    const result = { ...this.#result, reports, healthy, asksOnly: report.peer, release: () => {} }
    return new Survey(this.#deps, result, this.#options)
  }

  /** Every pin that needs replicas, in key order. */
  all(): AsyncIterable<readonly ObservedPin[]> {
    return this.#scan(() => true)
  }

  /**
   * Yields the pins that may be under-replicated or on the wrong peers. Every other pin is held by exactly its
   * allocated peers. The whole pinset is scanned only if a large share of it has to be yielded.
   */
  async *exceptions({ inKeyOrder = false } = {}): AsyncIterable<readonly ObservedPin[]> {
    const { state, suspects } = this.#deps
    const cids = await this.#candidates()
    if (cids === undefined || (inKeyOrder && cids.length > SORTED_MAX)) {
      yield* this.#scan((pin) => this.#isException(pin))
      return
    }
    const ordered = inKeyOrder ? byKey(cids) : cids
    for (let at = 0; at < ordered.length; at += CHUNK) {
      if (at > 0) await yieldToEventLoop()
      this.#options.signal?.throwIfAborted()
      const pins: Pin[] = []
      for (const cid of ordered.slice(at, at + CHUNK)) {
        const pin = await state.get(cid)
        const isWritten = this.#result.written.has(cid)
        if (!isWritten) suspects.review(cid, pin)
        if (pin !== undefined && needsReplicas(pin) && (isWritten || this.#isException(pin))) pins.push(pin)
      }
      yield await this.observe(pins)
    }
  }

  /**
   * The fewest replicas that a pin has if all its allocated peers hold it, as those do that are no `exceptions`. A pin for
   * all peers does not rely on strangers. Infinite if no pin needs replicas.
   */
  async fewestAllocated(): Promise<number> {
    const everywhere = [...this.reports.values()].filter(({ confirms, isReliedOn }) => confirms && isReliedOn).length
    const counts = await this.#deps.allocationCounts.list(this.#options)
    return Math.min(...counts.map((count) => count || everywhere))
  }

  /** Whether a member that is running has yet to look whether it holds a pin. */
  isBeingChecked({ pin, replicas }: ObservedPin): boolean {
    return this.reports.values().some((report) => report.isChecking(pin, replicas.get(report.peer)))
  }

  /** The peers that were down, or without their IPFS node. */
  get absent(): readonly PeerId[] {
    const down = this.reports.values().filter(({ isReachable, lacksIpfs }) => !isReachable || lacksIpfs)
    return [...down.map(({ peer }) => peer), ...this.#result.offline]
  }

  /** The confirmed replicas that a pin can rely on, counted as in `fewestAllocated`. */
  reliableReplicasOf(observed: ObservedPin): number {
    if (!isEverywhere(observed.pin)) return countOf(observed).confirmed
    const replicas = new Map([...observed.replicas].filter(([peer]) => this.reports.get(peer)?.isReliedOn))
    return countOf({ ...observed, replicas }).confirmed
  }

  async observe(pins: readonly Pin[]): Promise<readonly ObservedPin[]> {
    const { written, offline, inMaintenance } = this.#result
    const excusedOf = (pin: Pin) => inMaintenance.filter((peer) => this.#deps.isExcused(peer, pin))
    const observed = pins.map((pin) => ({
      pin,
      replicas: this.#reported(pin),
      offline,
      excused: excusedOf(pin),
      sharing: this.#sharing(pin),
    }))
    const outdated = observed.filter(({ pin }) => written.has(pin.cid))
    await Promise.all(outdated.map(({ pin, replicas }) => this.#requery(pin, replicas)))
    for (const { pin, replicas } of observed) {
      adjustForUnknownMembers(this.#deps.policy, pin, replicas, this.reports)
      if (this.#offlinePeer !== undefined) replicas.set(this.#offlinePeer, 'unknown')
    }
    return observed
  }

  #reported(pin: Pin): Map<PeerId, ReplicaState> {
    const replicas = new Map<PeerId, ReplicaState>()
    for (const [peer, report] of this.reports) replicas.set(peer, report.stateOf(pin))
    return replicas
  }

  #sharing(pin: Pin): ObservedPin['sharing'] {
    const { sharedNodes, written } = this.#result
    return sharingOf(sharedNodes, (peer) =>
      written.has(pin.cid) ? undefined : this.reports.get(peer)?.discountedStateOf(pin),
    )
  }

  /**
   * Asks the peers about their replicas of a pin that was written after the reports were requested. A report lists only
   * problems, and may predate the pin. So the pin's absence from a report does not prove that the peer has it.
   */
  async #requery(pin: Pin, replicas: Map<PeerId, ReplicaState>): Promise<void> {
    const { probe, clock } = this.#deps
    const unlisted = [...replicas].flatMap(([peer, state]) => (state === 'pinned' || state === 'absent' ? [peer] : []))
    for (const peer of unlisted) replicas.set(peer, 'unknown')
    const allocated = unlisted.filter((peer) => isAllocatedTo(pin, peer) && (this.#result.asksOnly ?? peer) === peer)
    const ask = (peer: PeerId, to: AbortOptions) => probe.status(peer, pin.cid, to)
    for await (const reply of callAll(allocated, ask, { clock, ...this.#options }))
      if ('value' in reply) replicas.set(reply.peer, stateOfStatus(reply.value, pin))
  }

  async #candidates(): Promise<readonly CidText[] | undefined> {
    const lists = [...this.reports.values()].map(({ deviating }) => deviating)
    if (lists.includes(undefined)) return undefined
    const suspects = await this.#deps.suspects.list(this.#result.healthy, this.#options)
    if (suspects === undefined) return undefined
    const cids = new Set<CidText>()
    let seen = 0
    for (const list of [suspects, this.#result.unpublished, ...lists]) {
      for (const cid of list ?? []) {
        cids.add(cid)
        if (++seen % (16 * CHUNK) === 0) await yieldToEventLoop()
      }
    }
    return [...cids]
  }

  async *#scan(includes: (pin: Pin) => boolean): AsyncIterable<readonly ObservedPin[]> {
    for await (const pins of this.#deps.state.list(this.#options))
      yield await this.observe(pins.filter((pin) => needsReplicas(pin) && includes(pin)))
  }

  #isException(pin: Pin): boolean {
    if (isSuspect(pin, this.#result.healthy) || this.#result.unpublished.has(pin.cid)) return true
    for (const report of this.reports.values()) if (report.deviationOf(pin.cid) !== undefined) return true
    return false
  }
}

const byKey = (cids: readonly CidText[]): readonly CidText[] =>
  cids
    .map((cid) => ({ cid, key: Buffer.from(cidToBytes(cid)).toString('latin1') }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ cid }) => cid)

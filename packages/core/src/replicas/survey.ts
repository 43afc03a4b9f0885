import {
  type AbortOptions,
  type CidText,
  type Clock,
  isAllocatedTo,
  type PeerId,
  type Pin,
  PinType,
  type StateReader,
} from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { yieldToEventLoop } from '@cluster/runtime'
import type { CidSet } from '../cid-set.ts'
import { askAll } from '../cluster/fan-out.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ObservedPin, ReplicaState } from './observed.ts'
import { type Report, stateOfStatus } from './report.ts'
import { isSuspect, type SoundPeers, type Suspects } from './suspects.ts'

const CHUNK = 256
/** Sorting more CIDs would stall the event loop for longer than reading the pinset in order costs. */
const SORTED_MAX = 20_000

export interface SurveyDeps {
  readonly state: StateReader
  readonly suspects: Suspects
  /** Also answers for this peer. */
  readonly status: RemotePeers['status']
  readonly clock: Clock
}

export interface SurveyResult {
  readonly reports: ReadonlyMap<PeerId, Report>
  readonly sound: SoundPeers
  /** Counts the changes of the pinset up to the start of the survey. */
  readonly revision: number
  /** The pins that were written since the reports were requested. It keeps growing until `release` is called. */
  readonly written: Pick<CidSet, 'has'>
  readonly release: () => void
}

/** The replicas of all pins at one moment: the pinset, combined with the report of each member. */
export class Survey implements Disposable {
  readonly reports: ReadonlyMap<PeerId, Report>
  readonly #deps: SurveyDeps
  readonly #result: SurveyResult
  readonly #options: AbortOptions

  constructor(deps: SurveyDeps, result: SurveyResult, { signal }: AbortOptions) {
    this.reports = result.reports
    this.#deps = deps
    this.#result = result
    this.#options = signal === undefined ? {} : { signal }
  }

  [Symbol.dispose](): void {
    this.#result.release()
  }

  /** Equal for two surveys with the same result, so that an unchanged cluster need not be evaluated again. */
  get fingerprint(): string {
    const { revision, sound } = this.#result
    return [revision, ...sound.peers, ...[...this.reports.values()].map(({ fingerprint }) => fingerprint)].join()
  }

  /** Every pin that needs replicas, in key order. */
  all(): AsyncIterable<readonly ObservedPin[]> {
    return this.#scan(() => true)
  }

  /**
   * The pins that may be under-replicated or misplaced. All others are held by exactly the peers that they are allocated
   * to. The pinset is read only if these are a large share of it.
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
        if (pin !== undefined && pin.type !== PinType.meta && (isWritten || this.#isException(pin))) pins.push(pin)
      }
      yield await this.observe(pins)
    }
  }

  async observe(pins: readonly Pin[]): Promise<readonly ObservedPin[]> {
    const { written } = this.#result
    const observed = pins.map((pin) => ({ pin, replicas: this.#reported(pin) }))
    const outdated = observed.filter(({ pin }) => written.has(pin.cid))
    await Promise.all(outdated.map(({ pin, replicas }) => this.#askAgain(pin, replicas)))
    return observed
  }

  #reported(pin: Pin): Map<PeerId, ReplicaState> {
    const replicas = new Map<PeerId, ReplicaState>()
    for (const [peer, report] of this.reports) replicas.set(peer, report.stateOf(pin))
    return replicas
  }

  /** The silence of a report says nothing about allocations that are newer than the report. */
  async #askAgain(pin: Pin, replicas: Map<PeerId, ReplicaState>): Promise<void> {
    const { status, clock } = this.#deps
    const silent = [...replicas].flatMap(([peer, state]) => (state === 'pinned' || state === 'absent' ? [peer] : []))
    for (const peer of silent) replicas.set(peer, 'unknown')
    const allocated = silent.filter((peer) => isAllocatedTo(pin, peer))
    for await (const answer of askAll(allocated, (peer, to) => status(peer, pin.cid, to), { clock, ...this.#options }))
      if ('value' in answer) replicas.set(answer.peer, stateOfStatus(answer.value))
  }

  async #candidates(): Promise<readonly CidText[] | undefined> {
    const lists = [...this.reports.values()].map(({ deviating }) => deviating)
    if (lists.includes(undefined)) return undefined
    const suspects = await this.#deps.suspects.list(this.#result.sound, this.#options)
    if (suspects === undefined) return undefined
    const cids = new Set<CidText>()
    let seen = 0
    for (const list of [suspects, ...lists]) {
      for (const cid of list ?? []) {
        cids.add(cid)
        if (++seen % (16 * CHUNK) === 0) await yieldToEventLoop()
      }
    }
    return [...cids]
  }

  async *#scan(includes: (pin: Pin) => boolean): AsyncIterable<readonly ObservedPin[]> {
    for await (const pins of this.#deps.state.list(this.#options))
      yield await this.observe(pins.filter((pin) => pin.type !== PinType.meta && includes(pin)))
  }

  #isException(pin: Pin): boolean {
    if (isSuspect(pin, this.#result.sound)) return true
    for (const report of this.reports.values()) if (report.deviationOf(pin.cid) !== undefined) return true
    return false
  }
}

const byKey = (cids: readonly CidText[]): readonly CidText[] =>
  cids
    .map((cid) => ({ cid, key: Buffer.from(cidToBytes(cid)).toString('latin1') }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ cid }) => cid)

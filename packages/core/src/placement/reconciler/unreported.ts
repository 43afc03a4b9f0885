import { type AbortOptions, isAllocatedTo, type PeerId } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { inParallel } from '@cluster/runtime/parallel'
import { isCovered, type ReplicaGuard } from '../../holdings/guard.ts'
import { confirmedOf, isAwaited, mayHold, type ObservedPin } from '../../holdings/observed.ts'
import type { Report } from '../../holdings/report.ts'
import type { MoveDeps } from '../deps.ts'

const CONCURRENCY = 8
/**
 * Timeout for checking whether a peer stores a pin. A peer that is still reading the pin's blocks by then has many of
 * them, and is assumed to store it.
 */
const TIMEOUT_MS = 10_000

/**
 * Whether `peer` may still have a replica of this pin from an earlier allocation: the pin is not allocated to it, its
 * report does not say whether it has one, and the peers that stay have not confirmed the minimum that lets it unpin.
 */
export const mayRetain = (guard: ReplicaGuard, observed: ObservedPin, peer: PeerId): boolean =>
  observed.replicas.get(peer) === 'unknown' &&
  !isAllocatedTo(observed.pin, peer) &&
  !isCovered(guard.observed(observed))

/**
 * Asks a departing peer about content that is missing from its replica report. The peer may have the only copy of
 * content that it has not pinned. That happens if the content was added directly to its IPFS node, or arrived after its
 * pin attempt. Go peers cannot be asked.
 */
export class UnreportedContent {
  readonly #deps: MoveDeps
  readonly #report: Report | undefined
  readonly #dropping: readonly PeerId[]
  #budget: number

  /** `max` limits the number of pins whose blocks the departing peer is asked to read. `dropping` depart with it. */
  constructor(deps: MoveDeps, report: Report | undefined, max: number, dropping: readonly PeerId[] = []) {
    this.#deps = deps
    this.#report = report
    this.#dropping = dropping
    this.#budget = max
  }

  /**
   * Returns the same pins with the departing peer's replica state corrected: `unchecked` if it may store the content,
   * `absent` if it does not.
   */
  async mark(pins: readonly ObservedPin[], options: AbortOptions): Promise<readonly ObservedPin[]> {
    const report = this.#report
    if (report === undefined) return pins
    const { lastSeen } = this.#deps.holdings
    if (!report.isReachable) return pins.map((each) => (confirmedOf(each) === 0 ? lastSeen.corrected(each) : each))
    const marked = new Map<ObservedPin, ObservedPin>()
    await inParallel(this.#inDoubt(report, pins), CONCURRENCY, async (observed) => {
      const isStored = await this.#mayStore(report, observed, options)
      if (isStored === mayHold(observed.replicas.get(report.peer))) return
      const replicas = new Map(observed.replicas).set(report.peer, isStored ? 'unchecked' : 'absent')
      marked.set(observed, { ...observed, replicas })
    })
    return pins.map((each) => marked.get(each) ?? each)
  }

  #inDoubt({ peer, kind, confirms }: Report, pins: readonly ObservedPin[]): readonly ObservedPin[] {
    if (!confirms || kind === 'go') return []
    const unavailable = pins.filter((each) => !mayHold(each.replicas.get(peer)) && confirmedOf(each) === 0)
    const queried = unavailable.slice(0, this.#budget)
    this.#budget -= queried.length
    return queried
  }

  async #mayStore({ peer }: Report, observed: ObservedPin, options: AbortOptions): Promise<boolean> {
    const { pin } = observed
    const deps = this.#deps
    const ofRoot = { ...options, without: peer, dropping: this.#dropping, isRootOnly: true, isLenient: true }
    const isRootNeeded = deps.needs.needsRoot(pin) && !isCovered(await deps.holdings.guard.confirm(pin, ofRoot))
    const needsAll = !isAwaited(observed, peer) && !isRootNeeded
    const call = (to: AbortOptions) => deps.holdings.probe.stores(peer, pin.cid, needsAll ? 'whole' : 'root', to)
    try {
      return await within(deps.clock, TIMEOUT_MS, options, call)
    } catch (err) {
      options.signal?.throwIfAborted()
      deps.logger.debug('cannot find out whether a peer stores a pin; assuming that it does', { cid: pin.cid, err })
      return true
    }
  }
}

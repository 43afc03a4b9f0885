import { type AbortOptions, errorText, isClusterError, type PeerId } from '@cluster/interface'
import { peerStateOf } from '../../peers/index.ts'
import { isCovered } from '../../replicas/guard.ts'
import type { ObservedPin } from '../../replicas/observed.ts'
import type { Survey } from '../../replicas/survey.ts'
import { candidatesFor } from '../allocation.ts'
import type { MoveDeps } from '../deps.ts'
import { type Desired, type Disposition, type Plan, plan } from './plan.ts'

/**
 * Plans pin moves by calling `plan` with the peer states from one survey (a collection of replica reports from all
 * members).
 */
export class Planner {
  readonly #deps: MoveDeps
  readonly #survey: Survey
  readonly #evictsAll: boolean
  readonly #dispositions = new Map<PeerId, Disposition>()
  readonly #awaited = new Set<PeerId>()
  readonly #chosen = new Map<string, ReturnType<Desired['choose']>>()

  /**
   * With `evictsAll`, every unreachable or removed peer is replaced, regardless of `repin_grace_period` and
   * `disable_repinning`.
   */
  constructor(deps: MoveDeps, survey: Survey, { evictsAll = false } = {}) {
    this.#deps = deps
    this.#survey = survey
    this.#evictsAll = evictsAll
  }

  /**
   * A summary of the planner's inputs. Two planners with the same fingerprint produce the same plans, unless
   * `hasRefused` is true or `awaited` is not empty.
   */
  get fingerprint(): string {
    const { adminStates, settings } = this.#deps
    const dispositions = [...this.#survey.reports.keys()].map((peer) => this.#dispositionOf(peer))
    return [this.#survey.fingerprint, dispositions, adminStates.peers('evict'), settings.disableRepinning].join(' ')
  }

  /**
   * Whether the planner has met a pin for which no peer could accept a new replica. A peer may become available
   * whenever the metrics change.
   */
  get hasRefused(): boolean {
    return [...this.#chosen.values()].some((chosen) => 'why' in chosen)
  }

  /**
   * The non-members that pins are allocated to. The pins stay allocated to those peers for `repin_grace_period`, in
   * case the peers join.
   */
  get awaited(): readonly PeerId[] {
    return [...this.#awaited].sort()
  }

  /** Plans cheaply, to see whether a pin needs a move. It ignores the pin's size, so the targets are provisional. */
  draft(observed: ObservedPin): Plan {
    return this.#plan(observed, (pin, count, excluded) => {
      const key = `${count} ${excluded.toSorted()}`
      const chosen = this.#chosen.get(key) ?? this.#choose(undefined)(pin, count, excluded)
      this.#chosen.set(key, chosen)
      return chosen
    })
  }

  /**
   * Plans a pin's move, taking the pin's size into account. `use` is called synchronously once the target peers are
   * chosen. The caller can thus reserve space on them before another pin is planned.
   */
  async final(observed: ObservedPin, options: AbortOptions, use?: (plan: Plan, size?: number) => void): Promise<Plan> {
    const draft = this.draft(observed)
    if (!draft.move?.added.length) return draft
    const size = await this.#deps.capacity.sizeOf(observed.pin, options)
    const sized = this.#plan(observed, this.#choose(size))
    use?.(sized, size)
    return sized
  }

  #plan(observed: ObservedPin, choose: Desired['choose']): Plan {
    const { guard } = this.#deps.replicas
    return plan(observed, {
      dispositionOf: (peer) => this.#dispositionOf(peer),
      choose,
      isCovered: (next) => isCovered(guard.observed(next)),
    })
  }

  #choose(size: number | undefined): Desired['choose'] {
    return (pin, count, taken) => {
      const excluded = new Map(taken.map((peer) => [peer, 'the pin is allocated to it already']))
      for (const { peer, confirms, error } of this.#survey.reports.values()) if (!confirms) excluded.set(peer, error)
      try {
        return candidatesFor(this.#deps, pin, { count, excluded, size })
      } catch (err) {
        if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
        return { why: errorText(err) }
      }
    }
  }

  #dispositionOf(peer: PeerId): Disposition {
    const disposition = this.#dispositions.get(peer) ?? this.#decide(peer)
    this.#dispositions.set(peer, disposition)
    return disposition
  }

  #decide(peer: PeerId): Disposition {
    const { settings, adminStates, replicas, peerSet } = this.#deps
    const isEvicted = adminStates.has('evict', peer)
    const report = this.#survey.reports.get(peer)
    if (report === undefined) {
      // A member that has no replica report must have joined after the reports were collected.
      if (peerSet.storagePeers().includes(peer)) return 'active'
      if (isEvicted || this.#evictsAll) return 'removed'
      if (settings.disableRepinning) return 'active'
      if ((replicas.absenceOf(peer) ?? Number.POSITIVE_INFINITY) >= settings.repinGraceMs) return 'removed'
      this.#awaited.add(peer)
      return 'active'
    }
    const state = peerStateOf(this.#deps, peer)
    if (report.confirms || (state !== 'active' && state !== 'full')) return state
    if (isEvicted || (this.#evictsAll && !report.isReachable)) return 'failed'
    return !settings.disableRepinning && (replicas.downtimeOf(peer) ?? 0) >= settings.repinGraceMs ? 'failed' : state
  }
}

import { type AbortOptions, errorText, isClusterError, type PeerId } from '@cluster/interface'
import { isCovered } from '../../holdings/guard.ts'
import { mayHold, type ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import { hasEmbeddedNode, WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import { type AllocationHints, candidatesFor } from '../allocation.ts'
import type { MoveDeps } from '../deps.ts'
import { Dispositions, hasHeardAll } from './dispositions.ts'
import { type Desired, type Move, type Plan, plan } from './plan.ts'
import { largestOf } from './units.ts'

/** Whether to restore pins that have their minimum. That can wait for a better time, unless an operator asks for it. */
function mayRestore(deps: MoveDeps): boolean {
  const { settings, adminStates } = deps
  return adminStates.has('rebalance', WHOLE_CLUSTER) || (!settings.disableRepinning && hasHeardAll(deps))
}

/**
 * Plans pin moves by calling `plan` with the peer states from one survey (a collection of replica reports from all
 * members).
 */
export class Planner {
  readonly dispositions: Dispositions
  readonly #deps: MoveDeps
  readonly #survey: Survey
  readonly #restores: boolean
  readonly #chosen = new Map<string, ReturnType<Desired['choose']>>()
  #lacksTarget = false

  /**
   * With `evictsAll`, every unreachable or removed peer is replaced, regardless of `repin_grace_period` and
   * `disable_repinning`.
   */
  constructor(deps: MoveDeps, survey: Survey, { evictsAll = false } = {}) {
    this.#deps = deps
    this.#survey = survey
    this.dispositions = new Dispositions(deps, survey.reports, evictsAll)
    this.#restores = evictsAll || (!this.dispositions.isMassFailure && mayRestore(deps))
  }

  /**
   * A summary of the planner's inputs. Two planners with the same fingerprint produce the same plans, unless
   * `lacksTarget` is true or `awaited` is not empty.
   */
  get fingerprint(): string {
    const { adminStates, settings } = this.#deps
    return [
      this.#survey.fingerprint,
      this.dispositions.fingerprint,
      adminStates.peers('evict'),
      settings.disableRepinning,
      this.#restores,
      // A peer that is offline may have no report.
      JSON.stringify(adminStates.list()),
    ].join(' ')
  }

  /**
   * Whether the planner has met a pin for which no suitable peer could accept a new replica. One may become available
   * whenever the metrics change.
   */
  get lacksTarget(): boolean {
    return this.#lacksTarget
  }

  /**
   * The non-members that pins are allocated to. The pins stay allocated to those peers for `repin_grace_period`, in
   * case the peers join.
   */
  get awaited(): readonly PeerId[] {
    return this.dispositions.awaited
  }

  /** Plans cheaply, to see whether a pin needs a move. It ignores sizes and versions, so the targets are provisional. */
  draft(observed: ObservedPin): Plan {
    const draft = this.#plan(observed, (pin, request) => {
      const key = `${request.count} ${request.excluded.toSorted()} ${request.holders.toSorted()}`
      const chosen = this.#chosen.get(key) ?? this.#choose({})(pin, request)
      this.#chosen.set(key, chosen)
      return chosen
    })
    this.#lacksTarget ||= draft.lacksTarget
    return draft
  }

  /**
   * Plans a pin's move, taking its size and its other versions into account. `start` is called synchronously once the
   * targets are chosen. If it returns true, the move is booked before another pin is planned.
   */
  async final(
    observed: ObservedPin,
    options: AbortOptions,
    start?: (move: Move, size: number | undefined) => boolean,
  ): Promise<Plan> {
    const { capacity, versions, inFlight } = this.#deps
    const { pin } = observed
    const draft = this.draft(observed)
    if (!draft.move?.added.length) return draft
    const [size, named] = await Promise.all([capacity.sizeOf(pin, options), versions.nameOf(pin, options)])
    const others = (await versions.pinsOf(named)).filter(({ cid }) => cid !== pin.cid)
    const sizes = start ? await Promise.all(others.map((other) => capacity.sizeOf(other, options))) : []
    const planned = this.#plan(observed, this.#choose({ size, preferred: versions.holdersOf(others) }))
    const { move } = planned
    if (move === undefined || !start?.(move, size)) return planned
    if (named !== undefined) versions.intend(pin, move.allocations)
    for (const peer of move.added) {
      const shared = largestOf(others.map((other, i) => (versions.holdersOf([other]).includes(peer) ? sizes[i] : 0)))
      inFlight.add([peer], (size ?? 0) - (shared ?? 0))
    }
    return planned
  }

  #plan(observed: ObservedPin, choose: Desired['choose']): Plan {
    const {
      holdings: { guard },
      monitor,
      policy,
    } = this.#deps
    const desired: Desired = {
      dispositionOf: (peer) => this.dispositions.of(peer, observed.pin),
      choose,
      isCovered: (next) => isCovered(guard.observed(next)),
      areAlike: (peer, other) => hasEmbeddedNode(monitor, peer) === hasEmbeddedNode(monitor, other),
      domains: this.#survey.domains,
      restores: this.#restores,
    }
    return policy.storesOnUntrustedPeers ? this.#planWithUntrusted(observed, desired) : plan(observed, desired)
  }

  /** Plans so that no trusted peer gives up its replica for one on an untrusted peer. */
  #planWithUntrusted(observed: ObservedPin, desired: Desired): Plan {
    const deps = this.#deps
    const { pin, replicas } = observed
    const isTrustedHolder = (peer: PeerId) => !deps.policy.distrusts(peer) && mayHold(replicas.get(peer))
    const needsTrusted = pin.allocations.some(
      (peer) => isTrustedHolder(peer) && desired.dispositionOf(peer) === 'draining',
    )
    const untrusted = needsTrusted ? [...replicas.keys()].filter((peer) => deps.policy.distrusts(peer)) : []
    const planned = plan(observed, {
      ...desired,
      dispositionOf: (peer) => (untrusted.includes(peer) ? 'failed' : desired.dispositionOf(peer)),
      choose: (_, request) =>
        desired.choose(pin, { ...request, excluded: [...new Set([...request.excluded, ...untrusted])] }),
    })
    const { move } = planned
    const dropping = move?.removed.filter(isTrustedHolder) ?? []
    if (move === undefined || dropping.length === 0) return planned
    const next = { replicas, pin: { ...pin, allocations: move.allocations } }
    if (isCovered(deps.holdings.guard.observed(next, { dropping }))) return planned
    const removed = move.removed.filter((peer) => !dropping.includes(peer))
    const rest = { ...move, removed, allocations: [...move.allocations, ...dropping] }
    return { ...planned, move: move.added.length + removed.length === 0 ? undefined : rest }
  }

  #choose(hints: AllocationHints): Desired['choose'] {
    return (pin, { count, excluded: taken, holders }) => {
      const reasonOf = (peer: PeerId) => {
        if (pin.allocations.includes(peer)) return 'the pin is allocated to it already'
        return this.#deps.policy.distrusts(peer) ? 'it is not trusted' : 'it has the content already, or cannot pin it'
      }
      const excluded = new Map(taken.map((peer) => [peer, reasonOf(peer)]))
      for (const { peer, confirms, error } of this.#survey.reports.values()) if (!confirms) excluded.set(peer, error)
      try {
        return candidatesFor(this.#deps, pin, { count, excluded, holders, ...hints })
      } catch (err) {
        if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
        return { why: errorText(err) }
      }
    }
  }
}

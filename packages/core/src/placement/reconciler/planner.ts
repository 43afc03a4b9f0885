import { type AbortOptions, errorText, isClusterError, type PeerId, requestersOf } from '@cluster/interface'
import { isLeaderless, isUntrusted } from '../../common/consensus.ts'
import { hasEmbeddedNode, peerStateOf, pingLifetimeMs } from '../../peers/index.ts'
import { isCovered } from '../../replicas/guard.ts'
import { isConfirmed, mayHold, type ObservedPin } from '../../replicas/observed.ts'
import type { Survey } from '../../replicas/survey.ts'
import { candidatesFor } from '../allocation.ts'
import type { MoveDeps } from '../deps.ts'
import { type Desired, type Disposition, type Plan, plan } from './plan.ts'

/** Whether this peer has run for long enough to have a ping of every peer that is online. */
export const hasHeardAll = ({ replicas, settings }: MoveDeps): boolean =>
  replicas.observedMs >= pingLifetimeMs(settings.monitorPingIntervalMs)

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
    // Without a membership, a peer that is offline has no report.
    const excused = isLeaderless(this.#deps) ? JSON.stringify(adminStates.list()) : ''
    return [
      this.#survey.fingerprint,
      dispositions,
      adminStates.peers('evict'),
      settings.disableRepinning,
      excused,
    ].join(' ')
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
    const desired: Desired = {
      dispositionOf: (peer) => this.#dispositionOf(peer),
      choose,
      isCovered: (next) => isCovered(guard.observed(next)),
    }
    if (isLeaderless(this.#deps)) return this.#planWithUntrusted(observed, desired)
    return plan(observed, { ...desired, unsuitable: this.#unsuitableFor(observed) })
  }

  /** Returns all Kubo peers if one fails to pin requested content that only embedded nodes hold. */
  #unsuitableFor({ pin, replicas }: ObservedPin): readonly PeerId[] {
    const isKubo = (peer: PeerId) => !hasEmbeddedNode(this.#deps.monitor, peer)
    const failed = pin.allocations.filter((peer) => replicas.get(peer) === 'failed')
    if (failed.length === 0 || requestersOf(pin).length === 0) return []
    const members = [...replicas.keys()]
    const holders = members.filter((peer) => isConfirmed(replicas.get(peer)))
    return holders.length > 0 && !holders.some(isKubo) && failed.some(isKubo) ? members.filter(isKubo) : []
  }

  /** Plans so that no trusted peer gives up its replica for one on an untrusted peer. */
  #planWithUntrusted(observed: ObservedPin, desired: Desired): Plan {
    const deps = this.#deps
    const { pin, replicas } = observed
    const isTrustedHolder = (peer: PeerId) => !isUntrusted(deps, peer) && mayHold(replicas.get(peer))
    const needsTrusted = pin.allocations.some(
      (peer) => isTrustedHolder(peer) && desired.dispositionOf(peer) === 'draining',
    )
    const untrusted = needsTrusted ? [...replicas.keys()].filter((peer) => isUntrusted(deps, peer)) : []
    const planned = plan(observed, {
      ...desired,
      dispositionOf: (peer) => (untrusted.includes(peer) ? 'failed' : desired.dispositionOf(peer)),
      choose: (_, count, taken) => desired.choose(pin, count, [...new Set([...taken, ...untrusted])]),
    })
    const { move, shortage } = planned
    const dropping = move?.removed.filter(isTrustedHolder) ?? []
    if (move === undefined || dropping.length === 0) return planned
    const next = { replicas, pin: { ...pin, allocations: move.allocations } }
    if (isCovered(deps.replicas.guard.observed(next, { dropping }))) return planned
    const removed = move.removed.filter((peer) => !dropping.includes(peer))
    const rest = { ...move, removed, allocations: [...move.allocations, ...dropping] }
    return { move: move.added.length + removed.length === 0 ? undefined : rest, shortage }
  }

  #choose(size: number | undefined): Desired['choose'] {
    return (pin, count, taken) => {
      const reasonOf = (peer: PeerId) => {
        if (pin.allocations.includes(peer)) return 'the pin is allocated to it already'
        return isUntrusted(this.#deps, peer) ? 'it is not trusted' : 'it has the content already, or cannot pin it'
      }
      const excluded = new Map(taken.map((peer) => [peer, reasonOf(peer)]))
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
      if (isLeaderless(this.#deps)) return this.#decideOffline(peer)
      if (isEvicted || this.#evictsAll) return 'removed'
      if (settings.disableRepinning) return 'active'
      if ((replicas.absenceOf(peer) ?? Number.POSITIVE_INFINITY) >= settings.repinGraceMs) return 'removed'
      this.#awaited.add(peer)
      return 'active'
    }
    const state = peerStateOf(this.#deps, peer)
    if (report.confirms || report.isRefused || (state !== 'active' && state !== 'full')) return state
    if (isEvicted || (this.#evictsAll && !report.isReachable)) return 'failed'
    return !settings.disableRepinning && (replicas.downtimeOf(peer) ?? 0) >= settings.repinGraceMs ? 'failed' : state
  }

  /** Without a membership, a peer without a ping has failed at worst: it is never known to be gone for good. */
  #decideOffline(peer: PeerId): Disposition {
    const { settings, adminStates, replicas, consensus } = this.#deps
    const state = peerStateOf(this.#deps, peer)
    if (state !== 'active' && state !== 'full') return state
    const isEvicted = this.#evictsAll || adminStates.has('evict', peer)
    if (!isEvicted && settings.disableRepinning) return 'active'
    // A move rewrites the whole pin, and so could undo what users change on the other side of a partition.
    const isOverdue = (replicas.absenceOf(peer) ?? 0) >= settings.repinGraceMs && !consensus.sync?.isInMinority
    if ((isEvicted || isOverdue) && hasHeardAll(this.#deps)) return 'failed'
    this.#awaited.add(peer)
    return 'active'
  }
}

import type { Evaluation } from '@cluster/health'
import {
  type AbortOptions,
  type Alert,
  type CidText,
  type ClusterOverview,
  type ConsensusSession,
  type GlobalPinInfo,
  type PeerId,
  type PeerOverview,
  type PeerSet,
  type PeerStatus,
  type PeerWork,
  type Pin,
  type PinExplanation,
  type ReplicaHealth,
  type Replication,
  type StateAge,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import type { LocalExplanation } from '@cluster/interface/api'
import type { Reads } from '@cluster/peer-kit'
import { showAllNames, showNames } from '@cluster/peer-kit'
import type { LocalOption } from '@cluster/peer-kit/rpc'
import type { Capacity } from '@cluster/replica'
import type { MonitorService } from '../membership/monitor/index.ts'
import type { Placement } from '../placement/index.ts'
import { type ExplainDeps, explainHere, explainPin } from './explain.ts'
import { untilKnown } from './first-sync.ts'
import { type HealthDeps, HealthMonitor } from './health.ts'
import { Overview, type OverviewDeps } from './overview.ts'
import { type PinCountDeps, withReplicas, withReplicasIfUnder } from './pin-count.ts'
import { withReplication } from './replication.ts'
import { recoverAll, recoverCid, statusAll, statusOfCid } from './status.ts'

export type StatusDeps = ExplainDeps &
  OverviewDeps &
  HealthDeps &
  PinCountDeps & {
    readonly consensus: Reads & Pick<ConsensusSession, 'stateAge' | 'alerts' | 'accountLog'>
    readonly peerSet: Pick<PeerSet, 'isTrusted'>
    readonly capacity: Pick<Capacity, 'sizes' | 'members'>
    readonly adoption: { readonly alerts: readonly Alert[] } | undefined
    readonly monitoring: Pick<MonitorService, 'expiryAlerts'>
    readonly placement: Pick<Placement, 'repair' | 'repairAll' | 'reconciler'>
  }

interface PinReplication extends Replication {
  /** The peers that have failed to pin it. */
  readonly failed: readonly PeerId[]
}

/** Reports on pins, peers and the whole cluster, and retries what has failed. */
export class StatusService {
  /** The background task that counts under-replicated pins. */
  readonly health: HealthMonitor
  readonly #deps: StatusDeps
  readonly #overview: Overview

  constructor(deps: StatusDeps) {
    this.#deps = deps
    this.health = new HealthMonitor(deps, () => deps.placement.reconciler.wake({ isUrgent: false }))
    this.#overview = new Overview(deps, () => this.#lastingAlerts())
  }

  ofPeer(): PeerStatus {
    const replicas = this.health.counts
    const status = this.#deps.consensus.status()
    const sync = status.sync && this.isDistrusted && { sync: { ...status.sync, isDistrusted: true } }
    return {
      ...status,
      ...sync,
      ...this.#deps.connectivity.statusOf(status.quorum),
      ...(replicas && { replicas }),
    }
  }

  get isDistrusted(): boolean {
    return this.#deps.holdings.isDistrusted
  }

  replicaHealth(options?: AbortOptions): Promise<ReplicaHealth> {
    return this.health.refresh(options)
  }

  stateAge(): StateAge {
    return this.#deps.consensus.stateAge()
  }

  async status(cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
    if (this.#deps.policy.isInFirstSync()) await untilKnown(this.#deps, cid, options)
    const named = await showNames(this.#deps, await statusOfCid(this.#deps, cid, options), options)
    const info = await this.#deps.capacity.sizes.ofStatus(named)
    return options.local ? info : withReplicas(this.#deps, this.health, info, options)
  }

  async *statusAll(
    filter: StatusFilter,
    options: LocalOption & { withReplication?: boolean } = {},
  ): AsyncIterable<readonly GlobalPinInfo[]> {
    if (this.#deps.policy.isInFirstSync()) await this.#deps.policy.catchUp(options)
    const { showsOtherPeers, sync } = this.#deps.policy
    const isJudged = options.withReplication && !options.local && showsOtherPeers
    // A pin whose peers are all absent has no other status than `remote`.
    const wanted = isJudged && filter !== 0 && sync.offlinePeers?.().length ? filter | TrackerStatus.remote : filter
    const named = showAllNames(this.#deps, statusAll(this.#deps, wanted, options), options)
    const lists = this.#deps.capacity.sizes.ofStatuses(named)
    yield* options.local ? lists : (isJudged ? withReplication : withReplicasIfUnder)(this.#deps, this.health, lists)
  }

  /** Whether enough peers hold the pin. If it is allocated to any trusted peers, those must hold it too. */
  async isReplicated(pin: Pin, options: AbortOptions): Promise<boolean> {
    return this.#deps.holdings.verdicts.isReplicatedOnTrusted(pin, await statusOfCid(this.#deps, pin.cid, options))
  }

  /** Judges many pins with one call per peer, for webhooks. Sharded content has no replicas of its own: use `status`. */
  async replicationOfPins(pins: readonly Pin[], options: AbortOptions): Promise<readonly PinReplication[]> {
    const { holdings } = this.#deps
    const reachable = holdings.verdicts.reachable('connected')
    const all = await holdings.ask(options).reported(
      pins.map((pin) => ({
        question: { cid: pin.cid, mode: pin.mode, since: pin.timestamp },
        peers: holdings.verdicts.expectedPeers(pin).filter((peer) => reachable.has(peer)),
      })),
    )
    return pins.map((pin, i) => {
      const answers = all[i] ?? new Map<PeerId, never>()
      const failed = [...answers].flatMap(([peer, { status }]) => (status === 'failed' ? peer : []))
      return { ...holdings.verdicts.byProgress(pin, answers), failed: failed.sort() }
    })
  }

  async recover(cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
    if (!options.local && this.#deps.policy.mayWrite) await this.#deps.placement.repair(cid, options)
    return recoverCid(this.#deps, cid, options)
  }

  async *recoverAll(options: LocalOption = {}): AsyncIterable<readonly GlobalPinInfo[]> {
    if (!options.local && this.#deps.policy.mayWrite) await this.#deps.placement.repairAll(options)
    yield* recoverAll(this.#deps, options)
  }

  async explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    if (this.#deps.policy.isInFirstSync()) await untilKnown(this.#deps, cid, options)
    const explanation = await explainPin(this.#deps, cid, options)
    const { pin } = explanation
    return pin === undefined ? explanation : { ...explanation, pin: await showNames(this.#deps, pin, options) }
  }

  explainHere(cid: CidText, options?: AbortOptions): Promise<LocalExplanation> {
    return explainHere(this.#deps, cid, options)
  }

  async overview(options?: AbortOptions): Promise<ClusterOverview> {
    const { counted } = this.health
    const { confirming } = counted
    const overview = await this.#overview.all(this.ofPeer(), counted, options)
    if (overview.replicas?.unchecked) this.health.soon()
    if (!overview.peers.some(({ peer, error, ipfsError }) => error + ipfsError !== '' && confirming.includes(peer)))
      return overview
    // The count is from before a peer went down, so it cannot vouch for the replicas. Its faults remain faults.
    this.health.soon()
    const { replicas, ...uncounted } = overview
    return replicas?.underReplicated ? overview : uncounted
  }

  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#overview.here(this.ofPeer(), options)
  }

  /** The health conditions of the cluster and of this peer. Unlike `overview`, it is cheap enough for every peer to poll. */
  conditions(options?: AbortOptions): Promise<Evaluation> {
    return this.#overview.conditions(this.ofPeer(), this.health.counted, options)
  }

  /** The peers whose ping has expired. Unlike `overview`, this calls none of them. */
  unreachablePeers(): readonly PeerId[] {
    return this.#overview.unreachablePeers()
  }

  /** Counts this peer's pending IPFS operations. */
  work(): Promise<PeerWork> {
    return this.#deps.tracker.work()
  }

  /** All current alerts, newest first. */
  alerts(): readonly Alert[] {
    const { monitoring } = this.#deps
    const own = this.#lastingAlerts()
    if (own.length === 0) return monitoring.expiryAlerts()
    return [...own, ...monitoring.expiryAlerts()].sort((a, b) => Number(b.triggeredAt - a.triggeredAt))
  }

  /** The alerts that last as long as their cause, unlike those about expired metrics. */
  #lastingAlerts(): readonly Alert[] {
    const { consensus, capacity, checker, adoption } = this.#deps
    return [
      ...consensus.alerts(),
      ...(adoption?.alerts ?? []),
      ...this.health.alerts,
      ...checker.alerts,
      ...capacity.members.alerts,
    ]
  }
}

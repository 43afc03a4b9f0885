import {
  type AbortOptions,
  type Clock,
  isEverywhere,
  type Logger,
  type PeerId,
  type Pin,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import type { ClusterSettings, ConsensusPolicy } from '@cluster/peer-kit'
import type { ReconcilerRole, RemotePeers } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { callAll } from '@cluster/runtime'
import { type AdminStates, lastPingAt, type OwnIdentity } from '../membership/peers/index.ts'
import { AllocationCounts } from './allocation-counts.ts'
import { type CollectDeps, collect } from './collect.ts'
import { anyCopyGuard, DepartureReads } from './departure-reads.ts'
import { type DomainsDeps, domainsOf } from './domains.ts'
import { GoLag } from './go-lag.ts'
import { ReplicaGuard } from './guard.ts'
import { Inquiry } from './inquiry.ts'
import type { LastConfirmed } from './last-confirmed.ts'
import { LastSeen } from './last-seen.ts'
import type { OnceStored } from './once-stored.ts'
import type { OwnHoldings } from './own-holdings.ts'
import { Probe, type ProbeDeps } from './probe.ts'
import { discountSharedNodes, type LatestReports, Report } from './report.ts'
import { Reporter, type ReporterDeps } from './reporter.ts'
import { type ObserveOptions, Survey, type SurveyDeps } from './survey.ts'
import { listedMaxOf, Suspects } from './suspects.ts'
import { type VerdictDeps, Verdicts } from './verdicts.ts'
import { awaitPinned, type Wait, type Waited } from './wait.ts'

export interface HoldingsDeps extends DomainsDeps, Omit<VerdictDeps, keyof DomainsDeps> {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly settings: DomainsDeps['settings'] & Pick<ClusterSettings, 'disableRepinning'>
  readonly state: StateReader
  readonly log: {
    appliedIndex(): number
    onChange(listener: (changes: readonly StateChange[]) => void): () => void
  }
  readonly tracker: ReporterDeps['tracker']
  readonly remote: CollectDeps['remote'] & ProbeDeps['remote'] & Pick<RemotePeers, 'replicaReport'>
  readonly own: OwnHoldings
  readonly monitor: DomainsDeps['monitor'] & VerdictDeps['monitor']
  readonly reports: LatestReports
  readonly lastConfirmed: LastConfirmed
  readonly onceStored: OnceStored
  readonly ipfs: ReporterDeps['ipfs']
  readonly identity: Pick<OwnIdentity, 'current'>
  readonly adminStates: AdminStates
  readonly clock: Clock
  readonly logger: Logger
}

export interface SurveyOptions extends ObserveOptions {
  /** Whether each member compares the whole pinset with the pins in its IPFS node before it reports its replicas. */
  readonly isVerified?: boolean
  /** The same for Go peers alone, which otherwise seem to have a pin that their IPFS node has lost. */
  readonly listsGoPins?: boolean
  /**
   * The members that have stated in their pings that their IPFS node matches their allocations. They are not queried
   * again until a pin that is allocated to them is written.
   */
  readonly inSync?: ReadonlySet<PeerId>
}

/**
 * Answers "who has it?" for the whole peer: `ask` about some CIDs, `survey` all pins, or wait with `whenPinned`. `verdicts`
 * judges the answers (docs/internals/replication.md#asking-the-peers).
 */
export class Holdings {
  /** Asks one peer. */
  readonly probe: Probe
  readonly verdicts: Verdicts
  readonly reporter: Reporter
  readonly guard: ReplicaGuard
  readonly departureReads: DepartureReads
  /** The same for copies that the guard does not count, such as those of content outside the pinset. */
  readonly keptContentReads: DepartureReads
  readonly lastSeen: LastSeen
  readonly lastConfirmed: LastConfirmed
  readonly onceStored: OnceStored
  readonly #deps: HoldingsDeps
  readonly #surveyDeps: SurveyDeps
  readonly #collectDeps: CollectDeps
  readonly #written = new Set<CidSet>()
  readonly #listeners = new Set<() => void>()
  /** In Unix milliseconds. */
  #unreachableSince = new Map<PeerId, number>()
  #onUnreachable = () => {}
  #revision = 0
  /** The revision at which a pin was last written that is allocated to a peer, or to all of them. */
  readonly #writtenAt = new Map<PeerId, number>()
  #allWrittenAt = 0
  /** When each member stopped confirming its replicas, in monotonic milliseconds. */
  readonly #downSince = new Map<PeerId, number>()
  /**
   * Every peer that has been seen as a member since startup. Updated whenever the members are asked about their
   * replicas.
   */
  readonly #everMembers = new Set<PeerId>()
  /**
   * For each peer that has allocations but was never a member: when this peer started waiting for it to join, in
   * monotonic milliseconds.
   */
  readonly #awaitedSince = new Map<PeerId, number>()
  #firstSurveyAt: number | undefined

  constructor(deps: HoldingsDeps) {
    const { self, state, log, remote, reports, identity, adminStates, monitor, policy, clock } = deps
    this.#deps = deps
    this.lastConfirmed = deps.lastConfirmed
    this.onceStored = deps.onceStored
    this.reporter = new Reporter({ ...deps, appliedIndex: () => log.appliedIndex(), role: () => this.#role() })
    const probe = new Probe(deps)
    this.probe = probe
    this.verdicts = new Verdicts(deps)
    const members = () => this.#members()
    this.guard = new ReplicaGuard({ self, members, probe, reports, identity, adminStates, policy, clock })
    this.departureReads = new DepartureReads(this.guard, clock)
    this.keptContentReads = new DepartureReads(anyCopyGuard(probe), clock)
    this.lastSeen = new LastSeen(clock, (peer) => lastPingAt(monitor, peer))
    this.#surveyDeps = {
      state,
      suspects: new Suspects(state),
      allocationCounts: new AllocationCounts(state),
      probe,
      isExcused: (peer, pin) => this.isExcused(peer, pin),
      policy,
      clock,
    }
    const replicaReport: RemotePeers['replicaReport'] = (peer, request, to) =>
      peer === self ? this.reporter.report(request, to) : remote.replicaReport(peer, request, to)
    this.#collectDeps = { state, remote, replicaReport, goLag: new GoLag(state), adminStates, policy, clock }
    log.onChange((changes) => this.#apply(changes))
  }

  /** Begins a series of questions about some CIDs. */
  ask(options: AbortOptions): Inquiry {
    const { self, clock, logger } = this.#deps
    return new Inquiry({ self, probe: this.probe, clock, logger }, options)
  }

  /** Resolves when enough of the peers have pinned a CID, or when too few of them are going to. */
  whenPinned(wait: Wait, signal: AbortSignal): Promise<Waited> {
    return awaitPinned(this.probe, this.#deps.clock, wait, signal)
  }

  /** The most recently collected replica report of each member. */
  get reports(): ReadonlyMap<PeerId, Report> {
    return this.#deps.reports.latest
  }

  /** The members that did not reply to the latest survey. Undefined if this peer has asked no other. */
  get unreachable(): readonly PeerId[] | undefined {
    const reports = [...this.reports.values()]
    return reports.length < 2 ? undefined : reports.flatMap(({ peer, isReachable }) => (isReachable ? [] : [peer]))
  }

  /** When the first of the surveys ended that a member has not replied to, in Unix milliseconds. */
  unreachableSince(peer: PeerId): number | undefined {
    return this.#unreachableSince.get(peer)
  }

  /** Calls the listener when a member has become unreachable, or reachable again. */
  onUnreachable(listener: () => void): void {
    this.#onUnreachable = listener
  }

  /**
   * Returns for how many milliseconds a member has been unable to confirm its replicas, or undefined if its latest
   * report confirmed them.
   */
  downtimeOf(peer: PeerId): number | undefined {
    const since = this.#downSince.get(peer)
    return since === undefined ? undefined : this.#deps.clock.monotonic() - since
  }

  /**
   * Returns for how many milliseconds this peer has waited for `peer` to join. After a restore, pins can be allocated
   * to peers that have not rejoined yet. The first call starts the wait. Returns undefined if `peer` has been seen as a
   * member. Without a membership, this is the time for which a peer has been offline.
   */
  absenceOf(peer: PeerId): number | undefined {
    if (this.#everMembers.has(peer)) return undefined
    const now = this.#deps.clock.monotonic()
    return now - this.#awaitedSince.getOrInsert(peer, now)
  }

  /** For how many milliseconds this peer has been watching the others. */
  get observedMs(): number {
    const now = this.#deps.clock.monotonic()
    return now - (this.#firstSurveyAt ?? now)
  }

  /** Whether all other trusted peers refuse this peer's calls, and so ignore its writes too. */
  get isDistrusted(): boolean {
    const others = [...this.reports.values()].filter(
      ({ peer, isReachable, isUntrusted }) => peer !== this.#deps.self && isReachable && !isUntrusted,
    )
    return others.length > 0 && others.every(({ isRefused }) => isRefused)
  }

  /** Whether a peer may be offline with its replica of a pin: it is in maintenance, and that replica is known to exist. */
  isExcused(peer: PeerId, pin: Pin): boolean {
    const maintenance = this.#deps.adminStates.get('maintenance', peer)
    return maintenance !== undefined && this.lastConfirmed.held(peer, pin, maintenance.saidAt)
  }

  /** Calls the listener when the pinset has changed. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /**
   * Asks all members to report their replicas. The replicas of an unreachable member count as unconfirmed. The caller
   * must dispose of the result.
   */
  async survey(options: SurveyOptions = {}): Promise<Survey> {
    const { adminStates, policy } = this.#deps
    const written = new CidSet()
    const unpublished = new Set(policy.sync.unpublished())
    for (const cid of unpublished) written.add(cid)
    this.#written.add(written)
    const release = () => {
      this.#written.delete(written)
      written.clear()
    }
    try {
      const revision = this.#revision
      const startedAt = this.#deps.clock.now()
      const all = await this.#reportsOf(this.#members(), options)
      const departing = adminStates.peers('drain')
      const rank = ({ peer, isUntrusted }: Report) => `${isUntrusted} ${departing.includes(peer)} ${peer}`
      discountSharedNodes(all.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)))
      const reports = new Map(all.map((report) => [report.peer, report]))
      this.#remember(reports)
      const offline = (policy.watchesOtherPeers && policy.sync.offlinePeers?.()) || []
      this.lastConfirmed.record(reports, startedAt, offline)
      const peers = new Set(
        all.filter(({ peer, isComplete }) => isComplete && !departing.includes(peer)).map(({ peer }) => peer),
      )
      const isLeftAlone = offline.length > 0 && all.filter(({ isReliedOn }) => isReliedOn).length < 2
      const doAllConfirm = !isLeftAlone && all.every(({ isComplete, isReliedOn }) => isComplete || !isReliedOn)
      const healthy = { peers, doAllConfirm, domains: domainsOf(this.#deps) }
      return new Survey(
        this.#surveyDeps,
        {
          reports,
          healthy,
          offline,
          inMaintenance: adminStates.peers('maintenance'),
          sharedNodes: this.verdicts.sharedNodes(),
          revision,
          written,
          unpublished,
          release,
        },
        options,
      )
    } catch (err) {
      release()
      throw err
    }
  }

  /** This peer's own part of a survey. It waits for no other member. */
  ownReport(options: AbortOptions): Promise<Report> {
    return this.#query(this.#deps.self, options)
  }

  #members(): readonly PeerId[] {
    const { self, peerSet, policy } = this.#deps
    return policy.watchesOtherPeers ? peerSet.storagePeers() : [self]
  }

  /** A peer whose writes nobody accepts must not reallocate pins. */
  #role(): ReconcilerRole {
    const { policy, settings } = this.#deps
    if (!policy.mayCoordinate() || this.isDistrusted) return 'none'
    return settings.disableRepinning ? 'planned' : 'all'
  }

  /** Returns a report for each member, and queries only those whose last report may be outdated. */
  async #reportsOf(members: readonly PeerId[], options: SurveyOptions): Promise<readonly Report[]> {
    const { inSync } = options
    const revision = this.#revision
    const reports = new Map<PeerId, Report>()
    const written = new Set<PeerId>()
    for (const peer of members) {
      const last = this.reports.get(peer)
      if (last === undefined || (this.#deps.policy.rolesChangeUnannounced && last.role !== 'none')) continue
      if (last.revision < Math.max(this.#writtenAt.get(peer) ?? 0, this.#allWrittenAt)) written.add(peer)
      else if (last.isInSync && inSync?.has(peer) && this.#deps.isConnected(peer)) reports.set(peer, last)
    }
    const query = async (isDue: (last: Report | undefined) => boolean) => {
      const due = members.filter((peer) => isDue(reports.get(peer)))
      const { clock } = this.#deps
      for await (const reply of callAll(due, (peer) => this.#query(peer, options), { clock, limitMs: 0 })) {
        if ('error' in reply) throw reply.error
        reports.set(reply.peer, reply.value)
      }
    }
    await query((last) => last === undefined)
    // A written pin may lack a replica. Any member may have retained one from an earlier allocation of that pin.
    if ([...written].some((peer) => !reports.get(peer)?.isInSync))
      await query((last) => (last?.revision ?? 0) < revision)
    return members.flatMap((peer) => reports.get(peer) ?? [])
  }

  async #query(peer: PeerId, options: SurveyOptions): Promise<Report> {
    const { isVerified = false, listsGoPins = isVerified, signal } = options
    const { state, adminStates, policy, clock } = this.#deps
    const last = this.reports.get(peer)
    const report = new Report(peer, listedMaxOf(state))
    report.revision = this.#revision
    report.requestedAt = clock.now()
    report.ipfsId = last?.ipfsId
    report.isUntrusted = policy.distrusts(peer)
    await collect(this.#collectDeps, report, {
      request: { ...policy.position(), isVerified: isVerified && !report.isUntrusted, notes: adminStates.records },
      listsGoPins: listsGoPins && !report.isUntrusted,
      wasUnreachable: !isVerified && last?.isReachable === false,
      ...(signal && { signal }),
    })
    if (report.isBehind) report.hasPinned = (pin) => this.lastConfirmed.heldAsWritten(peer, pin)
    return report
  }

  #remember(reports: ReadonlyMap<PeerId, Report>): void {
    this.#deps.reports.latest = reports
    this.lastSeen.record(reports)
    const before = this.#unreachableSince
    const { unreachable = [] } = this
    this.#unreachableSince = new Map(unreachable.map((peer) => [peer, before.get(peer) ?? this.#deps.clock.now()]))
    if (`${unreachable}` !== `${[...before.keys()]}`) this.#onUnreachable()
    for (const peer of reports.keys()) {
      if (this.#deps.policy.membershipOf(peer) === 'unknown') this.#awaitedSince.delete(peer)
      else this.#everMembers.add(peer)
    }
    const now = this.#deps.clock.monotonic()
    this.#firstSurveyAt ??= now
    for (const peer of this.#downSince.keys()) if (reports.get(peer)?.confirms !== false) this.#downSince.delete(peer)
    for (const [peer, { confirms }] of reports)
      if (!confirms && !this.#downSince.has(peer)) this.#downSince.set(peer, now)
  }

  #apply(changes: readonly StateChange[]): void {
    this.#revision++
    this.#surveyDeps.suspects.apply(changes)
    this.#surveyDeps.allocationCounts.apply(changes)
    this.#collectDeps.goLag.apply(changes)
    for (const change of changes) {
      if (change.type === 'unpin') continue
      if (change.type === 'replaced' || isEverywhere(change.pin)) this.#allWrittenAt = this.#revision
      else for (const peer of change.pin.allocations) this.#writtenAt.set(peer, this.#revision)
    }
    for (const written of this.#written)
      for (const change of changes) if (change.type === 'pin') written.add(change.pin.cid)
    for (const listener of this.#listeners) listener()
  }
}

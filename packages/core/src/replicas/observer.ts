import type { AbortOptions, Clock, PeerId, PinTracker, StateChange, StateReader } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { AdminStates } from '../peers/index.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ReconcilerRole } from '../rpc/replica-report.ts'
import { type CollectDeps, collect } from './collect.ts'
import { ReplicaGuard } from './guard.ts'
import { discountSharedNodes, Report } from './report.ts'
import { Reporter, type ReporterDeps } from './reporter.ts'
import { Survey, type SurveyDeps } from './survey.ts'
import { listedMaxOf, Suspects } from './suspects.ts'

export interface ObserverDeps {
  readonly self: PeerId
  readonly members: () => readonly PeerId[]
  readonly state: StateReader
  readonly log: {
    appliedIndex(): number
    onChange(listener: (changes: readonly StateChange[]) => void): () => void
  }
  readonly tracker: ReporterDeps['tracker'] & Pick<PinTracker, 'status'>
  readonly remote: Pick<RemotePeers, 'replicaReport' | 'statusAll' | 'status' | 'id' | 'explain'>
  readonly ipfs: ReporterDeps['ipfs']
  readonly ipfsId: () => PeerId | undefined
  readonly adminStates: AdminStates
  readonly role: () => ReconcilerRole
  readonly isConnected: (peer: PeerId) => boolean
  readonly clock: Clock
}
type Status = RemotePeers['status']

export interface SurveyOptions extends AbortOptions {
  /** Whether each member compares the whole pinset with the pins in its IPFS node before it reports its replicas. */
  readonly isVerified?: boolean
  /**
   * The members that have stated in their pings that their IPFS node matches their allocations. They are not queried
   * again while the pinset is unchanged.
   */
  readonly inSync?: ReadonlySet<PeerId>
}

/** The observed state: the single source of truth for which peers hold a pin in IPFS (docs/replication.md). */
export class ReplicaObserver {
  readonly reporter: Reporter
  readonly guard: ReplicaGuard
  readonly #deps: ObserverDeps
  readonly #surveyDeps: SurveyDeps
  readonly #collectDeps: CollectDeps
  readonly #written = new Set<CidSet>()
  readonly #listeners = new Set<() => void>()
  #revision = 0
  #latest: { index: number; reports: ReadonlyMap<PeerId, Report> } = { index: -1, reports: new Map() }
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

  constructor(deps: ObserverDeps) {
    const { self, members, state, log, tracker, remote, adminStates, clock } = deps
    const status: Status = (peer, cid, to) => (peer === self ? tracker.status(cid, to) : remote.status(peer, cid, to))
    const replicaReport: RemotePeers['replicaReport'] = (peer, request, to) =>
      peer === self ? this.reporter.report(request, to) : remote.replicaReport(peer, request, to)
    this.#deps = deps
    this.reporter = new Reporter({ ...deps, appliedIndex: () => log.appliedIndex() })
    const ipfsIdOf = (peer: PeerId) => (peer === self ? deps.ipfsId() : undefined) ?? this.reports.get(peer)?.ipfsId
    this.guard = new ReplicaGuard({ members, departing: () => adminStates.peers('drain'), ipfsIdOf, status, clock })
    this.#surveyDeps = { state, suspects: new Suspects(state), status, clock }
    this.#collectDeps = { remote, replicaReport, adminStates, clock }
    log.onChange((changes) => this.#apply(changes))
  }

  /** The most recently collected replica report of each member. */
  get reports(): ReadonlyMap<PeerId, Report> {
    return this.#latest.reports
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
   * member.
   */
  absenceOf(peer: PeerId): number | undefined {
    if (this.#everMembers.has(peer)) return undefined
    const now = this.#deps.clock.monotonic()
    const since = this.#awaitedSince.get(peer) ?? now
    this.#awaitedSince.set(peer, since)
    return now - since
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
    const { members, log, adminStates } = this.#deps
    const written = new CidSet()
    this.#written.add(written)
    const release = () => {
      this.#written.delete(written)
      written.clear()
    }
    try {
      const index = log.appliedIndex()
      const revision = this.#revision
      const all = await Promise.all(members().map((peer) => this.#reportOf(peer, index, options)))
      const departing = adminStates.peers('drain')
      const rank = ({ peer }: Report) => `${departing.includes(peer)} ${peer}`
      discountSharedNodes(all.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)))
      const reports = new Map(all.map((report) => [report.peer, report]))
      this.#remember(index, reports)
      const peers = new Set(all.flatMap(({ peer, confirms }) => (confirms && !departing.includes(peer) ? [peer] : [])))
      const healthy = { peers, doAllConfirm: all.every(({ confirms }) => confirms) }
      return new Survey(this.#surveyDeps, { reports, healthy, revision, written, release }, options)
    } catch (err) {
      release()
      throw err
    }
  }

  async #reportOf(peer: PeerId, index: number, options: SurveyOptions): Promise<Report> {
    const { state, adminStates, isConnected } = this.#deps
    const { isVerified = false, inSync, signal } = options
    const last = this.#latest.reports.get(peer)
    if (last?.isInSync && index === this.#latest.index && inSync?.has(peer) && isConnected(peer)) return last
    const report = new Report(peer, listedMaxOf(state))
    report.ipfsId = last?.ipfsId
    await collect(this.#collectDeps, report, {
      request: { index, isVerified, notes: adminStates.records },
      wasUnreachable: !isVerified && last?.isReachable === false,
      ...(signal && { signal }),
    })
    return report
  }

  #remember(index: number, reports: ReadonlyMap<PeerId, Report>): void {
    this.#latest = { index, reports }
    for (const peer of reports.keys()) this.#everMembers.add(peer)
    const now = this.#deps.clock.monotonic()
    for (const peer of this.#downSince.keys()) if (reports.get(peer)?.confirms !== false) this.#downSince.delete(peer)
    for (const [peer, { confirms }] of reports)
      if (!confirms && !this.#downSince.has(peer)) this.#downSince.set(peer, now)
  }

  #apply(changes: readonly StateChange[]): void {
    this.#revision++
    this.#surveyDeps.suspects.apply(changes)
    for (const written of this.#written)
      for (const change of changes) if (change.type === 'pin') written.add(change.pin.cid)
    for (const listener of this.#listeners) listener()
  }
}

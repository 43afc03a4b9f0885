import type {
  AbortOptions,
  AddedOutput,
  AddOptions,
  AddSource,
  Alert,
  Bandwidth,
  ChangeOptions,
  CidText,
  ClusterApi,
  ClusterOverview,
  ConfigValue,
  ConnectGraph,
  ContentEntry,
  ContentFile,
  DrainOptions,
  GlobalPinInfo,
  Metric,
  MetricHistory,
  PeerAdminState,
  PeerCheck,
  PeerDrain,
  PeerId,
  PeerInfo,
  PeerOverview,
  PeerRemoval,
  PeerStatus,
  Pin,
  PinExplanation,
  PinListOptions,
  PinOptions,
  PinsetCheck,
  Rebalance,
  ReplicaHealth,
  RepoGc,
  RepoStat,
  RestoredPin,
  RestoreOptions,
  SizedPin,
  Startable,
  StateAge,
  StateChange,
  StatusFilter,
  VerifyOptions,
} from '@cluster/interface'
import { assertNotDiverged, ClusterError, pinOf } from '@cluster/interface'
import type { ClusterDeps } from '../cluster/deps.ts'
import { AlertLog, newestFirst } from '../common/alerts.ts'
import { logAdminState, logPeerRequest } from '../common/log-lines.ts'
import { add, addCar } from '../content/adder/add.ts'
import { collectGarbage } from '../content/gc.ts'
import { totalRepoStat } from '../content/repo-stat.ts'
import { verifyAll } from '../content/verify.ts'
import { purgeAll } from '../history/purge.ts'
import { listHistory, listOperations } from '../history/queries.ts'
import { MetricHistories } from '../monitor/history.ts'
import { WHOLE_CLUSTER } from '../peers/admin-states.ts'
import { connectGraph } from '../peers/graph.ts'
import { addPeer, allPeers, ownInfo } from '../peers/peers.ts'
import { applyChanges } from '../pins/bulk/changes.ts'
import { backupOf, restorePins } from '../pins/bulk/restore.ts'
import { undoOperation } from '../pins/bulk/undo.ts'
import { assertWritable, pinCid, pinPath, planPin } from '../pins/pin.ts'
import { replacePin } from '../pins/replacement.ts'
import { unpinCid, unpinPath } from '../pins/unpin.ts'
import { assertMember, drainPeer } from '../placement/drain.ts'
import { checkPeer } from '../placement/peer-check.ts'
import { rebalance } from '../placement/rebalance.ts'
import { evictLostPeers } from '../placement/recover.ts'
import { leaveOrStay, removalOf, removePeer } from '../placement/removal.ts'
import type { LiveSettings } from '../settings/cluster.ts'
import { explainPin } from '../status/explain.ts'
import { Overview } from '../status/overview.ts'
import { withReplicas, withReplicasIfUnder } from '../status/pin-count.ts'
import { type LocalOption, recoverAll, recoverCid, statusAll, statusOfCid } from '../status/status.ts'
import { Tasks } from './tasks.ts'

type Api = Required<ClusterApi>

/** The API of a cluster peer. Each use case is implemented in its own file. */
export class Cluster implements ClusterApi, Startable {
  readonly #deps: ClusterDeps
  readonly #alerts = new AlertLog()
  readonly #metricHistories = new MetricHistories()
  readonly #overview: Overview
  readonly #tasks: Tasks

  constructor(deps: ClusterDeps) {
    this.#deps = deps
    this.#tasks = new Tasks(deps)
    this.#overview = new Overview(deps)
    deps.monitor.onAlert((alert) => this.#alerts.add(alert))
    deps.monitor.onMetric((metric) => this.#metricHistories.take(metric))
  }

  /** Starts the background tasks. A failing task does not make this reject. */
  start(): Promise<void> {
    return this.#tasks.start()
  }

  stop(): Promise<void> {
    return this.#tasks.stop()
  }

  /** Applies new settings at runtime. */
  configure(next: LiveSettings): void {
    this.#tasks.configure(next)
  }

  /** Publishes this peer's metrics immediately. Called when another peer has no current metrics from this peer. */
  publishMetrics(): void {
    this.#tasks.push.now()
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return ownInfo(this.#deps, options)
  }

  version(): string {
    return this.#deps.version
  }

  peerStatus(): PeerStatus {
    const replicas = this.#tasks.health.counts
    const deprecated = replicas?.underReplicated ? { scarcePins: replicas.underReplicated } : {}
    return { ...this.#deps.peerStatus(), ...(replicas && { replicas }), ...deprecated }
  }

  replicaHealth(options?: AbortOptions): Promise<ReplicaHealth> {
    return this.#tasks.health.refresh(options)
  }

  peerCheck(peer: PeerId, options?: AbortOptions): Promise<PeerCheck> {
    return checkPeer(this.#deps, peer, options)
  }

  stateAge(): StateAge {
    return this.#deps.stateAge()
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return this.#deps.consensus.readBarrier(options)
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return allPeers(this.#deps, options)
  }

  async peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo> {
    assertWritable(this.#deps)
    logPeerRequest(this.#deps, 'add', peer, options ?? {})
    return addPeer(this.#deps, peer, options)
  }

  async peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void> {
    assertWritable(this.#deps)
    return this.removeFor(peer, options ?? {})
  }

  /** Removes a peer on behalf of another member. Unlike `peerRemove`, this is allowed in follower mode. */
  removeFor(peer: PeerId, options: ChangeOptions): Promise<void> {
    logPeerRequest(this.#deps, 'remove', peer, options)
    return removePeer(this.#deps, this.#tasks.reconciler, peer, options)
  }

  /** Leaves the cluster once other peers hold this peer's pins. If the signal aborts first, the peer stays a member. */
  leave(options: AbortOptions): Promise<void> {
    return leaveOrStay(this.#deps, this.#tasks.reconciler, options)
  }

  async *peerRemoval(
    peer: PeerId,
    options?: { isForced?: boolean } & ChangeOptions,
  ): AsyncIterable<readonly PeerRemoval[]> {
    assertWritable(this.#deps)
    logPeerRequest(this.#deps, 'remove', peer, options ?? {})
    yield* removalOf(this.#deps, this.#tasks.reconciler, peer, options)
  }

  async *peerDrain(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]> {
    assertWritable(this.#deps)
    if (!options?.isDryRun) logPeerRequest(this.#deps, 'drain', peer, options ?? {})
    yield* drainPeer(this.#deps, peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#set('drain', peer, 0, options)
  }

  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#set('maintenance', peer, forMs > 0 ? this.#deps.clock.now() + forMs : 0, options)
  }

  async #set(what: 'drain' | 'maintenance', peer: PeerId, until: number, options: ChangeOptions = {}): Promise<void> {
    assertWritable(this.#deps)
    assertMember(this.#deps, peer)
    logAdminState(this.#deps, what, { peer, until }, options)
    // A graceful removal needs the peer to be drained, so ending the drain also cancels a pending removal.
    if (what === 'drain' && this.#deps.adminStates.has('leave', peer))
      await this.#deps.adminStates.set('leave', peer, 0)
    await this.#deps.adminStates.set(what, peer, until)
  }

  adminStates(): readonly PeerAdminState[] {
    return this.#deps.adminStates.list()
  }

  /** @deprecated Use `adminStates`. */
  upkeep(): readonly PeerAdminState[] {
    return this.adminStates()
  }

  async *rebalance(
    options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions,
  ): AsyncIterable<readonly Rebalance[]> {
    assertWritable(this.#deps)
    yield* rebalance(this.#deps, options)
  }

  async rebalanceStop(): Promise<void> {
    assertWritable(this.#deps)
    await this.#deps.adminStates.set('rebalance', WHOLE_CLUSTER, 0, { isCancelled: true })
  }

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return pinCid(this.#deps, pin, options)
  }

  async pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return (await planPin(this.#deps, pin, options)).pin
  }

  async pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.pinDryRun(pinOf(await this.#deps.ipfs.resolve(path, options), pinOptions), options)
  }

  pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return pinPath(this.#deps, path, pinOptions, options)
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return replacePin(this.#deps, from, pin, options)
  }

  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    return unpinCid(this.#deps, cid, options)
  }

  unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return unpinPath(this.#deps, path, options)
  }

  async *pins(filter: number, options: PinListOptions = {}): AsyncIterable<readonly SizedPin[]> {
    const isUnhealthyOnly = options.isUnderReplicated || options.isUnavailable || options.isScarce
    for await (const chunk of isUnhealthyOnly ? this.#tasks.health.list(options) : this.#deps.state.list(options)) {
      const matching = chunk.filter(({ type }) => filter === 0 || (type & filter) !== 0)
      if (matching.length > 0) yield await this.#deps.capacity.sizes.ofPins(matching)
    }
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    assertNotDiverged(this.#deps.peerStatus().diverged)
    return this.#deps.changes.read(options)
  }

  async pinGet(cid: CidText, _options?: AbortOptions): Promise<SizedPin> {
    const pin = await this.#deps.state.get(cid)
    if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
    return this.#deps.capacity.sizes.ofPin(pin)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return backupOf(this.#deps, options)
  }

  restore(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]> {
    return restorePins(this.#deps, backup, options)
  }

  readonly bulk: Api['bulk'] = (changes, options) => applyChanges(this.#deps, changes, options)
  readonly history: Api['history'] = (options) => listHistory(this.#deps, options)
  readonly operations: Api['operations'] = (options) => listOperations(this.#deps, options)
  readonly undo: Api['undo'] = (operation, options) => undoOperation(this.#deps, operation, options)
  readonly purge: Api['purge'] = (options) => purgeAll(this.#deps, options)

  async status(cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
    const info = await this.#deps.capacity.sizes.ofStatus(await statusOfCid(this.#deps, cid, options))
    return options.local ? info : withReplicas(this.#deps, this.#tasks.health, info, options)
  }

  statusAll(filter: StatusFilter, options: LocalOption = {}): AsyncIterable<readonly GlobalPinInfo[]> {
    const lists = this.#deps.capacity.sizes.ofStatuses(statusAll(this.#deps, filter, options))
    return options.local ? lists : withReplicasIfUnder(this.#deps, this.#tasks.health, lists)
  }

  async recover(cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
    if (!options.local && !this.#deps.settings.followerMode) await this.#tasks.reconciler.repair(cid, options)
    return recoverCid(this.#deps, cid, options)
  }

  async *recoverAll(options: LocalOption = {}): AsyncIterable<readonly GlobalPinInfo[]> {
    if (!options.local && !this.#deps.settings.followerMode) await evictLostPeers(this.#deps, options)
    yield* recoverAll(this.#deps, options)
  }

  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    return explainPin(this.#deps, cid, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return verifyAll(this.#deps, options)
  }

  add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return add(this.#deps, sources, addOptions, options)
  }

  addCar(car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return addCar(this.#deps, car, addOptions, options)
  }

  async repoGc(options?: LocalOption): Promise<readonly RepoGc[]> {
    if (!options?.local) assertWritable(this.#deps)
    return collectGarbage(this.#deps, options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#deps, options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#deps.ipfs.resolve(path, options)
  }

  async fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    // Imported lazily, so that only peers that serve content load the UnixFS library.
    return (await import('../content/files.ts')).fileAt(this.#deps, path, options)
  }

  async *entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    yield* (await import('../content/files.ts')).entriesAt(this.#deps, path, options)
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return connectGraph(this.#deps, options)
  }

  overview(options?: AbortOptions): Promise<ClusterOverview> {
    return this.#overview.all(this.peerStatus(), options)
  }

  /** This peer's reply to another peer's overview request. */
  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#overview.here(this.peerStatus(), options)
  }

  async peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    const { self, host, remote } = this.#deps
    return peer === self ? (host.log?.() ?? []) : remote.log(peer, options)
  }

  async peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    const { self, host, remote } = this.#deps
    return peer === self ? (host.config?.() ?? []) : remote.config(peer, options)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#metricHistories.of(name, this.#deps.consensus.peers())
  }

  alerts(): readonly Alert[] {
    const alerts = [...this.#deps.session.alerts(), ...this.#tasks.health.alerts, ...this.#deps.capacity.members.alerts]
    return alerts.length === 0 ? this.#alerts.latest : newestFirst([...alerts, ...this.#alerts.latest])
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#deps.host.bandwidth()
  }

  metrics(name: string): readonly Metric[] {
    return this.#deps.monitor.latest(name)
  }

  metricNames(): readonly string[] {
    return this.#deps.monitor.names()
  }
}

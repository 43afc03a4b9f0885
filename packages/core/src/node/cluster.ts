import type {
  AbortOptions,
  AccessToken,
  AccountsApi,
  AccountView,
  AddedOutput,
  AddInput,
  AddOptions,
  Alert,
  Bandwidth,
  BlockRef,
  ChangeOptions,
  CidText,
  ClusterApi,
  ClusterOverview,
  ConfigValue,
  ConnectGraph,
  ContentDag,
  ContentEntry,
  ContentFile,
  DrainOptions,
  GatewayInfo,
  GatewaySource,
  GcProgress,
  GlobalPinInfo,
  Invitation,
  InvitationList,
  InviteOptions,
  Metric,
  MetricHistory,
  Moves,
  NamedPeer,
  NewInvitation,
  PartialAddOptions,
  PeerAdminState,
  PeerCheck,
  PeerDrain,
  PeerId,
  PeerInfo,
  PeerOverview,
  PeerRemoval,
  PeerStatus,
  PeerWork,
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
  Scope,
  SiteApi,
  SizedPin,
  Startable,
  StateAge,
  StateChange,
  StatusFilter,
  TakedownApi,
  UploadPart,
  VerifyOptions,
} from '@cluster/interface'
import { pinOf } from '@cluster/interface'
import type { Evaluation } from '@cluster/interface/health'
import type { LocalOption } from '../common/rpc/remote-peers.ts'
import type { LiveSettings } from '../common/settings/cluster.ts'
import { allPeers, connectGraph, ownInfo } from '../membership/peers/index.ts'
import {
  addBlocks,
  addInput,
  collectGarbage,
  collectWithProgress,
  dagAt,
  entriesAt,
  fileAt,
  totalRepoStat,
  verifyAll,
} from '../services/content/index.ts'
import { applyChanges, backupOf, editPins, restorePins, undoOperation } from '../services/pins/index.ts'
import { purgeAll } from '../storage/history/purge.ts'
import type { Tasks } from './tasks.ts'
import type { Parts } from './wiring/services.ts'

type Api = Required<ClusterApi>

/** The API of a cluster peer: a facade, which passes each call to the function or service that implements it. */
export class Cluster implements ClusterApi, Startable {
  readonly accounts: Required<AccountsApi>
  readonly gatewaySource: GatewaySource
  readonly sites: SiteApi
  readonly takedowns: TakedownApi
  readonly #parts: Parts
  readonly #tasks: Tasks
  #hasStarted = false

  constructor(parts: Parts, tasks: Tasks) {
    this.accounts = parts.accounts.api
    this.gatewaySource = {
      // The options are copied, so that no caller can open the records.
      open: (root, { isLocal = false, budgetBytes, signal } = {}) =>
        parts.blocks.open(root, { isLocal, budgetBytes, ...(signal && { signal }) }),
      openPublished: (root, options) => parts.blocks.openPublished(root, options),
      resolveSite: (address, options) => parts.sites.resolve(address, options),
      denylist: (options) => parts.takedowns.denylist(options),
    }
    this.sites = parts.sites.api
    this.takedowns = parts.takedowns
    this.#parts = parts
    this.#tasks = tasks
  }

  /** Starts the background tasks. A failing task does not make this reject. */
  start(): Promise<void> {
    this.#hasStarted = true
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
    this.#parts.monitoring.push.now()
  }

  viewOf(account: string, scopes: readonly Scope[]): AccountView {
    return this.#parts.accounts.viewOf(account, scopes)
  }

  uploadViewOf(token: AccessToken): AccountView {
    return this.#parts.accounts.uploadViewOf(token)
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return ownInfo(this.#parts, options)
  }

  version(): string {
    return this.#parts.version
  }

  peerStatus(): PeerStatus {
    const status = this.#parts.status.ofPeer()
    // The tracker starts first. An unpin that precedes its claim of Go's pins would leave the content in IPFS.
    return this.#hasStarted ? status : { ...status, ready: false }
  }

  get isDistrusted(): boolean {
    return this.#parts.status.isDistrusted
  }

  replicaHealth(options?: AbortOptions): Promise<ReplicaHealth> {
    return this.#parts.status.health.refresh(options)
  }

  peerCheck(peer: PeerId, options?: AbortOptions): Promise<PeerCheck> {
    return this.#parts.placement.check(peer, options)
  }

  stateAge(): StateAge {
    return this.#parts.status.stateAge()
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return this.#parts.pins.readBarrier(options)
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return allPeers(this.#parts, options)
  }

  peerNames(): readonly NamedPeer[] {
    return this.#parts.peerNames.list()
  }

  peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo> {
    return this.#parts.peers.add(peer, options)
  }

  invite(options?: InviteOptions & ChangeOptions): Promise<NewInvitation> {
    return this.#parts.invitations.create(options)
  }

  invitations(options?: AbortOptions): Promise<InvitationList> {
    return this.#parts.invitations.list(options)
  }

  revokeInvitation(id: string, options?: ChangeOptions): Promise<Invitation> {
    return this.#parts.invitations.revoke(id, options)
  }

  peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#parts.placement.remove(peer, options)
  }

  /** Removes a peer on behalf of another member. Unlike `peerRemove`, this is allowed in follower mode. */
  removeFor(peer: PeerId, options: ChangeOptions): Promise<void> {
    return this.#parts.placement.removeFor(peer, options)
  }

  /** Leaves the cluster once other peers hold this peer's pins. If the signal aborts first, the peer stays a member. */
  leave(options: AbortOptions): Promise<void> {
    return this.#parts.placement.leave(options)
  }

  peerRemoval(peer: PeerId, options?: { isForced?: boolean } & ChangeOptions): AsyncIterable<readonly PeerRemoval[]> {
    return this.#parts.placement.removal(peer, options)
  }

  peerDrain(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]> {
    return this.#parts.placement.drain(peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#parts.peers.undrain(peer, options)
  }

  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#parts.peers.setMaintenance(peer, forMs, options)
  }

  adminStates(): readonly PeerAdminState[] {
    return this.#parts.adminStates.list()
  }

  /** @deprecated Use `adminStates`. */
  upkeep(): readonly PeerAdminState[] {
    return this.adminStates()
  }

  rebalance(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]> {
    return this.#parts.placement.rebalance(options)
  }

  rebalanceStop(): Promise<void> {
    return this.#parts.placement.stopRebalance()
  }

  moves(options?: AbortOptions): Promise<Moves> {
    return this.#parts.placement.moves.status(options)
  }

  movesPause(options?: ChangeOptions): Promise<void> {
    return this.#parts.placement.moves.pause(options)
  }

  movesResume(): Promise<void> {
    return this.#parts.placement.moves.resume()
  }

  movesLimit(bytesPerSecond: number | undefined, options?: ChangeOptions): Promise<void> {
    return this.#parts.placement.moves.limit(bytesPerSecond, options)
  }

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#parts.pins.pin(pin, options)
  }

  pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return this.#parts.pins.plan(pin, options)
  }

  async pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.#parts.pins.plan(pinOf(await this.resolve(path, options), pinOptions), { ...options, path })
  }

  async pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return this.#parts.pins.pin(pinOf(await this.resolve(path, options), pinOptions), { ...options, path })
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#parts.pins.replace(from, pin, options)
  }

  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    return this.#parts.pins.unpin(cid, options)
  }

  async unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return this.unpin(await this.resolve(path, options), options)
  }

  pins(filter: number, options?: PinListOptions): AsyncIterable<readonly SizedPin[]> {
    return this.#parts.pins.list(filter, options)
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    return this.#parts.pins.changes(options)
  }

  pinGet(cid: CidText, _options?: AbortOptions): Promise<SizedPin> {
    return this.#parts.pins.get(cid)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return backupOf(this.#parts, options)
  }

  restore(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]> {
    return restorePins(this.#parts, backup, options, this.#parts.accounts.restore)
  }

  readonly bulk: Api['bulk'] = (changes, options) =>
    applyChanges(this.#parts, changes, options, this.#parts.accounts.restore.steps)
  readonly history: Api['history'] = (options) => this.#parts.accounts.history.entries(options)
  readonly operations: Api['operations'] = (options) => this.#parts.accounts.history.operations(options)
  readonly undo: Api['undo'] = (operation, options) =>
    undoOperation(this.#parts, operation, options, this.#parts.accounts.undo)
  readonly editPins: Api['editPins'] = (selection, edit, options) =>
    editPins(this.#parts, { selection, edit }, options, this.#parts.accounts.edit(edit))
  readonly purge: Api['purge'] = (options) => purgeAll(this.#parts, options)

  status(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#parts.status.ofPin(cid, options)
  }

  statusAll(
    filter: StatusFilter,
    options?: LocalOption & { withReplication?: boolean },
  ): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#parts.status.ofAllPins(filter, options)
  }

  recover(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#parts.status.recover(cid, options)
  }

  recoverAll(options?: LocalOption): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#parts.status.recoverAll(options)
  }

  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    return this.#parts.status.explain(cid, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return verifyAll(this.#parts, options)
  }

  /** Takes the input and options of the REST client's `add`. Nothing happens until the result is iterated. */
  add(input: AddInput, addOptions?: PartialAddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return addInput(this.#parts, input, addOptions, options)
  }

  addCar(
    car: AsyncIterable<Uint8Array>,
    addOptions?: PartialAddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    return addInput(this.#parts, { content: car }, { ...addOptions, format: 'car' }, options)
  }

  missingBlocks(blocks: readonly BlockRef[], options?: AbortOptions): Promise<readonly CidText[]> {
    return this.#parts.sender.missingBlocks(blocks, options)
  }

  addBlocks(
    parts: AsyncIterable<UploadPart>,
    addOptions: AddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    return addBlocks(this.#parts, parts, addOptions, options)
  }

  repoGc(options?: { isForced?: boolean } & LocalOption): Promise<readonly RepoGc[]> {
    return collectGarbage(this.#parts, options)
  }

  repoGcWithProgress(options?: AbortOptions): AsyncIterable<readonly GcProgress[]> {
    return collectWithProgress(this.#parts, options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#parts, options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#parts.ipfs.resolve(path, options)
  }

  fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    return fileAt(this.#parts, path, options)
  }

  dagAt(path: string, options?: AbortOptions): Promise<ContentDag> {
    return dagAt(this.#parts, path, options)
  }

  entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    return entriesAt(this.#parts, path, options)
  }

  gateway(): GatewayInfo {
    return this.#parts.peers.gateway()
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return connectGraph(this.#parts, options)
  }

  overview(options?: AbortOptions): Promise<ClusterOverview> {
    return this.#parts.status.overview(options)
  }

  /** The health conditions of the cluster and of this peer. Unlike `overview`, it is cheap enough for every peer to poll. */
  conditions(options?: AbortOptions): Promise<Evaluation> {
    return this.#parts.status.conditions(options)
  }

  /** The peers whose ping has expired. Unlike `overview`, this calls none of them. */
  unreachablePeers(): readonly PeerId[] {
    return this.#parts.status.unreachablePeers()
  }

  /** Counts this peer's pending IPFS operations. */
  work(): Promise<PeerWork> {
    return this.#parts.status.work()
  }

  /** This peer's reply to another peer's overview request. */
  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#parts.status.overviewHere(options)
  }

  peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    return this.#parts.peers.log(peer, options)
  }

  peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    return this.#parts.peers.config(peer, options)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#parts.monitoring.history(name)
  }

  alerts(): readonly Alert[] {
    return this.#parts.status.alerts()
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#parts.host.bandwidth()
  }

  metrics(name: string): readonly Metric[] {
    return this.#parts.monitoring.latest(name)
  }

  metricNames(): readonly string[] {
    return this.#parts.monitoring.names()
  }
}

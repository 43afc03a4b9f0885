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
  FolderOptions,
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
  NameTarget,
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
  ResolveOptions,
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
import { ADMIN_ACCOUNT, pinOf } from '@cluster/interface'
import type { Evaluation } from '@cluster/interface/health'
import type { LocalOption } from '../common/rpc/remote-peers.ts'
import type { LiveSettings } from '../common/settings/cluster.ts'
import type { MonitorService } from '../membership/monitor/index.ts'
import type { PeersDeps } from '../membership/peers/deps.ts'
import {
  type AdminStates,
  allPeers,
  connectGraph,
  type HostInfo,
  type InvitationService,
  ownInfo,
  type PeerNames,
  type PeerService,
} from '../membership/peers/index.ts'
import type { Placement } from '../replication/placement/index.ts'
import type { AccountService } from '../services/accounts/index.ts'
import type { GcDeps } from '../services/content/gc.ts'
import {
  type AddDeps,
  addBlocks,
  addInput,
  collectGarbage,
  collectWithProgress,
  dagAt,
  entriesAt,
  type FilesDeps,
  fileAt,
  totalRepoStat,
  verifyAll,
} from '../services/content/index.ts'
import type { RepoStatDeps } from '../services/content/repo-stat.ts'
import type { VerifyDeps } from '../services/content/verify.ts'
import type { SiteService } from '../services/gateway/sites/service.ts'
import type { BlockSource } from '../services/gateway/source.ts'
import type { TakedownService } from '../services/gateway/takedowns/service.ts'
import type { BulkDeps } from '../services/pins/deps.ts'
import {
  applyChanges,
  backupOf,
  editPins,
  ipfsPathOf,
  type PinService,
  resolveName,
  restorePins,
  undoOperation,
} from '../services/pins/index.ts'
import type { StatusService } from '../services/status/index.ts'
import type { BlockSender } from '../storage/blocks/index.ts'
import type { UndoDeps } from '../storage/history/deps.ts'
import { purgeAll } from '../storage/history/purge.ts'
import type { Tasks } from './tasks.ts'

type Api = Required<ClusterApi>

export interface ClusterDeps {
  readonly version: string
  readonly host: Pick<HostInfo, 'bandwidth'>
  readonly adminStates: AdminStates
  readonly peerNames: PeerNames
  readonly invitations: InvitationService
  readonly sender: BlockSender
  readonly peers: PeerService
  readonly monitoring: MonitorService
  readonly placement: Placement
  readonly status: StatusService
  readonly pins: PinService
  readonly blocks: BlockSource
  readonly sites: SiteService
  readonly takedowns: TakedownService
  readonly accounts: AccountService
  readonly peersDeps: PeersDeps
  readonly undoDeps: UndoDeps
  readonly bulkDeps: BulkDeps
  readonly addDeps: AddDeps
  readonly filesDeps: FilesDeps
  readonly gcDeps: GcDeps
  readonly verifyDeps: VerifyDeps
  readonly repoStatDeps: RepoStatDeps
}

/** The API of a cluster peer: a facade, which passes each call to the function or service that implements it. */
export class Cluster implements ClusterApi, Startable {
  readonly accounts: Required<AccountsApi>
  readonly gatewaySource: GatewaySource
  readonly sites: SiteApi
  readonly takedowns: TakedownApi
  readonly #deps: ClusterDeps
  readonly #tasks: Tasks
  #hasStarted = false

  constructor(deps: ClusterDeps, tasks: Tasks) {
    this.accounts = deps.accounts.api
    this.gatewaySource = {
      // The options are copied, so that no caller can open the records.
      open: (root, { isLocal = false, budgetBytes, signal } = {}) =>
        deps.blocks.open(root, { isLocal, budgetBytes, ...(signal && { signal }) }),
      openPublished: (root, options) => deps.blocks.openPublished(root, options),
      resolveSite: (address, options) => deps.sites.resolve(address, options),
      denylist: (options) => deps.takedowns.denylist(options),
    }
    this.sites = deps.sites.api
    this.takedowns = deps.takedowns
    this.#deps = deps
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
    this.#deps.monitoring.push.now()
  }

  viewOf(account: string, scopes: readonly Scope[]): AccountView {
    return this.#deps.accounts.viewOf(account, scopes)
  }

  uploadViewOf(token: AccessToken): AccountView {
    return this.#deps.accounts.uploadViewOf(token)
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return ownInfo(this.#deps.peersDeps, options)
  }

  version(): string {
    return this.#deps.version
  }

  peerStatus(): PeerStatus {
    const status = this.#deps.status.ofPeer()
    // The tracker starts first. An unpin that precedes its claim of Go's pins would leave the content in IPFS.
    return this.#hasStarted ? status : { ...status, ready: false }
  }

  get isDistrusted(): boolean {
    return this.#deps.status.isDistrusted
  }

  replicaHealth(options?: AbortOptions): Promise<ReplicaHealth> {
    return this.#deps.status.health.refresh(options)
  }

  peerCheck(peer: PeerId, options?: AbortOptions): Promise<PeerCheck> {
    return this.#deps.placement.check(peer, options)
  }

  stateAge(): StateAge {
    return this.#deps.status.stateAge()
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return this.#deps.pins.readBarrier(options)
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return allPeers(this.#deps.peersDeps, options)
  }

  peerNames(): readonly NamedPeer[] {
    return this.#deps.peerNames.list()
  }

  peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo> {
    return this.#deps.peers.add(peer, options)
  }

  invite(options?: InviteOptions & ChangeOptions): Promise<NewInvitation> {
    return this.#deps.invitations.create(options)
  }

  invitations(options?: AbortOptions): Promise<InvitationList> {
    return this.#deps.invitations.list(options)
  }

  revokeInvitation(id: string, options?: ChangeOptions): Promise<Invitation> {
    return this.#deps.invitations.revoke(id, options)
  }

  peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#deps.placement.remove(peer, options)
  }

  /** Removes a peer on behalf of another member. Unlike `peerRemove`, this is allowed in follower mode. */
  removeFor(peer: PeerId, options: ChangeOptions): Promise<void> {
    return this.#deps.placement.removeFor(peer, options)
  }

  /** Leaves the cluster once other peers hold this peer's pins. If the signal aborts first, the peer stays a member. */
  leave(options: AbortOptions): Promise<void> {
    return this.#deps.placement.leave(options)
  }

  peerRemoval(peer: PeerId, options?: { isForced?: boolean } & ChangeOptions): AsyncIterable<readonly PeerRemoval[]> {
    return this.#deps.placement.removal(peer, options)
  }

  peerDrain(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]> {
    return this.#deps.placement.drain(peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#deps.peers.undrain(peer, options)
  }

  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#deps.peers.setMaintenance(peer, forMs, options)
  }

  adminStates(): readonly PeerAdminState[] {
    return this.#deps.adminStates.list()
  }

  rebalance(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]> {
    return this.#deps.placement.rebalance(options)
  }

  rebalanceStop(): Promise<void> {
    return this.#deps.placement.stopRebalance()
  }

  moves(options?: AbortOptions): Promise<Moves> {
    return this.#deps.placement.moves.status(options)
  }

  movesPause(): Promise<void> {
    return this.#deps.placement.moves.pause()
  }

  movesResume(): Promise<void> {
    return this.#deps.placement.moves.resume()
  }

  movesLimit(bytesPerSecond: number | undefined): Promise<void> {
    return this.#deps.placement.moves.limit(bytesPerSecond)
  }

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#deps.pins.pin(pin, options)
  }

  pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return this.#deps.pins.plan(pin, options)
  }

  async pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.#deps.pins.plan(pinOf(await this.resolve(path, { ...options, searches: true }), pinOptions), options)
  }

  async pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return this.#deps.pins.pin(pinOf(await this.resolve(path, { ...options, searches: true }), pinOptions), options)
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#deps.pins.replace(from, pin, options)
  }

  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    return this.#deps.pins.unpin(cid, options)
  }

  async unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return this.unpin(await this.resolve(path, { ...options, searches: true }), options)
  }

  pins(filter: number, options?: PinListOptions): AsyncIterable<readonly SizedPin[]> {
    return this.#deps.pins.list(filter, options)
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    return this.#deps.pins.changes(options)
  }

  pinGet(cid: CidText, _options?: AbortOptions): Promise<SizedPin> {
    return this.#deps.pins.get(cid)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return backupOf(this.#deps.bulkDeps, options)
  }

  restore(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]> {
    return restorePins(this.#deps.bulkDeps, backup, options, this.#deps.accounts.restore)
  }

  readonly bulk: Api['bulk'] = (changes, options) =>
    applyChanges(this.#deps.bulkDeps, changes, options, this.#deps.accounts.restore.steps)
  readonly history: Api['history'] = (options) => this.#deps.accounts.history.entries(options)
  readonly operations: Api['operations'] = (options) => this.#deps.accounts.history.operations(options)
  readonly undo: Api['undo'] = (operation, options) =>
    undoOperation(this.#deps.bulkDeps, operation, options, this.#deps.accounts.undo)
  readonly editPins: Api['editPins'] = (selection, edit, options) =>
    editPins(this.#deps.bulkDeps, { selection, edit }, options, this.#deps.accounts.edit(edit))
  readonly purge: Api['purge'] = (options) => purgeAll(this.#deps.undoDeps, options)

  status(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#deps.status.ofPin(cid, options)
  }

  statusAll(
    filter: StatusFilter,
    options?: LocalOption & { withReplication?: boolean },
  ): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#deps.status.ofAllPins(filter, options)
  }

  recover(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#deps.status.recover(cid, options)
  }

  recoverAll(options?: LocalOption): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#deps.status.recoverAll(options)
  }

  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    return this.#deps.status.explain(cid, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return verifyAll(this.#deps.verifyDeps, options)
  }

  /** Takes the input and options of the REST client's `add`. Nothing happens until the result is iterated. */
  add(input: AddInput, addOptions?: PartialAddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return addInput(this.#deps.addDeps, this.#deps.accounts.upload, input, addOptions, options)
  }

  addCar(
    car: AsyncIterable<Uint8Array>,
    addOptions?: PartialAddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    return this.add({ content: car }, { ...addOptions, format: 'car' }, options)
  }

  missingBlocks(blocks: readonly BlockRef[], options?: AbortOptions): Promise<readonly CidText[]> {
    return this.#deps.sender.missingBlocks(blocks, options)
  }

  addBlocks(
    parts: AsyncIterable<UploadPart>,
    addOptions: AddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    const { accounts, addDeps } = this.#deps
    return accounts.upload(addOptions, options ?? {}, (...planned) => addBlocks(addDeps, parts, ...planned))
  }

  repoGc(options?: { isForced?: boolean } & LocalOption): Promise<readonly RepoGc[]> {
    return collectGarbage(this.#deps.gcDeps, options)
  }

  repoGcWithProgress(options?: AbortOptions): AsyncIterable<readonly GcProgress[]> {
    return collectWithProgress(this.#deps.gcDeps, options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return totalRepoStat(this.#deps.repoStatDeps, options)
  }

  resolve(path: string, options?: ResolveOptions): Promise<CidText> {
    return this.#deps.pins.resolve(path, options)
  }

  resolveName(name: string, options?: AbortOptions): Promise<NameTarget> {
    return resolveName(this.#deps.bulkDeps, ADMIN_ACCOUNT, [name], options)
  }

  async fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    return fileAt(this.#deps.filesDeps, await this.#ipfsPathOf(path, options), options)
  }

  async dagAt(path: string, options?: AbortOptions): Promise<ContentDag> {
    return dagAt(this.#deps.filesDeps, await this.#ipfsPathOf(path, options), options)
  }

  async *entriesAt(path: string, options?: FolderOptions & AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    yield* entriesAt(this.#deps.filesDeps, await this.#ipfsPathOf(path, options), options)
  }

  #ipfsPathOf(path: string, options?: AbortOptions): Promise<string> {
    return ipfsPathOf(this.#deps.bulkDeps, ADMIN_ACCOUNT, path, options)
  }

  gateway(): GatewayInfo {
    return this.#deps.peers.gateway()
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return connectGraph(this.#deps.peersDeps, options)
  }

  overview(options?: AbortOptions): Promise<ClusterOverview> {
    return this.#deps.status.overview(options)
  }

  /** The health conditions of the cluster and of this peer. Unlike `overview`, it is cheap enough for every peer to poll. */
  conditions(options?: AbortOptions): Promise<Evaluation> {
    return this.#deps.status.conditions(options)
  }

  /** The peers whose ping has expired. Unlike `overview`, this calls none of them. */
  unreachablePeers(): readonly PeerId[] {
    return this.#deps.status.unreachablePeers()
  }

  /** Counts this peer's pending IPFS operations. */
  work(): Promise<PeerWork> {
    return this.#deps.status.work()
  }

  /** This peer's reply to another peer's overview request. */
  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#deps.status.overviewHere(options)
  }

  peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    return this.#deps.peers.log(peer, options)
  }

  peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    return this.#deps.peers.config(peer, options)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#deps.monitoring.history(name)
  }

  alerts(): readonly Alert[] {
    return this.#deps.status.alerts()
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#deps.host.bandwidth()
  }

  metrics(name: string): readonly Metric[] {
    return this.#deps.monitoring.latest(name)
  }

  metricNames(): readonly string[] {
    return this.#deps.monitoring.names()
  }
}

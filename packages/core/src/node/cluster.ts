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
import type { LocalOption } from '../rpc/remote-peers.ts'
import type { LiveSettings } from '../settings/cluster.ts'
import type { Services } from './services.ts'
import type { Tasks } from './tasks.ts'

type Api = Required<ClusterApi>

/** The API of a cluster peer: a facade, which passes each call to the service of its capability. */
export class Cluster implements ClusterApi, Startable {
  readonly accounts: Required<AccountsApi>
  readonly gatewaySource: GatewaySource
  readonly sites: SiteApi
  readonly takedowns: TakedownApi
  readonly #services: Services
  readonly #tasks: Tasks
  #hasStarted = false

  constructor(services: Services, tasks: Tasks) {
    this.accounts = services.accounts.api
    this.gatewaySource = {
      // The options are copied, so that no caller can open the records.
      open: (root, { isLocal = false, budgetBytes, signal } = {}) =>
        services.blocks.open(root, { isLocal, budgetBytes, ...(signal && { signal }) }),
      openPublished: (root, options) => services.blocks.openPublished(root, options),
      resolveSite: (address, options) => services.sites.resolve(address, options),
      denylist: (options) => services.takedowns.denylist(options),
    }
    this.sites = services.sites.api
    this.takedowns = services.takedowns
    this.#services = services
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
    this.#services.monitoring.push.now()
  }

  viewOf(account: string, scopes: readonly Scope[]): AccountView {
    return this.#services.accounts.viewOf(account, scopes)
  }

  uploadViewOf(token: AccessToken): AccountView {
    return this.#services.accounts.uploadViewOf(token)
  }

  id(options?: AbortOptions): Promise<PeerInfo> {
    return this.#services.peers.self(options)
  }

  version(): string {
    return this.#services.peers.version
  }

  peerStatus(): PeerStatus {
    const status = this.#services.status.ofPeer()
    // The tracker starts first. An unpin that precedes its claim of Go's pins would leave the content in IPFS.
    return this.#hasStarted ? status : { ...status, ready: false }
  }

  get isDistrusted(): boolean {
    return this.#services.status.isDistrusted
  }

  replicaHealth(options?: AbortOptions): Promise<ReplicaHealth> {
    return this.#services.status.health.refresh(options)
  }

  peerCheck(peer: PeerId, options?: AbortOptions): Promise<PeerCheck> {
    return this.#services.placement.check(peer, options)
  }

  stateAge(): StateAge {
    return this.#services.status.stateAge()
  }

  readBarrier(options?: AbortOptions): Promise<void> {
    return this.#services.pins.readBarrier(options)
  }

  peers(options?: AbortOptions): AsyncIterable<PeerInfo> {
    return this.#services.peers.list(options)
  }

  peerNames(): readonly NamedPeer[] {
    return this.#services.peers.names()
  }

  peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo> {
    return this.#services.peers.add(peer, options)
  }

  invite(options?: InviteOptions & ChangeOptions): Promise<NewInvitation> {
    return this.#services.invitations.create(options)
  }

  invitations(options?: AbortOptions): Promise<InvitationList> {
    return this.#services.invitations.list(options)
  }

  revokeInvitation(id: string, options?: ChangeOptions): Promise<Invitation> {
    return this.#services.invitations.revoke(id, options)
  }

  peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#services.placement.remove(peer, options)
  }

  /** Removes a peer on behalf of another member. Unlike `peerRemove`, this is allowed in follower mode. */
  removeFor(peer: PeerId, options: ChangeOptions): Promise<void> {
    return this.#services.placement.removeFor(peer, options)
  }

  /** Leaves the cluster once other peers hold this peer's pins. If the signal aborts first, the peer stays a member. */
  leave(options: AbortOptions): Promise<void> {
    return this.#services.placement.leave(options)
  }

  peerRemoval(peer: PeerId, options?: { isForced?: boolean } & ChangeOptions): AsyncIterable<readonly PeerRemoval[]> {
    return this.#services.placement.removal(peer, options)
  }

  peerDrain(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]> {
    return this.#services.placement.drain(peer, options)
  }

  peerUndrain(peer: PeerId, options?: ChangeOptions): Promise<void> {
    return this.#services.peers.undrain(peer, options)
  }

  peerMaintenance(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void> {
    return this.#services.peers.setMaintenance(peer, forMs, options)
  }

  adminStates(): readonly PeerAdminState[] {
    return this.#services.peers.adminStates()
  }

  /** @deprecated Use `adminStates`. */
  upkeep(): readonly PeerAdminState[] {
    return this.adminStates()
  }

  rebalance(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]> {
    return this.#services.placement.rebalance(options)
  }

  rebalanceStop(): Promise<void> {
    return this.#services.placement.stopRebalance()
  }

  moves(options?: AbortOptions): Promise<Moves> {
    return this.#services.placement.moves.status(options)
  }

  movesPause(options?: ChangeOptions): Promise<void> {
    return this.#services.placement.moves.pause(options)
  }

  movesResume(): Promise<void> {
    return this.#services.placement.moves.resume()
  }

  movesLimit(bytesPerSecond: number | undefined, options?: ChangeOptions): Promise<void> {
    return this.#services.placement.moves.limit(bytesPerSecond, options)
  }

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#services.pins.pin(pin, options)
  }

  pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return this.#services.pins.plan(pin, options)
  }

  async pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.#services.pins.plan(pinOf(await this.resolve(path, options), pinOptions), { ...options, path })
  }

  async pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return this.#services.pins.pin(pinOf(await this.resolve(path, options), pinOptions), { ...options, path })
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return this.#services.pins.replace(from, pin, options)
  }

  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    return this.#services.pins.unpin(cid, options)
  }

  async unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return this.unpin(await this.resolve(path, options), options)
  }

  pins(filter: number, options?: PinListOptions): AsyncIterable<readonly SizedPin[]> {
    return this.#services.pins.list(filter, options)
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    return this.#services.pins.changes(options)
  }

  pinGet(cid: CidText, _options?: AbortOptions): Promise<SizedPin> {
    return this.#services.pins.get(cid)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return this.#services.pins.backup(options)
  }

  restore(
    backup: AsyncIterable<Uint8Array>,
    options?: RestoreOptions & ChangeOptions,
  ): AsyncIterable<readonly RestoredPin[]> {
    return this.#services.pins.restore(backup, options, this.#services.accounts.restore)
  }

  readonly bulk: Api['bulk'] = (changes, options) =>
    this.#services.pins.bulk(changes, options, this.#services.accounts.restore.steps)
  readonly history: Api['history'] = (options) => this.#services.accounts.history.entries(options)
  readonly operations: Api['operations'] = (options) => this.#services.accounts.history.operations(options)
  readonly undo: Api['undo'] = (operation, options) =>
    this.#services.pins.undo(operation, options, this.#services.accounts.undo)
  readonly editPins: Api['editPins'] = (selection, edit, options) =>
    this.#services.pins.edit(selection, edit, options, this.#services.accounts.edit(edit))
  readonly purge: Api['purge'] = (options) => this.#services.undo.purge(options)

  status(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#services.status.ofPin(cid, options)
  }

  statusAll(
    filter: StatusFilter,
    options?: LocalOption & { withReplication?: boolean },
  ): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#services.status.ofAllPins(filter, options)
  }

  recover(cid: CidText, options?: LocalOption): Promise<GlobalPinInfo> {
    return this.#services.status.recover(cid, options)
  }

  recoverAll(options?: LocalOption): AsyncIterable<readonly GlobalPinInfo[]> {
    return this.#services.status.recoverAll(options)
  }

  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation> {
    return this.#services.status.explain(cid, options)
  }

  verify(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]> {
    return this.#services.content.verify(options)
  }

  /** Takes the input and options of the REST client's `add`. Nothing happens until the result is iterated. */
  add(input: AddInput, addOptions?: PartialAddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput> {
    return this.#services.content.addInput(input, addOptions, options)
  }

  addCar(
    car: AsyncIterable<Uint8Array>,
    addOptions?: PartialAddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    return this.#services.content.addInput({ content: car }, { ...addOptions, format: 'car' }, options)
  }

  missingBlocks(blocks: readonly BlockRef[], options?: AbortOptions): Promise<readonly CidText[]> {
    return this.#services.content.missingBlocks(blocks, options)
  }

  addBlocks(
    parts: AsyncIterable<UploadPart>,
    addOptions: AddOptions,
    options?: ChangeOptions,
  ): AsyncIterable<AddedOutput> {
    return this.#services.content.addBlocks(parts, addOptions, options)
  }

  repoGc(options?: { isForced?: boolean } & LocalOption): Promise<readonly RepoGc[]> {
    return this.#services.content.collect(options)
  }

  repoGcWithProgress(options?: AbortOptions): AsyncIterable<readonly GcProgress[]> {
    return this.#services.content.collectWithProgress(options)
  }

  repoStat(options?: AbortOptions): Promise<RepoStat> {
    return this.#services.content.repoStat(options)
  }

  resolve(path: string, options?: AbortOptions): Promise<CidText> {
    return this.#services.content.resolve(path, options)
  }

  fileAt(path: string, options?: AbortOptions): Promise<ContentFile> {
    return this.#services.content.fileAt(path, options)
  }

  dagAt(path: string, options?: AbortOptions): Promise<ContentDag> {
    return this.#services.content.dagAt(path, options)
  }

  entriesAt(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]> {
    return this.#services.content.entriesAt(path, options)
  }

  gateway(): GatewayInfo {
    return this.#services.peers.gateway()
  }

  connectGraph(options?: AbortOptions): Promise<ConnectGraph> {
    return this.#services.peers.graph(options)
  }

  overview(options?: AbortOptions): Promise<ClusterOverview> {
    return this.#services.status.overview(options)
  }

  /** The health conditions of the cluster and of this peer. Unlike `overview`, it is cheap enough for every peer to poll. */
  conditions(options?: AbortOptions): Promise<Evaluation> {
    return this.#services.status.conditions(options)
  }

  /** The peers whose ping has expired. Unlike `overview`, this calls none of them. */
  unreachablePeers(): readonly PeerId[] {
    return this.#services.status.unreachablePeers()
  }

  /** Counts this peer's pending IPFS operations. */
  work(): Promise<PeerWork> {
    return this.#services.status.work()
  }

  /** This peer's reply to another peer's overview request. */
  overviewHere(options?: AbortOptions): Promise<PeerOverview> {
    return this.#services.status.overviewHere(options)
  }

  peerLog(peer: PeerId, options?: AbortOptions): Promise<readonly string[]> {
    return this.#services.peers.log(peer, options)
  }

  peerConfig(peer: PeerId, options?: AbortOptions): Promise<readonly ConfigValue[]> {
    return this.#services.peers.config(peer, options)
  }

  metricHistory(name: string): readonly MetricHistory[] {
    return this.#services.monitoring.history(name)
  }

  alerts(): readonly Alert[] {
    return this.#services.status.alerts()
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    return this.#services.peers.bandwidth()
  }

  metrics(name: string): readonly Metric[] {
    return this.#services.monitoring.latest(name)
  }

  metricNames(): readonly string[] {
    return this.#services.monitoring.names()
  }
}

import {
  type AbortOptions,
  type AccessToken,
  type AccountsApi,
  type AccountView,
  type BlockRef,
  type ChangeOptions,
  type CidText,
  type ClusterApi,
  ClusterError,
  type ContentDag,
  type ContentFile,
  type GatewayInfo,
  type NamedPeer,
  type PeerId,
  type PeerRemoval,
  type Pin,
  type Scope,
} from '@cluster/interface'

const NO_CONTENT = 'does not serve content'
const NO_HISTORY = 'does not keep a history'
const NO_INVITATIONS = 'does not support invitations'
const NO_OPERATION = 'does not support this operation'
const NO_REPLICAS = 'does not count replicas'

const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why: `this peer ${why}` })
}

/** Status 501 makes the typed client fall back to single requests. */
const refuseBulk = (): never => {
  throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'apply a bulk change', capability: 'bulk writes' })
}

const refuseIncremental = (): never => {
  throw new ClusterError('INTERNAL', { why: 'incremental uploads are not supported' })
}

export const refuseAccounts = (): never => {
  throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: 'this peer does not support accounts' })
}

export const refuseUploadToken = (): never => {
  throw new ClusterError('ACCESS_DENIED', { why: 'an upload token only allows POST /upload' })
}

/** Handlers reach these through `dagAs` and `fileToDownload`, `isSiteHost`, and `adminStates`. */
type Indirect = 'dagAt' | 'gatewaySource'

/**
 * A `ClusterApi` without optional members. Only this class tests what a program's implementation, or an account's view,
 * lacks. It keeps nothing that it has looked up, since a starting peer gets its methods after its servers have started.
 *
 * A member without a fallback throws when it is read. So `api.restore(stream, parse(query))` is refused before the query
 * is parsed, and `const { restore } = api` refuses before anything else.
 */
export class CompleteApi implements Omit<Required<ClusterApi>, Indirect> {
  readonly #api: ClusterApi

  constructor(api: ClusterApi) {
    this.#api = api
  }

  /** The API that serves a request: its account's view, if it has one. */
  within(view: AccountView | undefined): CompleteApi {
    return view === undefined ? this : new CompleteApi(view)
  }

  /** A JavaScript program may omit even a mandatory method. The TypeError of the call then names it. */
  #bound<Args extends unknown[], Result>(method: (...args: Args) => Result): (...args: Args) => Result {
    return method?.bind(this.#api)
  }

  // Optional members that have a fallback.

  get isDistrusted(): boolean {
    return this.#api.isDistrusted === true
  }

  get hasIncrementalUploads(): boolean {
    return this.#api.missingBlocks !== undefined && this.#api.addBlocks !== undefined
  }

  /** A partial `ClusterApi` may be a Proxy that returns a method for every name, as in examples/rest-api. */
  get accountsIfAny(): AccountsApi | undefined {
    const { accounts } = this.#api
    return typeof accounts === 'object' ? accounts : undefined
  }

  /** Undefined if requests must name peers by their IDs. */
  knownPeers(): readonly NamedPeer[] | undefined {
    return this.#api.peerNames?.()
  }

  gateway(): GatewayInfo {
    return this.#api.gateway?.() ?? { url: undefined, hasSubdomains: false }
  }

  async isSiteHost(host: string, options: AbortOptions): Promise<boolean> {
    return (await this.#api.gatewaySource?.resolveSite({ host }, options)) !== undefined
  }

  metricHistory(name: string) {
    return this.#api.metricHistory?.(name) ?? []
  }

  async peerConfig(peer: PeerId, options?: AbortOptions) {
    return (await this.#api.peerConfig?.(peer, options)) ?? []
  }

  async peerLog(peer: PeerId, options?: AbortOptions) {
    return (await this.#api.peerLog?.(peer, options)) ?? []
  }

  async missingBlocks(blocks: readonly BlockRef[], options?: AbortOptions) {
    return this.#api.missingBlocks?.(blocks, options) ?? blocks.map(({ cid }) => cid)
  }

  /** The fallback adds the new pin, and keeps the old one. */
  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    const api = this.#api
    return api.replace?.(from, pin, options) ?? api.pin(pin, options)
  }

  /** The fallback yields a single item, when the removal completes. */
  async *peerRemoval(
    peer: PeerId,
    options: { isForced?: boolean } & ChangeOptions = {},
  ): AsyncIterable<readonly PeerRemoval[]> {
    const api = this.#api
    if (api.peerRemoval !== undefined) return yield* api.peerRemoval(peer, options)
    await api.peerRemove(peer, options.by && { by: options.by })
    yield [{ isRemoved: true, moved: 0, pending: 0, short: 0, why: '' }]
  }

  /** Undefined if the path has other content. The fallback is `fileAt`, which throws in that case. */
  async fileToDownload(path: string, options: AbortOptions): Promise<ContentFile | undefined> {
    return this.#api.dagAt === undefined ? this.fileAt(path, options) : (await this.#api.dagAt(path, options)).file
  }

  // Optional members without which a request is refused.

  /** `format` is only for the error. */
  dagAs(format: string, path: string, options: AbortOptions): Promise<ContentDag> {
    return this.#api.dagAt?.(path, options) ?? refuse(`${NO_CONTENT} as ${format}`)
  }
  viewOf(account: string, scopes: readonly Scope[]): AccountView {
    return this.#api.viewOf?.(account, scopes) ?? refuseAccounts()
  }
  uploadViewOf(token: AccessToken): AccountView {
    return this.#api.uploadViewOf?.(token) ?? refuseUploadToken()
  }
  get accounts() {
    return this.accountsIfAny ?? refuseAccounts()
  }
  get sites() {
    return this.#api.sites ?? refuse('does not support sites')
  }
  get takedowns() {
    return this.#api.takedowns ?? refuse('does not support takedowns')
  }
  get verify() {
    return this.#bound(this.#api.verify ?? refuse('does not support verifying pins'))
  }
  get overview() {
    return this.#bound(this.#api.overview ?? refuse('does not provide an overview'))
  }
  get resolveName() {
    return this.#bound(this.#api.resolveName ?? refuse('does not resolve names'))
  }
  get fileAt() {
    return this.#bound(this.#api.fileAt ?? refuse(NO_CONTENT))
  }
  get entriesAt() {
    return this.#bound(this.#api.entriesAt ?? refuse(NO_CONTENT))
  }
  get replicaHealth() {
    return this.#bound(this.#api.replicaHealth ?? refuse(NO_REPLICAS))
  }
  get peerCheck() {
    return this.#bound(this.#api.peerCheck ?? refuse(NO_REPLICAS))
  }
  get backup() {
    return this.#bound(this.#api.backup ?? refuse('does not support backups'))
  }
  get restore() {
    return this.#bound(this.#api.restore ?? refuse('does not support restoring backups'))
  }
  get reloadConfig() {
    return this.#bound(this.#api.reloadConfig ?? refuse('has no configuration file'))
  }
  get editPins() {
    return this.#bound(this.#api.editPins ?? refuse('cannot edit pins'))
  }
  get history() {
    return this.#bound(this.#api.history ?? refuse(NO_HISTORY))
  }
  get operations() {
    return this.#bound(this.#api.operations ?? refuse(NO_HISTORY))
  }
  get undo() {
    return this.#bound(this.#api.undo ?? refuse(NO_HISTORY))
  }
  get purge() {
    return this.#bound(this.#api.purge ?? refuse(NO_HISTORY))
  }
  get invite() {
    return this.#bound(this.#api.invite ?? refuse(NO_INVITATIONS))
  }
  get invitations() {
    return this.#bound(this.#api.invitations ?? refuse(NO_INVITATIONS))
  }
  get revokeInvitation() {
    return this.#bound(this.#api.revokeInvitation ?? refuse(NO_INVITATIONS))
  }
  get peerNames() {
    return this.#bound(this.#api.peerNames ?? refuse(NO_OPERATION))
  }
  get peerDrain() {
    return this.#bound(this.#api.peerDrain ?? refuse(NO_OPERATION))
  }
  get peerUndrain() {
    return this.#bound(this.#api.peerUndrain ?? refuse(NO_OPERATION))
  }
  get peerMaintenance() {
    return this.#bound(this.#api.peerMaintenance ?? refuse(NO_OPERATION))
  }
  get rebalance() {
    return this.#bound(this.#api.rebalance ?? refuse(NO_OPERATION))
  }
  get rebalanceStop() {
    return this.#bound(this.#api.rebalanceStop ?? refuse(NO_OPERATION))
  }
  get moves() {
    return this.#bound(this.#api.moves ?? refuse(NO_OPERATION))
  }
  get movesPause() {
    return this.#bound(this.#api.movesPause ?? refuse(NO_OPERATION))
  }
  get movesResume() {
    return this.#bound(this.#api.movesResume ?? refuse(NO_OPERATION))
  }
  get movesLimit() {
    return this.#bound(this.#api.movesLimit ?? refuse(NO_OPERATION))
  }
  get repoGcWithProgress() {
    return this.#bound(this.#api.repoGcWithProgress ?? refuse(NO_OPERATION))
  }
  get adminStates() {
    return this.#bound(this.#api.adminStates ?? refuse(NO_OPERATION))
  }
  get bulk() {
    return this.#bound(this.#api.bulk ?? refuseBulk())
  }
  get addBlocks() {
    return this.#bound(this.#api.addBlocks ?? refuseIncremental())
  }

  // Mandatory members. They are getters too, so that a starting peer throws STARTING before any argument is parsed.

  get id() {
    return this.#bound(this.#api.id)
  }
  get version() {
    return this.#bound(this.#api.version)
  }
  get peerStatus() {
    return this.#bound(this.#api.peerStatus)
  }
  get stateAge() {
    return this.#bound(this.#api.stateAge)
  }
  get readBarrier() {
    return this.#bound(this.#api.readBarrier)
  }
  get peers() {
    return this.#bound(this.#api.peers)
  }
  get peerAdd() {
    return this.#bound(this.#api.peerAdd)
  }
  get peerRemove() {
    return this.#bound(this.#api.peerRemove)
  }
  get pin() {
    return this.#bound(this.#api.pin)
  }
  get pinPath() {
    return this.#bound(this.#api.pinPath)
  }
  get pinDryRun() {
    return this.#bound(this.#api.pinDryRun)
  }
  get pinPathDryRun() {
    return this.#bound(this.#api.pinPathDryRun)
  }
  get unpin() {
    return this.#bound(this.#api.unpin)
  }
  get unpinPath() {
    return this.#bound(this.#api.unpinPath)
  }
  get pins() {
    return this.#bound(this.#api.pins)
  }
  get changes() {
    return this.#bound(this.#api.changes)
  }
  get pinGet() {
    return this.#bound(this.#api.pinGet)
  }
  get status() {
    return this.#bound(this.#api.status)
  }
  get statusAll() {
    return this.#bound(this.#api.statusAll)
  }
  get explain() {
    return this.#bound(this.#api.explain)
  }
  get recover() {
    return this.#bound(this.#api.recover)
  }
  get recoverAll() {
    return this.#bound(this.#api.recoverAll)
  }
  get add() {
    return this.#bound(this.#api.add)
  }
  get addCar() {
    return this.#bound(this.#api.addCar)
  }
  get repoGc() {
    return this.#bound(this.#api.repoGc)
  }
  get repoStat() {
    return this.#bound(this.#api.repoStat)
  }
  get resolve() {
    return this.#bound(this.#api.resolve)
  }
  get connectGraph() {
    return this.#bound(this.#api.connectGraph)
  }
  get alerts() {
    return this.#bound(this.#api.alerts)
  }
  get bandwidth() {
    return this.#bound(this.#api.bandwidth)
  }
  get metrics() {
    return this.#bound(this.#api.metrics)
  }
  get metricNames() {
    return this.#bound(this.#api.metricNames)
  }
}

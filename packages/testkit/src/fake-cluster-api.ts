import {
  type AbortOptions,
  type AddedOutput,
  type AddOptions,
  type AddSource,
  type Alert,
  type Bandwidth,
  type ChangeOptions,
  type CidText,
  type Clock,
  type ClusterApi,
  ClusterError,
  type ConnectGraph,
  type GlobalPinInfo,
  type Metric,
  matchesFilter,
  nanosOf,
  type PeerId,
  type PeerInfo,
  type PeerPinStatus,
  type PeerRemoval,
  type PeerStatus,
  type Pin,
  type PinExplanation,
  type PinListOptions,
  type PinOptions,
  PinType,
  pinOf,
  type ReplicaCount,
  type RepoGc,
  type SizedPin,
  type StateAge,
  type StateChange,
  type StatusFilter,
  successorOf,
  TrackerStatus,
  withSuccessor,
} from '@cluster/interface'
import { entryOf, type RecordedAdd } from './fake-add.ts'
import { FakeChanges } from './fake-changes.ts'
import {
  FAKE_PEER_ID,
  fakeExplanation,
  fakeGraph,
  fakePeer,
  fakePeerStatus,
  fakeReadyStatus,
  wholeSeconds,
} from './fake-peer.ts'
import { allocated, isSelected, meetsCriteria, updated } from './fake-pins.ts'

export interface FakeClusterOptions {
  clock: Clock
  self?: PeerInfo
  /** The other members. */
  others?: readonly PeerInfo[]
  /** Number of pins per chunk yielded by `pins`. */
  chunkSize?: number
}

/**
 * An in-memory cluster in which operations complete immediately and every pin is on every peer. Tests set its fields,
 * inject errors with `failNext`, and inspect `calls`.
 */
export class FakeClusterApi implements Partial<ClusterApi> {
  readonly calls: string[] = []
  readonly adds: RecordedAdd[] = []
  readonly pinset = new Map<CidText, SizedPin>()
  /** The replica count of each pin. It appears in the pin's status, and is used to filter pin listings. */
  readonly replicas = new Map<CidText, ReplicaCount>()
  /** Statuses by CID and peer. The default is `pinned`. */
  readonly statuses = new Map<CidText, Map<PeerId, PeerPinStatus>>()
  /** The results that `explain` returns for unhealthy pins, by CID. */
  readonly explanations = new Map<CidText, PinExplanation>()
  self: PeerInfo
  members: PeerInfo[]
  metricValues = new Map<string, Metric[]>()
  alertList: Alert[] = []
  protocols = new Map<string, Bandwidth>()
  garbage: RepoGc[] | undefined
  connections: ConnectGraph | undefined
  /** Tests set this callback to produce the output of an add, or to make the add throw. */
  added: (add: RecordedAdd) => Iterable<AddedOutput> = () => []
  /** Maps IPFS paths to CIDs. */
  readonly paths = new Map<string, CidText>()
  readiness: PeerStatus = fakeReadyStatus
  age: StateAge = { appliedIndex: 1, ageMs: 0 }
  readonly #changes = new FakeChanges()
  readonly #clock: Clock
  readonly #chunkSize: number
  readonly #failures = new Map<string, { error: Error; after: number }>()

  constructor({ clock, self = fakePeer(FAKE_PEER_ID, 'one'), others = [], chunkSize = 100 }: FakeClusterOptions) {
    this.#clock = clock
    this.#chunkSize = chunkSize
    this.self = self
    this.members = [self, ...others]
  }

  /** Makes the next call of `method` throw. A method that streams its results throws after `after` items. */
  failNext(method: keyof ClusterApi, error: Error, after = 0): void {
    this.#failures.set(method, { error, after })
  }

  #called(method: keyof ClusterApi, ...values: readonly unknown[]): { error: Error; after: number } | undefined {
    this.calls.push([method, ...values].join(' '))
    const failure = this.#failures.get(method)
    this.#failures.delete(method)
    if (failure !== undefined && failure.after === 0) throw failure.error
    return failure
  }

  async *#list<T>(items: Iterable<T>, failure: { error: Error; after: number } | undefined): AsyncIterable<T> {
    let count = 0
    for (const item of items) {
      if (failure !== undefined && count === failure.after) throw failure.error
      yield item
      count++
    }
    if (failure !== undefined) throw failure.error
  }

  #now(): bigint {
    return nanosOf(this.#clock.now())
  }

  async id(): Promise<PeerInfo> {
    this.#called('id')
    return this.self
  }

  version(): string {
    this.#called('version')
    return this.self.version
  }

  peerStatus(): PeerStatus {
    return this.readiness
  }

  stateAge(): StateAge {
    return this.age
  }

  async readBarrier(): Promise<void> {
    this.#called('readBarrier')
  }

  async *peers(): AsyncIterable<PeerInfo> {
    yield* this.#list(this.members, this.#called('peers'))
  }

  async peerAdd(peer: PeerId): Promise<PeerInfo> {
    this.#called('peerAdd', peer)
    const known = this.members.find(({ id }) => id === peer)
    if (known !== undefined) return known
    const added = fakePeer(peer, 'added')
    this.members.push(added)
    return added
  }

  async peerRemove(peer: PeerId): Promise<void> {
    this.#called('peerRemove', peer)
    if (this.members.length === 1 && peer === this.self.id) throw new ClusterError('LAST_PEER', {})
    this.members = this.members.filter(({ id }) => id !== peer)
  }

  async *peerRemoval(peer: PeerId): AsyncIterable<readonly PeerRemoval[]> {
    await this.peerRemove(peer)
    yield [{ isRemoved: true, moved: 0, pending: 0, short: 0, why: '' }]
  }

  async pin(pin: Pin, options: ChangeOptions = {}): Promise<Pin> {
    this.#called('pin', pin.cid)
    const result = this.#planned(pin)
    const old = this.pinset.get(pin.cid)
    if (options.keepsTimestamp && old?.maxDepth === pin.maxDepth && successorOf(old) === undefined)
      result.timestamp = old.timestamp ?? result.timestamp
    // The pinset drops `user_allocations` and truncates times to whole seconds (docs/internals/go/rest.md#json).
    const stored = {
      ...result,
      userAllocations: [],
      timestamp: wholeSeconds(result.timestamp),
      expireAt: result.expireAt === undefined ? undefined : wholeSeconds(result.expireAt),
    }
    this.pinset.set(pin.cid, stored)
    this.change({ type: 'pin', index: this.age.appliedIndex + 1, pin: stored })
    return result
  }

  #planned(pin: Pin): Pin & { timestamp: bigint } {
    const from = pin.pinUpdate === undefined || pin.pinUpdate === pin.cid ? undefined : this.#stored(pin.pinUpdate)
    return { ...allocated(from === undefined ? pin : updated(pin, from), this.members), timestamp: this.#now() }
  }

  async pinDryRun(pin: Pin): Promise<Pin> {
    this.#called('pinDryRun', pin.cid)
    return this.#planned(pin)
  }

  async pinPathDryRun(path: string, options: PinOptions): Promise<Pin> {
    this.#called('pinPathDryRun', path)
    return this.#planned(pinOf(this.#resolve(path), options))
  }

  async pinPath(path: string, options: PinOptions): Promise<Pin> {
    this.#called('pinPath', path)
    return this.pin(pinOf(this.#resolve(path), options))
  }

  #resolve(path: string): CidText {
    const [, namespace, root = '', ...rest] = path.split('/')
    const cid = rest.length === 0 && namespace !== 'ipns' ? root : this.paths.get(path)
    if (cid === undefined)
      throw new ClusterError('IPFS_FAILED', { why: `no link named ${JSON.stringify(rest.at(-1))}` })
    return cid
  }

  /**
   * Adds `pin` to the pinset, and records that it replaces the pin with the CID `from`. The old pin stays in the
   * pinset.
   */
  async replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    this.#called('replace', from, pin.cid)
    const old = this.#stored(from)
    if (old.type !== PinType.data) throw new ClusterError('PIN_INVALID', { why: 'this pin type cannot be updated' })
    const replacement = await this.pin(pin, options)
    if (from !== pin.cid) this.pinset.set(from, withSuccessor(old, pin.cid))
    return replacement
  }

  async unpin(cid: CidText): Promise<Pin> {
    this.#called('unpin', cid)
    const pin = this.#stored(cid)
    if (pin.type === PinType.clusterDag) {
      const why = 'cannot unpin a Cluster DAG directly. Unpin content root CID instead'
      throw new ClusterError('PIN_INVALID', { why })
    }
    this.pinset.delete(cid)
    this.change({ type: 'unpin', index: this.age.appliedIndex + 1, cid })
    if (pin.type === PinType.meta) this.#dropShards()
    return pin
  }

  #dropShards(): void {
    for (const [cid, { type }] of this.pinset) {
      if (type === PinType.clusterDag || type === PinType.shard) this.pinset.delete(cid)
    }
  }

  async unpinPath(path: string): Promise<Pin> {
    this.#called('unpinPath', path)
    return this.unpin(this.#resolve(path))
  }

  async *pins(filter: number, options: PinListOptions = {}): AsyncIterable<readonly SizedPin[]> {
    const { after = '', skip = 0, criteria = {} } = options
    const failure = this.#called('pins', filter, ...(after === '' ? [] : [after]))
    const wanted = [...this.pinset.values()]
      .filter((pin) => (pin.type & filter) !== 0 && pin.cid > after && isSelected(this.replicas.get(pin.cid), options))
      .sort((a, b) => (a.cid < b.cid ? -1 : 1))
      .slice(skip)
      .filter((pin) => skip > 0 || meetsCriteria(pin, criteria))
    const chunks = Array.from({ length: Math.ceil(wanted.length / this.#chunkSize) }, (_, i) =>
      wanted.slice(i * this.#chunkSize, (i + 1) * this.#chunkSize),
    )
    for await (const chunk of this.#list(chunks, failure))
      yield chunk.filter((pin) => meetsCriteria(pin, { since: criteria.oldestWanted?.() }))
  }

  /** Publishes a change to the readers of the change feed, without applying it to the pinset. */
  change(change: StateChange): void {
    this.age = { ...this.age, appliedIndex: change.index }
    this.#changes.add(change)
  }

  changes(options: { since?: number } & AbortOptions = {}): AsyncIterable<readonly StateChange[]> {
    const { since = this.age.appliedIndex } = options
    return this.#changes.read({ ...options, since }, this.#called('changes', since))
  }

  #stored(cid: CidText): Pin {
    const pin = this.pinset.get(cid)
    if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
    return pin
  }

  async pinGet(cid: CidText): Promise<Pin> {
    this.#called('pinGet', cid)
    return this.#stored(cid)
  }

  #peerStatus(peer: PeerInfo, pin: Pin | undefined, cid: CidText): PeerPinStatus {
    return this.statuses.get(cid)?.get(peer.id) ?? fakePeerStatus(peer, pin, this.#now())
  }

  #globalStatus(cid: CidText, filter: StatusFilter, local: boolean): GlobalPinInfo | undefined {
    const pin = this.pinset.get(cid)
    const peers = (local ? [this.self] : this.members)
      .map((peer): [PeerId, PeerPinStatus] => [peer.id, this.#peerStatus(peer, pin, cid)])
      .filter(([, { status }]) => matchesFilter(status, filter))
    if (peers.length === 0) return undefined
    const { name = '', allocations = [], origins = [], metadata = {} } = pin ?? {}
    const created = pin === undefined ? this.#now() : pin.timestamp
    const replicas = local ? undefined : this.replicas.get(cid)
    const known = { ...(replicas && { replicas }), ...(pin?.size !== undefined && { size: pin.size }) }
    return { cid, name, allocations, origins, created, metadata, peerMap: new Map(peers), ...known }
  }

  async status(cid: CidText, { local = false } = {}): Promise<GlobalPinInfo> {
    this.#called('status', cid, local)
    return this.#unfilteredStatus(cid, local)
  }

  #unfilteredStatus(cid: CidText, local: boolean): GlobalPinInfo {
    const info = this.#globalStatus(cid, 0, local)
    if (info === undefined) throw new ClusterError('INTERNAL', { why: 'a cluster without peers' })
    return info
  }

  async *statusAll(filter: StatusFilter, { local = false } = {}): AsyncIterable<readonly GlobalPinInfo[]> {
    const failure = this.#called('statusAll', filter, local)
    const all = [...this.pinset.keys()].flatMap((cid) => this.#globalStatus(cid, filter, local) ?? [])
    yield* this.#list(
      all.map((info) => [info]),
      failure,
    )
  }

  async explain(cid: CidText): Promise<PinExplanation> {
    this.#called('explain', cid)
    const statuses = this.members.map((peer) => ({ peer, of: this.#peerStatus(peer, this.pinset.get(cid), cid) }))
    return this.explanations.get(cid) ?? fakeExplanation(cid, this.pinset.get(cid), statuses)
  }

  async recover(cid: CidText, { local = false } = {}): Promise<GlobalPinInfo> {
    this.#called('recover', cid, local)
    if (local && !this.pinset.has(cid)) throw new ClusterError('PIN_NOT_FOUND', { cid })
    return this.#unfilteredStatus(cid, local)
  }

  async *recoverAll({ local = false } = {}): AsyncIterable<readonly GlobalPinInfo[]> {
    const failure = this.#called('recoverAll', local)
    const errors = TrackerStatus.pinError | TrackerStatus.unpinError | TrackerStatus.unexpectedlyUnpinned
    const failed = [...this.pinset.keys()].flatMap((cid) => this.#globalStatus(cid, errors, local) ?? [])
    yield* this.#list(
      failed.map((info) => [info]),
      failure,
    )
  }

  async *add(sources: AsyncIterable<AddSource>, options: AddOptions): AsyncIterable<AddedOutput> {
    const failure = this.#called('add')
    const add: RecordedAdd = { options, entries: [] }
    this.adds.push(add)
    for await (const source of sources) add.entries.push(await entryOf(source))
    yield* this.#list(this.added(add), failure)
  }

  async *addCar(car: AsyncIterable<Uint8Array>, options: AddOptions): AsyncIterable<AddedOutput> {
    const failure = this.#called('addCar')
    const add: RecordedAdd = { options, entries: [await entryOf({ type: 'file', path: '', content: car })] }
    this.adds.push(add)
    yield* this.#list(this.added(add), failure)
  }

  async repoGc({ local = false } = {}): Promise<readonly RepoGc[]> {
    this.#called('repoGc', local)
    const peers = local ? [this.self] : this.members
    return this.garbage ?? peers.map(({ id, peername }) => ({ peer: id, peername, keys: [], more: 0, error: '' }))
  }

  async repoStat(): Promise<{ repoSize: bigint; storageMax: bigint }> {
    this.#called('repoStat')
    return { repoSize: 0n, storageMax: 10_000_000_000n }
  }

  async resolve(path: string): Promise<CidText> {
    this.#called('resolve', path)
    return this.#resolve(path)
  }

  async connectGraph(): Promise<ConnectGraph> {
    this.#called('connectGraph')
    return this.connections ?? fakeGraph(this.self, this.members)
  }

  alerts(): readonly Alert[] {
    this.#called('alerts')
    return this.alertList
  }

  bandwidth(): ReadonlyMap<string, Bandwidth> {
    this.#called('bandwidth')
    return this.protocols
  }

  metrics(name: string): readonly Metric[] {
    this.#called('metrics', name)
    return this.metricValues.get(name) ?? []
  }

  metricNames(): readonly string[] {
    this.#called('metricNames')
    return [...this.metricValues.keys()]
  }
}

import type { AdminApi } from './admin.ts'
import type { ContentEntry, ContentFile } from './content.ts'
import type { PinExplanation } from './explain.ts'
import type { HistoryApi } from './history.ts'
import type { OperatorApi } from './operator.ts'
import type { ClusterOverview, MetricHistory } from './overview.ts'
import type {
  Alert,
  Bandwidth,
  ConnectGraph,
  GcKey,
  IpfsId,
  Metric,
  PeerInfo,
  PeerRemoval,
  RepoGc,
  RepoStat,
} from './peer.ts'
import type { PeerStatus, StateAge } from './peer-status.ts'
import type { CidText, MultiaddrText, PeerId, Pin, PinOptions, SizedPin } from './pin.ts'
import type { ReplicaApi } from './replicas.ts'
import type { AbortOptions, ChangeOptions, Startable } from './runtime.ts'
import type { GlobalPinInfo, IpfsPinStatus, PinInfo, StatusFilter } from './status.ts'
import type { PinsetCheck, VerifyOptions } from './verify.ts'

/** Where a list of pins begins. */
export interface ListOptions extends AbortOptions {
  /** Behind this CID. */
  readonly after?: CidText
  /** How many pins are skipped. They are not read, which is several times as fast. */
  readonly skip?: number
}

export interface PinListOptions extends ListOptions {
  /** Only pins with fewer confirmed replicas than required. */
  readonly isUnderReplicated?: boolean
  /** Only pins without any confirmed replica. */
  readonly isUnavailable?: boolean
  /** @deprecated Use `isUnderReplicated`. */
  readonly isScarce?: boolean
}

/** The shared pinset as this peer has applied it. Reads are local. */
export interface StateReader {
  get(cid: CidText): Promise<Pin | undefined>
  /** All pins in key order, in chunks, from one consistent view. Ending the iteration early releases the view. */
  list(options?: ListOptions): AsyncIterable<readonly Pin[]>
  readonly count: number
}

/**
 * A change of the pinset. Listeners get all changes once, in the order of the log. `index` is that of the log entry.
 */
export type StateChange =
  | { readonly type: 'pin'; readonly index: number; readonly pin: Pin }
  | { readonly type: 'unpin'; readonly index: number; readonly cid: CidText }
  /** A snapshot has replaced the whole state. Everything must be compared again. */
  | { readonly type: 'replaced'; readonly index: number }

/**
 * Gives the pin to write, by the latest pinset, or undefined to write nothing. It is called before each try: while
 * there is no leader, others may change the pin, and an older decision would undo that.
 */
export type DecidePin = (options: AbortOptions) => Promise<Pin | undefined>

export interface WriteOptions extends AbortOptions {
  /** Names the request in the history of every peer. Printable ASCII, at most 255 characters. */
  readonly operation?: string | undefined
}

export interface Consensus {
  /** Resolves when the pin is committed and applied by the leader. Throws NO_LEADER, UNKNOWN_OUTCOME, BUSY. */
  logPin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void>
  logUnpin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void>
  /** Also succeeds if the peer is a member already. */
  addPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Also succeeds if the peer is no member. Throws LAST_PEER, QUORUM_NEEDED. */
  rmPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Resolves when this peer has applied everything that was acknowledged before the call. Throws NO_LEADER, CATCHING_UP. */
  readBarrier(options?: AbortOptions): Promise<void>
  /** Voters and non-voters of the latest configuration, sorted. */
  peers(): readonly PeerId[]
  /** Those of `peers` that count towards the quorum. Missing if all do. */
  voters?(): readonly PeerId[]
  leader(): PeerId | undefined
}

export interface PinTracker {
  status(cid: CidText, options?: AbortOptions): Promise<PinInfo>
  /** In lists, since there may be millions. */
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  /** Queues the pin again if it failed or is missing in IPFS. */
  recover(cid: CidText, options?: AbortOptions): Promise<PinInfo>
  /** Yields the pins that were queued again. */
  recoverAll(options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  pinQueueSize(): number
}

export interface PinProgress {
  /** Undefined if IPFS does not tell it. */
  blocks: number | undefined
  bytes: number | undefined
}

/** A block with its CID. */
export interface Block {
  cid: CidText
  data: Uint8Array
}

export interface PinCallOptions extends AbortOptions {
  readonly onProgress?: (progress: PinProgress) => void
  /** Pins only content that IPFS has already. If any of it is missing, throws CONTENT_NOT_HERE at once. */
  readonly isOffline?: boolean
}

export interface PinLocalOptions extends AbortOptions {
  /**
   * When the pins were wanted, as monotonic milliseconds. Recursive pins that are older stay as they are. Without this,
   * those stay that exist when the request begins, which takes longer to find out.
   */
  readonly wantedAt?: number
  /** How many more pins are waiting, and will come with the next requests. */
  readonly waiting?: number
}

/**
 * Gets copies of a block from other peers, one after the other. There are several, because a copy may be damaged, too.
 */
export type ReplicaSource = (cid: CidText, options: { signal: AbortSignal }) => AsyncIterable<Uint8Array>

export interface ReadBackOptions extends PinCallOptions {
  /** Reads every block. Otherwise it reads one random path from the root down. */
  readonly isWhole?: boolean
  /** Gives copies of missing and damaged blocks, which are then stored again. */
  readonly copiesOf?: ReplicaSource
}

/** The result of reading the blocks of a pin from the disk. */
export interface ReadBack {
  blocks: number
  bytes: number
  /** Blocks that were missing or damaged, and are repaired. */
  repaired?: number
  /** @deprecated Use `repaired`. */
  mended: number
  /** Blocks that are still missing or damaged. `why` is about the first one. */
  bad: number
  why: string
  /** Set if a block is stored but damaged. Unlike a missing block, this is also a fault of a pin that is incomplete. */
  hasCorruptBlock?: true
  /** Why a block could not be compared with its hash, or its links not be followed. Missing if all could. */
  notChecked?: string
}

/** Who has made a pin in IPFS. `unnamed` can be a user, a Go peer, or an earlier release, whose pins had no name. */
export type PinOwner = 'cluster' | 'user' | 'unnamed'

/** A node that links to content and is pinned for a while, until the real pins of the content exist. */
export interface HoldNode {
  readonly cid: CidText
  readonly links: readonly CidText[]
}

export interface BlockPutOptions extends AbortOptions {
  /**
   * Protects the blocks from garbage collection until they have a pin, if IPFS collects by itself. For this, IPFS pins
   * nodes that link to them. This is called with these nodes before they are pinned. `unpin` them later, but not before
   * `requestEnded` resolves: until then IPFS may still pin them.
   */
  readonly onHold?: (nodes: readonly HoldNode[], requestEnded: Promise<void>) => Promise<void>
}

export interface ConnectOptions extends AbortOptions {
  /** IPFS stays connected with these peers, and asks them for all content that it wants. */
  readonly isLasting?: boolean
}

export interface UnpinOptions extends BlockPutOptions {
  /** The block itself will be pinned next, but not the blocks below it. */
  readonly keepsBlock?: boolean
}

/** The IPFS node of this peer. Every call ends when `signal` fires. Throws IPFS_UNREACHABLE, IPFS_FAILED. */
export interface IpfsConnector extends Startable {
  id(options?: AbortOptions): Promise<IpfsId>
  /** Resolves when IPFS holds the pin in the wanted depth. Throws IPFS_NO_PROGRESS. */
  pin(pin: Pin, options?: PinCallOptions): Promise<void>
  /**
   * Pins content that IPFS has already, recursively and with a single request. Existing recursive pins stay as they
   * are. Throws if any content is missing; some of the others may be pinned then. Not implemented by nodes for which a
   * request costs nothing.
   */
  pinLocal?(cids: readonly CidText[], options?: PinLocalOptions): Promise<void>
  /** Also succeeds if there is no pin. */
  unpin(cid: CidText, options?: UnpinOptions): Promise<void>
  pinLsCid(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: AbortOptions): Promise<IpfsPinStatus>
  /**
   * Who has made the pin of a CID. If the cluster and then a user have pinned it, this is the user. Undefined if there
   * is no pin. Not implemented by nodes in which only the cluster pins.
   */
  ownerOf?(cid: CidText, options?: AbortOptions): Promise<PinOwner | undefined>
  /** The pins that have the cluster's name. None if IPFS stores no names. Only for nodes that have `ownerOf`. */
  namedPins?(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }>
  /** Direct and recursive pins (not indirect ones). */
  pinLs(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }>
  /** Logs failures, and does not throw them. */
  connectSwarms(addresses: readonly MultiaddrText[], options?: ConnectOptions): Promise<void>
  swarmPeers(options?: AbortOptions): Promise<readonly PeerId[]>
  /** The connected peers that IPFS asks for all content that it wants. Not implemented by nodes that ask all peers. */
  askedPeers?(options?: AbortOptions): Promise<readonly PeerId[]>
  configKey(path: string, options?: AbortOptions): Promise<unknown>
  repoStat(options?: AbortOptions): Promise<RepoStat>
  repoGc(options?: AbortOptions): AsyncIterable<GcKey>
  /** True if `repoGc` waits until all running pins have ended. */
  readonly pinsHoldUpGc: boolean
  /** True if `pinLs` is so fast that it can be used at each start. Otherwise the ledger of the tracker is used. */
  readonly listsAtOnce?: boolean
  /** True if `unpin_disable` is set in the configuration. Then `unpin` always throws. */
  readonly keepsPins: boolean
  /** Milliseconds without a new block after which a pin fails (`pin_timeout`). 0 or missing: no limit. */
  readonly pinTimeoutMs?: number
  /** The CID that a path (`/ipfs/…`, `/ipns/…`, `/ipld/…`) points to. */
  resolve(path: string, options?: AbortOptions): Promise<CidText>
  /** Stores blocks as they come, with back-pressure. An empty stream is an error. */
  blockPut(blocks: AsyncIterable<Block>, options?: BlockPutOptions): Promise<void>
  /** With `isOffline`, gives only an undamaged block that is stored here. Throws CONTENT_NOT_HERE if there is none. */
  blockGet(cid: CidText, options?: { readonly isOffline?: boolean } & AbortOptions): Promise<Uint8Array>
  /**
   * Reads the blocks of a pin from the disk, and compares them with their hashes. Throws only if nothing can be read.
   * Not implemented by nodes that store nothing.
   */
  readBack?(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: ReadBackOptions): Promise<ReadBack>
}

/** Measures values of this peer, by which the allocator chooses peers. */
export interface Informer {
  readonly names: readonly string[]
  /** Milliseconds that a value stays valid. */
  readonly ttlMs: number
  /** Never throws. A value that cannot be measured gives an invalid metric. */
  metrics(options?: AbortOptions): Promise<readonly Metric[]>
}

export interface Monitor extends Startable {
  /** Stores a metric of this peer or of another one. */
  receive(metric: Metric): void
  publish(metric: Metric): Promise<void>
  /** The valid metrics of all members, sorted by peer. */
  latest(name: string): readonly Metric[]
  latestOf(name: string, peer: PeerId): Metric | undefined
  names(): readonly string[]
  /** Called with every metric that is stored. Gives the function that removes the listener. */
  onMetric(listener: (metric: Metric) => void): () => void
  /** Called once when a metric of a member has expired. */
  onAlert(listener: (alert: Alert) => void): void
}

export interface AllocationRequest {
  candidates: readonly PeerId[]
  priority: readonly PeerId[]
  metrics: ReadonlyMap<string, readonly Metric[]>
}

export interface Allocator {
  /** The metrics that a peer must have to be chosen, most important first. */
  readonly metricNames: readonly string[]
  /** All peers, the preferred ones first. `priority` peers come before all others. */
  order(request: AllocationRequest): readonly PeerId[]
}

/** The addresses of the members. */
export interface PeerAddresses {
  addressesOf(peer: PeerId): readonly MultiaddrText[]
  /** Remembers addresses, also on disk. Each ends with `/p2p/ID`. */
  learn(addresses: readonly MultiaddrText[]): Promise<void>
  forget(peer: PeerId): Promise<void>
}

export type AddSource =
  | { type: 'file'; path: string; content: AsyncIterable<Uint8Array> }
  | { type: 'directory'; path: string }
  | { type: 'symlink'; path: string; target: string }

export interface AddOptions extends PinOptions {
  local: boolean
  recursive: boolean
  hidden: boolean
  wrap: boolean
  shard: boolean
  noPin: boolean
  streamChannels: boolean
  progress: boolean
  format: 'unixfs' | 'car'
  layout: 'balanced' | 'trickle'
  chunker: string
  rawLeaves: boolean
  hashFunction: string
  cidVersion: 0 | 1
  noCopy: boolean
  /** The approximate bytes of the upload. Peers with room for them are preferred. */
  sizeHint?: number | undefined
}

export interface AddedOutput {
  name: string
  cid: CidText | undefined
  bytes: bigint | undefined
  size: bigint | undefined
  allocations: readonly PeerId[] | undefined
}

/** Everything that the APIs offer to users: the use cases of a cluster peer. Only this port is known to `rest-api`. */
export interface ClusterApi extends AdminApi, OperatorApi, ReplicaApi, HistoryApi {
  id(options?: AbortOptions): Promise<PeerInfo>
  version(): string
  peerStatus(): PeerStatus
  stateAge(): StateAge
  /**
   * Resolves when this peer holds every write that was acknowledged before the call, by any peer: what is read after
   * that is linearizable. Throws NO_LEADER, CATCHING_UP, NO_CONSISTENT_READ.
   */
  readBarrier(options?: AbortOptions): Promise<void>
  /** Every member, this one included; unreachable ones carry `error`. */
  peers(options?: AbortOptions): AsyncIterable<PeerInfo>
  peerAdd(peer: PeerId, options?: ChangeOptions): Promise<PeerInfo>
  peerRemove(peer: PeerId, options?: ChangeOptions): Promise<void>
  /**
   * Removes a peer without losing copies, and reports the progress. If the peer can be reached, it is removed only when
   * others hold its pins. If there are too few other peers, it is not removed, unless `isForced` is set. Throws
   * PEER_NEEDED, QUORUM_NEEDED.
   */
  peerRemoval?(peer: PeerId, options?: { isForced?: boolean } & ChangeOptions): AsyncIterable<readonly PeerRemoval[]>

  pin(pin: Pin, options?: ChangeOptions): Promise<Pin>
  pinPath(path: string, pinOptions: PinOptions, options?: ChangeOptions): Promise<Pin>
  /**
   * Replaces the pin of `from` by `pin`. Does not wait for the content: the old pin is removed when enough peers hold
   * the new one. The new pin has at least as many copies as the old one, and as an earlier pin of the same CID.
   */
  replace?(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin>
  /** Gives the result that `pin` would have, with the allocations, or throws the same error. Changes nothing. */
  pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin>
  pinPathDryRun(path: string, pinOptions: PinOptions, options?: AbortOptions): Promise<Pin>
  unpin(cid: CidText, options?: ChangeOptions): Promise<Pin>
  unpinPath(path: string, options?: ChangeOptions): Promise<Pin>
  /** `filter` is a sum of PinType bits. The pins come in the order of their keys. */
  pins(filter: number, options?: PinListOptions): AsyncIterable<readonly SizedPin[]>
  /**
   * Yields changes of the pinset in the order of the log, without an end. `since` is the index of the last known
   * change; without it, only new changes come. `replaced` means that some changes are not known any more: read the
   * whole pinset again. Throws STOPPED.
   */
  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]>
  pinGet(cid: CidText, options?: AbortOptions): Promise<SizedPin>

  status(cid: CidText, options?: { local?: boolean } & AbortOptions): Promise<GlobalPinInfo>
  statusAll(filter: StatusFilter, options?: { local?: boolean } & AbortOptions): AsyncIterable<readonly GlobalPinInfo[]>
  /** Explains the status of a pin on each peer, and says what to do. */
  explain(cid: CidText, options?: AbortOptions): Promise<PinExplanation>
  /**
   * Compares the pinset with the pins in IPFS on each peer, and reads some or all blocks from the disks. Missing and
   * damaged blocks are fetched from other peers. Yields one item for each peer, when it has finished.
   */
  verify?(options?: VerifyOptions & AbortOptions): AsyncIterable<readonly PinsetCheck[]>
  recover(cid: CidText, options?: { local?: boolean } & AbortOptions): Promise<GlobalPinInfo>
  recoverAll(options?: { local?: boolean } & AbortOptions): AsyncIterable<readonly GlobalPinInfo[]>

  add(sources: AsyncIterable<AddSource>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput>
  addCar(car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: ChangeOptions): AsyncIterable<AddedOutput>
  repoGc(options?: { local?: boolean } & AbortOptions): Promise<readonly RepoGc[]>
  /** The sum of all repositories. Peers that do not answer are left out. */
  repoStat(options?: AbortOptions): Promise<RepoStat>
  /** The CID that a path (`/ipfs/…`, `/ipns/…`, `/ipld/…`) points to. */
  resolve(path: string, options?: AbortOptions): Promise<CidText>
  /** The file at a path. Throws IPFS_FAILED if there is none. */
  fileAt?(path: string, options?: AbortOptions): Promise<ContentFile>
  /** The entries of the folder at a path. For a file, the only entry is the file itself. */
  entriesAt?(path: string, options?: AbortOptions): AsyncIterable<readonly ContentEntry[]>

  connectGraph(options?: AbortOptions): Promise<ConnectGraph>
  /** A short report of every peer. Reads no list of pins. */
  overview?(options?: AbortOptions): Promise<ClusterOverview>
  /** The latest lines of the log of a peer. None if its settings do not allow that. */
  peerLog?(peer: PeerId, options?: AbortOptions): Promise<readonly string[]>
  /** How a metric that is a number changed on each peer since this one has started. */
  metricHistory?(name: string): readonly MetricHistory[]
  alerts(): readonly Alert[]
  bandwidth(): ReadonlyMap<string, Bandwidth>
  metrics(name: string): readonly Metric[]
  metricNames(): readonly string[]
}

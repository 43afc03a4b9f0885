import type { Alert, GcKey, IpfsId, Metric, RepoStat } from './peer.ts'
import type { CidText, MultiaddrText, PeerId, Pin, PinOptions, UnixNanos } from './pin.ts'
import type { BlockRun, ReadAhead } from './pull.ts'
import type { AbortOptions, Startable } from './runtime.ts'
import type { SearchReport } from './search.ts'
import type { IpfsPinStatus, PinInfo, StatusFilter } from './status.ts'

/**
 * Which pins the caller of a listing is looking for. This is a hint that lets the listing use an index. It yields every
 * pin that meets all criteria, but may yield others too, so the caller still has to filter.
 */
export interface PinCriteria {
  /** The whole name, in any case. */
  readonly name?: string | undefined
  /** Keys with their exact values. */
  readonly metadata?: readonly (readonly [string, string])[] | undefined
  /** The earliest and latest creation time, inclusive. A pin without one counts as created at 0. */
  readonly since?: UnixNanos | undefined
  readonly until?: UnixNanos | undefined
  /** Part of the name, the CID, or a metadata key or value, as `finderOf` compares them. */
  readonly text?: string | undefined
  /**
   * For a caller that wants only the newest pins, and accepts them in any order. Returns the creation time before which
   * it needs no more pins, given those that it has received.
   */
  readonly oldestWanted?: (() => UnixNanos | undefined) | undefined
}

/** Where a pin listing starts, and what it may leave out. */
export interface ListOptions extends AbortOptions {
  /** Start after this CID. */
  readonly after?: CidText
  /** Number of pins to skip. Skipped pins are not decoded, which is several times faster. */
  readonly skip?: number
  /** Has no effect together with `skip`, which counts all pins. */
  readonly criteria?: PinCriteria
}

export interface PinListOptions extends ListOptions {
  /** Only pins with fewer confirmed replicas than required. */
  readonly isUnderReplicated?: boolean
  /** Only pins without any confirmed replica. */
  readonly isUnavailable?: boolean
  /** Only pins that have their minimum of replicas, but not their maximum. */
  readonly isDegraded?: boolean
  /** Only pins whose replicas could span more failure domains. */
  readonly isMisplaced?: boolean
}

/** The shared pinset as this peer has applied it. Reads are local. */
export interface StateReader {
  get(cid: CidText): Promise<Pin | undefined>
  /** All pins in key order, in chunks, from one consistent view. Ending the iteration early releases the view. */
  list(options?: ListOptions): AsyncIterable<readonly Pin[]>
  readonly count: number
}

/**
 * A change to the pinset. Listeners receive each change once, in log order. `index` is the index of the log entry, and
 * `operation` the `WriteOptions.operation` of its write.
 */
export type StateChange =
  | {
      readonly type: 'pin'
      readonly index: number
      readonly pin: Pin
      readonly operation?: string | undefined
      /** Set if the CID was in the pinset before. The timestamp does not tell, since a repair may renew it. */
      readonly isUpdate?: true | undefined
    }
  | { readonly type: 'unpin'; readonly index: number; readonly cid: CidText; readonly operation?: string | undefined }
  /** A snapshot has replaced the entire state, so listeners must resynchronize. */
  | { readonly type: 'replaced'; readonly index: number }

/**
 * Computes the pin to write from the latest pinset, or returns undefined to write nothing. It is called again before
 * each write attempt. Other requests may change the pin while this write waits for a leader, and a result computed
 * earlier would undo their changes.
 */
export type DecidePin = (options: AbortOptions) => Promise<Pin | undefined>

export interface WriteOptions extends AbortOptions {
  /** Identifies the request in every peer's history. Printable ASCII, at most 255 characters. */
  readonly operation?: string | undefined
}

export interface Consensus {
  /** Resolves when the pin is committed and applied by the leader. Throws NO_LEADER, UNKNOWN_OUTCOME, BUSY. */
  logPin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void>
  logUnpin(pin: Pin | DecidePin, options?: WriteOptions): Promise<void>
  /** Idempotent: succeeds if the peer is already a member. */
  addPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Idempotent: succeeds if the peer is not a member. Throws LAST_PEER, QUORUM_NEEDED. */
  rmPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  /** Resolves when this peer has applied every write acknowledged before the call. Throws NO_LEADER, CATCHING_UP. */
  readBarrier(options?: AbortOptions): Promise<void>
  /** Voters and non-voters of the latest configuration, sorted. */
  peers(): readonly PeerId[]
  /** The subset of `peers` that counts towards the quorum. Implementations in which every peer votes omit this. */
  voters?(): readonly PeerId[]
  leader(): PeerId | undefined
}

export interface PinTracker {
  status(cid: CidText, options?: AbortOptions): Promise<PinInfo>
  /** Yields batches, since there may be millions of pins. */
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  /** Queues the pin again if it failed or is missing in IPFS. */
  recover(cid: CidText, options?: AbortOptions): Promise<PinInfo>
  /** Yields the pins that were queued again. */
  recoverAll(options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  pinQueueSize(): number
}

export interface PinProgress {
  /** Undefined if IPFS does not report it. */
  blocks: number | undefined
  bytes: number | undefined
}

/** A block with its CID. */
export interface Block {
  cid: CidText
  data: Uint8Array
}

export interface PinCallOptions extends PinLocalOptions {
  /** Receives what explains a stalled pin. The receiver bounds and escapes the texts. */
  readonly onSearch?: (report: SearchReport) => void
  readonly onProgress?: (progress: PinProgress) => void
  /** Pins only content that is stored locally. Throws CONTENT_NOT_HERE immediately if any block is missing. */
  readonly isOffline?: boolean
  /**
   * Decides whether the node may reveal the CIDs of this pin to the IPFS network, to connected nodes and routers. The node
   * calls it when a want has had no answer for about a second. Without it, the node does not search. `block` is the
   * CID of that want. A refusal is not final, so the node asks again while the pin is stalled.
   */
  readonly maySearch?: (block?: CidText) => Promise<boolean>
  /** The blocks of the other members, which a node may pull before it asks IPFS nodes, and also if `isOffline`. They are verified. */
  readonly members?: ReadAhead | undefined
}

export interface PinLocalOptions extends AbortOptions {
  /**
   * When the pins were requested, in monotonic milliseconds. The connector has to find out which CIDs are already
   * pinned recursively. For that, it may reuse a listing of the IPFS pins, provided that the listing was made after
   * this time. If this option is omitted, the connector looks up each CID in IPFS, which is slower.
   */
  readonly wantedAt?: number
  /** Number of further pins that are queued for subsequent requests. */
  readonly waiting?: number
}

/** Fetches a block from other peers. Yields one peer's copy at a time, so that the caller can skip corrupt copies. */
export type ReplicaSource = (cid: CidText, options: { signal: AbortSignal }) => AsyncIterable<Uint8Array>

/** Lets a long read be throttled, and be continued after a restart. It ends at the first bad block. */
export interface ResumableRead {
  /** The last position that an earlier read of the pin reported. If it is empty, the read starts at the root. */
  readonly from: readonly number[]
  /** Called after each intact block. The next block is read when the result has resolved. */
  onBlock(bytes: number, position: readonly number[]): Promise<void>
}

/** Any object. It identifies a series of reads, and a connector may remember what they found for as long as it lives. */
export type ReadPass = object

export interface ScanOptions extends AbortOptions {
  /** The last position that an earlier scan reported. If it is empty, the scan starts at the beginning. */
  readonly from: readonly number[]
  /** Called after some blocks have been verified. The scan goes on when the result has resolved. */
  onRead(bytes: number, position: readonly number[]): Promise<void>
  /** Called for each corrupt block. Only the multihash of `cid` counts. */
  onBad(cid: CidText): void
  onIntact?(cid: CidText): void
}

export interface ReadBackOptions extends PinCallOptions {
  /** Reads every block. By default only one random path from the root to a leaf is read. */
  readonly isWhole?: boolean
  /** The source from which missing and corrupt blocks are fetched and stored again. */
  readonly copiesOf?: ReplicaSource
  /** For use with `isWhole`. A connector may ignore it, and read all blocks at once. */
  readonly resumable?: ResumableRead
  /** May be called for each block whose copy on disk was intact. */
  readonly onIntact?: (cid: CidText) => void
  /** For use with `isWhole`. What other reads of this pass have found intact may be skipped, and is then not counted. */
  readonly pass?: ReadPass
  /** The caller has run `scanBlocks`. A leaf may then be skipped if it is stored and not known to be corrupt. */
  readonly skipsLeaves?: boolean
  /** Asks for up to this many `damagedPaths`, and for `malformed` with as many paths. */
  readonly maxPaths?: number
}

/** The result of reading the blocks of a pin from the disk. */
export interface ReadBack {
  blocks: number
  bytes: number
  /** Number of missing or corrupt blocks that were repaired. */
  repaired: number
  /** Number of blocks that are still missing or corrupt. `why` describes the first such block. */
  bad: number
  why: string
  /** Set if a stored block is corrupt. Corruption is a fault even during pinning, when missing blocks are normal. */
  hasCorruptBlock?: true
  /** Set if a read of one path has left out blocks. */
  isPartial?: true
  /** The files and directories that have bad blocks, as paths within the pin. The root is `/`. */
  damagedPaths?: readonly string[]
  /** The files and directories whose blocks are intact, but not valid UnixFS. `why` describes the first. */
  malformed?: { readonly why: string; readonly paths: readonly string[] }
  /**
   * Why a block's hash could not be verified or its links could not be followed. Missing if all blocks were checked.
   */
  notChecked?: string
}

/**
 * Who created a pin in IPFS. An `unnamed` pin may come from a user, a Go peer, or a release before 1.0.0, which did not
 * name its pins.
 */
export type PinOwner = 'cluster' | 'user' | 'unnamed'

/** A temporarily pinned DAG node. Its links protect other blocks from GC until those blocks have their own pins. */
export interface HoldNode {
  readonly cid: CidText
  readonly links: readonly CidText[]
}

export interface BlockPutOptions extends AbortOptions {
  /**
   * If IPFS runs automatic GC, the new blocks are protected by "hold nodes": temporarily pinned DAG nodes that link to
   * the blocks. This callback receives the hold nodes before they are pinned. The caller must `unpin` the hold nodes,
   * but only after `requestEnded` resolves, because IPFS may still be pinning them until then.
   */
  readonly onHold?: (nodes: readonly HoldNode[], requestEnded: Promise<void>) => Promise<void>
  /**
   * The caller will pin the last block recursively. If IPFS runs automatic GC, the connector tries that itself, so that
   * no collection can come in between. Not for use with `onHold`.
   */
  readonly pinsLast?: boolean
  /** The caller has checked the blocks against their CIDs, so a node in the same process need not hash them again. */
  readonly isHashed?: boolean
}

export interface GcOptions extends BlockPutOptions {
  /** The `indexVersion` from before the caller chose what to pin and keep. If it has changed, nothing is deleted. */
  readonly indexVersion?: number | undefined
  /** Stored blocks to keep although they are not pinned. Their links are not followed. */
  readonly keep?: readonly CidText[]
  /**
   * Lists roots below which all stored blocks are kept. Call it after reading the pins, so that it includes those that
   * were removed meanwhile.
   */
  readonly spare?: (() => AsyncIterable<CidText>) | undefined
  /**
   * Returns the DAGs that have become needed since the last call, and whose stored blocks are kept. Call it just before
   * each deletion, until it returns none.
   */
  readonly takeNeeded?: (() => readonly Pick<Pin, 'cid' | 'maxDepth'>[]) | undefined
  /**
   * Gives up the blocks below an unreadable block of a pin, which cannot be told from garbage, and ends only when the
   * removed blocks are gone from the disk. Without it, such a pin makes the collection fail before it deletes anything.
   */
  readonly isForced?: boolean | undefined
  /**
   * A forced collection calls this for each such block, before it deletes anything. If the result is a copy of the
   * block, its links are followed, and nothing is given up.
   */
  readonly recover?: (
    block: { readonly cid: CidText; readonly pin: CidText },
    options: { signal: AbortSignal },
  ) => Promise<Uint8Array | undefined>
  /** May be called once no more blocks will be removed. Freeing their space can take much longer. */
  readonly onSwept?: () => void
  /**
   * For a node whose files shrink later than its `repoSize`. It reports last by how much they have shrunk, and about how
   * much of them removed blocks still take.
   */
  readonly onSpace?: (space: { readonly freedBytes: number; readonly unusedBytes: number }) => void
}

export interface ConnectOptions extends AbortOptions {
  /** If true, IPFS stays connected to the given peers and sends them all of its block requests. */
  readonly isLasting?: boolean
}

export interface ResolveOptions extends AbortOptions {
  /**
   * Set this for a path that is about to be pinned or unpinned. An embedded node then searches the IPFS network for
   * its directories, unless its root may be an upload. Default: only members are asked.
   */
  readonly searches?: boolean
}

export interface ResolveNameOptions extends AbortOptions {
  /** Whether a node with `canSearch` may search for the directories of a sub-path below `root`. Default: no. */
  readonly maySearch?: (root: CidText) => Promise<boolean>
}

/** What an IPNS name or a DNSLink points to. */
export interface ResolvedName {
  readonly cid: CidText
  /** The verified IPNS records that led to `cid`, in order. A key is in base 36. A DNSLink has no record of its own. */
  readonly records: readonly { readonly key: string; readonly sequence: bigint }[]
}

export interface UnpinOptions extends BlockPutOptions {
  /** Keeps the root block from being garbage-collected, because the caller will pin it directly next. */
  readonly keepsBlock?: boolean
}

/**
 * This peer's IPFS node. Every call is cancelled when `signal` fires. Throws IPFS_UNREACHABLE, IPFS_FAILED. A call that
 * writes also throws IPFS_NO_SPACE, IPFS_READ_ONLY.
 */
export interface IpfsConnector extends Startable {
  id(options?: AbortOptions): Promise<IpfsId>
  /** Resolves when IPFS holds the pin at the requested depth. Throws IPFS_NO_PROGRESS, IPFS_REJECTED. */
  pin(pin: Pin, options?: PinCallOptions): Promise<void>
  /**
   * Recursively pins locally stored content in a single request. Existing recursive pins are left unchanged. Throws if
   * any content is missing, in which case some of the other CIDs may have been pinned. A connector omits this method if
   * its requests are so cheap that batching gains nothing.
   */
  pinLocal?(cids: readonly CidText[], options?: PinLocalOptions): Promise<void>
  /** Idempotent: succeeds if the CID is not pinned. */
  unpin(cid: CidText, options?: UnpinOptions): Promise<void>
  /**
   * Like `unpin`, for a temporary node that the peer has created to protect other blocks. It works even with `keepsPins`.
   * Without this method, the peer uses `unpin`, and pins no such node if `keepsPins` is set.
   */
  unpinTemporary?(cid: CidText, options?: AbortOptions): Promise<void>
  pinLsCid(
    pin: Pick<Pin, 'cid' | 'maxDepth'>,
    options?: { includesSuspect?: boolean } & AbortOptions,
  ): Promise<IpfsPinStatus>
  /**
   * Who created the pin of a CID. If a user pinned the CID after the cluster did, the user is the owner. Undefined if
   * the CID is not pinned. A connector omits this method if only the cluster can create pins in its IPFS node.
   */
  ownerOf?(cid: CidText, options?: AbortOptions): Promise<PinOwner | undefined>
  /** Lists the IPFS pins whose name marks them as cluster pins. Empty if IPFS has no pin names. Requires `ownerOf`. */
  namedPins?(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }>
  /** Direct and recursive pins (not indirect ones). `includesSuspect` adds those that still protect their blocks, but may lack some. */
  pinLs(options?: { includesSuspect?: boolean } & AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }>
  /** Logs failures instead of throwing. */
  connectSwarms(addresses: readonly MultiaddrText[], options?: ConnectOptions): Promise<void>
  /**
   * Undoes `isLasting` for IPFS nodes: their connections stay open, but IPFS may close them and does not restore them.
   * Logs failures instead of throwing.
   */
  releaseSwarms?(nodes: readonly PeerId[], options?: AbortOptions): Promise<void>
  /** True if the node gives blocks only to the cluster, and to nodes that the operator has chosen. Backups need that. */
  readonly refusesStrangers?: boolean
  /** Called before `start`. The node must then serve strangers only while `condition` holds. */
  serveStrangersIf?(condition: () => boolean): void
  /** Defined after `start` if the node exchanges blocks freely only with the nodes of members. */
  readonly access?:
    | {
        /** Replaces the set of the members' nodes. */
        trust(nodes: readonly PeerId[]): void
        /** Whether an untrusted node is connected. */
        readonly hasStrangers: boolean
        /** Calls `listener` for each new connection to an untrusted node. Returns a function that unsubscribes. */
        onStranger(listener: () => void): () => void
      }
    | undefined
  swarmPeers(options?: AbortOptions): Promise<readonly PeerId[]>
  /**
   * The connected IPFS peers to which the local IPFS node sends all of its block requests. A connector omits this
   * method if its node broadcasts block requests to all peers.
   */
  askedPeers?(options?: AbortOptions): Promise<readonly PeerId[]>
  /**
   * The number of connected IPFS nodes, for the error about content that does not arrive. A connector omits this method
   * if its node also searches beyond them.
   */
  sourceCount?(): number
  /**
   * Grows whenever any block may have been lost, as when the connection to IPFS or the node's database fails. The peer then
   * verifies its blocks anew.
   */
  outageCount?(): number
  configKey(path: string, options?: AbortOptions): Promise<unknown>
  repoStat(options?: AbortOptions): Promise<RepoStat>
  /** Identifies the repository of a started node. A connector has this method if `start` creates a missing repository. */
  repositoryId?(): string
  /**
   * Called before `start` with the `repositoryId` of the last run, or with undefined if that was not recorded. Writes
   * nothing. Throws WRONG_REPOSITORY if that repository is not there, unless the operator has declared it replaced.
   */
  expectRepository?(id: string | undefined): Promise<{ readonly isReplaced: boolean }>
  /**
   * Changes whenever the node loses track of blocks or pins. Throws IPFS_FAILED until it has found its blocks again, since
   * it reports them as missing meanwhile. With `waits`, it throws only if that search is failing.
   */
  indexVersion?(options?: { readonly waits?: boolean | undefined } & AbortOptions): Promise<number>
  repoGc(options?: GcOptions): AsyncIterable<GcKey>
  /** True if `repoGc` supports `keep`. If not, the peer skips a collection that would have to keep blocks. */
  readonly canKeepBlocks?: boolean
  /** True if `repoGc` supports `spare`. If not, `auto_gc` has no effect. */
  readonly canSpareRoots?: boolean
  /**
   * True if `repoGc` supports `takeNeeded`, and keeps the blocks that are written or pinned while it runs. If not, the
   * peer pauses pins and uploads for a collection.
   */
  readonly collectsConcurrently?: boolean
  /** True if `repoGc` blocks until all running pin requests have finished. */
  readonly pinsHoldUpGc: boolean
  /** True if the node runs in this process, and so pins all content that the cluster can decode. */
  readonly isEmbedded?: boolean
  /** True if the node searches the IPFS network for the pins that `maySearch` allows, and for no others. */
  readonly canSearch?: boolean
  /** True if `pinLs` is fast enough to run at every startup. If not, the tracker uses its own record of pins. */
  readonly listsAtOnce?: boolean
  /** True if `pinLs` includes pins that are not stored yet, as another cluster's proxy does. Only `pin` confirms one. */
  readonly listsPendingPins?: boolean
  /**
   * Throws if a listed pin may not protect its blocks yet. It is called before another peer gives up its replica.
   * Without this method, every listed pin does.
   */
  expectStored?(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: AbortOptions): Promise<void>
  /** True if `unpin_disable` is set in the configuration. Then `unpin` always throws. */
  readonly keepsPins: boolean
  /** Milliseconds without a new block after which a pin fails (`pin_timeout`). 0 or missing: no limit. */
  readonly pinTimeoutMs?: number
  /** The CID that a path (`/ipfs/…`, `/ipns/…`, `/ipld/…`) points to. */
  resolve(path: string, options?: ResolveNameOptions): Promise<CidText>
  /**
   * Looks up `/ipns/KEY` or `/ipns/DOMAIN`, with an optional sub-path, bypassing the node's cache of names. Throws
   * BAD_REQUEST if the name is invalid.
   */
  resolveName?(path: string, options?: ResolveNameOptions): Promise<ResolvedName>
  /** True if the peer is to call `provide` for the roots of its pins. Kubo announces content by itself. */
  readonly canProvide?: boolean
  /** Tells the IPFS network once that this node has the CID, and never renews that. Throws if nobody took the record. */
  provide?(cid: CidText, options: { readonly signal: AbortSignal }): Promise<void>
  /** Stores a stream of blocks, with backpressure. An empty stream is an error. */
  blockPut(blocks: AsyncIterable<Block>, options?: BlockPutOptions): Promise<void>
  /**
   * The sizes of locally stored blocks, with undefined for each missing one. Hashes need not be verified. Without this
   * method, the peer reads each block.
   */
  blockSizes?(cids: readonly CidText[], options?: AbortOptions): Promise<readonly (number | undefined)[]>
  /** The free bytes on the disk that holds the blocks, if known. */
  freeBytes?(options?: AbortOptions): Promise<bigint | undefined>
  /** With `isOffline`, returns only an intact, locally stored block, and throws CONTENT_NOT_HERE otherwise. */
  blockGet(cid: CidText, options?: { readonly isOffline?: boolean } & AbortOptions): Promise<Uint8Array>
  /**
   * Like an offline `blockGet` of the first few CIDs. The run has at least one entry, and otherwise at most `bytesMax`
   * bytes. Without this method, the peer calls `blockGet` for each block.
   */
  blockGetRun?(cids: readonly CidText[], options: { readonly bytesMax: number } & AbortOptions): Promise<BlockRun>
  /**
   * Reads a pin's blocks from disk and verifies their hashes. Throws only if nothing can be read. Without this
   * method, the peer does not scrub, and uses `blockGet` and `blockPut` when it has to verify or repair a replica.
   */
  readBack?(pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: ReadBackOptions): Promise<ReadBack>
  /**
   * Verifies all stored blocks in the order in which they lie on disk, and reports the corrupt ones to `onBadBlock` too.
   * Resolves to true only if every block that stayed stored has been read. Otherwise, and without this method, a scrub
   * reads the blocks pin by pin.
   */
  scanBlocks?(options: ScanOptions): Promise<boolean>
  /**
   * Calls the listener when the node finds that a block it had stored is corrupt or gone. The peer then finds and
   * repairs the pins of that block. Only the multihash of `cid` counts. `isNew` says that the node took the block for
   * intact until now, even if it has reported it before. Returns a function that unsubscribes.
   */
  onBadBlock?(
    listener: (block: { readonly cid: CidText; readonly why: string; readonly isNew?: boolean }) => void,
  ): () => void
}

/** Produces this peer's metrics, which the allocator uses to choose peers. */
export interface Informer {
  readonly names: readonly string[]
  /** How long a metric stays valid, in milliseconds. */
  readonly ttlMs: number
  /** Never throws. A failed measurement yields an invalid metric. */
  metrics(options?: AbortOptions): Promise<readonly Metric[]>
}

export interface Monitor extends Startable {
  /** Stores a metric from this or another peer. */
  receive(metric: Metric): void
  publish(metric: Metric): Promise<void>
  /** The valid metrics of all members, sorted by peer. */
  latest(name: string): readonly Metric[]
  latestOf(name: string, peer: PeerId): Metric | undefined
  names(): readonly string[]
  /** Calls the listener for every stored metric. Returns a function that removes the listener. */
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
  /** Returns all candidate peers in order of preference. The peers listed in `request.priority` come first. */
  order(request: AllocationRequest): readonly PeerId[]
}

/** The addresses of the members. */
export interface PeerAddresses {
  addressesOf(peer: PeerId): readonly MultiaddrText[]
  /** Adds addresses of members and persists them to disk. Each ends with `/p2p/ID`. */
  learn(addresses: readonly MultiaddrText[]): Promise<void>
  forget(peer: PeerId): Promise<void>
}

/** What an add stores with `preserveMode` and `preserveMtime`. */
export interface FileMetadata {
  /** The POSIX permissions, with setuid, setgid and sticky. Higher bits are ignored. */
  mode?: number | undefined
  /** Whole seconds since 1970, and the nanoseconds after them. */
  mtime?: { readonly secs: number; readonly nsecs?: number | undefined } | undefined
}

/** What a directory needs to link to a DAG. `size` is that of all its blocks. */
export interface DagLink {
  readonly cid: CidText
  readonly size: number
}

/** Lets an incremental upload skip files and directories that the cluster has. Any other upload ignores these members. */
interface Reuse {
  /**
   * Is linked in place of the entry, whose content is not read. The upload fails if the cluster lacks any part of it.
   * Leave out the entries of a directory if its `onImported` has been called when the next source is asked for.
   */
  stored?: DagLink | undefined
  /** Receives the DAG of the entry, which includes its mode and time, for `stored` in a later upload. */
  onImported?: ((dag: DagLink) => void) | undefined
}

interface ShardReuse {
  /** Makes `stored` a shard of the HAMT at `path`, which these buckets lead to. Reading `content` must then throw. */
  buckets?: Uint8Array | undefined
}

/** An entry of an upload. For a `path` or `target` that is not UTF-8, use `decodeFileName`. */
export type AddSource = FileMetadata &
  (
    | ({ type: 'file'; path: string; content: AsyncIterable<Uint8Array> } & Reuse & ShardReuse)
    | ({ type: 'directory'; path: string } & Reuse)
    | { type: 'symlink'; path: string; target: string }
  )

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
  /** Stores the `mode` of each entry. As in Kubo, this changes the CIDs, and turns raw leaves off by default. */
  preserveMode?: boolean | undefined
  /** Stores the `mtime` of each entry, with the same effects. */
  preserveMtime?: boolean | undefined
  /** Maximum links per node of a file. The default is 174. */
  maxFileLinks?: number | undefined
  /**
   * What counts towards the 256 KiB above which a directory becomes a HAMT: the names and CIDs of its `links` (the
   * default), or its whole `block`.
   */
  hamtSizeEstimation?: 'links' | 'block' | undefined
  /** The approximate upload size in bytes. Peers with enough free space are preferred. */
  sizeHint?: number | undefined
  /** A lower bound on the bytes of the content's distinct blocks. A smaller peer refuses the upload at once. */
  distinctSize?: number | undefined
  /** Makes the receiving peers read and repair all their copies of the blocks, even those that they have verified recently. */
  verify?: boolean | undefined
  /**
   * Makes the root a version of the named pin `name`, which keeps this many versions, or those of a policy such as
   * `7,7d,5w,14m`. With `inherit`, it keeps as many as before, or 1. Needs raft.
   */
  keep?: number | string | undefined
  /** With `keep`: the new policy may release versions that the former one keeps. Otherwise that fails with KEEP_UNCONFIRMED. */
  isConfirmed?: boolean | undefined
  /** With `keep`: the version lacks files, so it releases no complete one. */
  isIncomplete?: boolean | undefined
  /** For a backup: the version is good, even if it has lost most of the last one. */
  acceptsLoss?: boolean | undefined
  /** For a backup: this machine and folder become its source. */
  takesOver?: boolean | undefined
  /** With `keep`: the version is an edit of this CID. Fails with NAME_CHANGED unless the name still stands for it. */
  ifCurrent?: CidText | undefined
}

export interface AddedOutput {
  name: string
  cid: CidText | undefined
  bytes: bigint | undefined
  size: bigint | undefined
  allocations: readonly PeerId[] | undefined
  /** Set on the last output if the root had a pin, which has kept options that differ from those of the upload. */
  kept?: string
  /** With `kept`, if the name of the upload has not taken effect: the name that the pin has. */
  keptName?: string
  /** With `keep`, set on the last output: the ID of the version's pin request, whose status tells when it is replicated. */
  version?: string
  /** With `version`, if a backup has lost so much that the version counts as incomplete: what it has lost. */
  loss?: string
  /** Set on the last output if factor -1 has yielded a single copy in a cluster of several peers: why, and the fix. */
  singleCopy?: string
  /** Set by the REST API on the last output of an upload with `publish`: where the gateway serves the content. */
  url?: string
}

/** A block without its data. */
export interface BlockRef {
  readonly cid: CidText
  readonly size: number
}

/** A part of an incremental upload, whose client builds the DAG and leaves out the blocks that the cluster has. */
export type UploadPart =
  /**
   * The first part. An upload with the same `key` as an interrupted one takes over its blocks. At most 64 characters.
   * `sample` names some of the first blocks, sent or not. The peers that have them are preferred for the upload.
   */
  | { readonly type: 'start'; readonly key: string; readonly sample?: readonly BlockRef[] }
  /** The reader of the parts may call `release` when it is done with the data, which frees the memory. */
  | ({ readonly type: 'block'; readonly release?: () => void } & Block)
  /** Blocks of this total size were left out. */
  | { readonly type: 'skipped'; readonly bytes: number }
  /** An item for the response, which the peer completes with the allocations. */
  | { readonly type: 'output'; readonly output: Omit<AddedOutput, 'allocations' | 'kept' | 'version'> }
  /** The last part, without which nothing is pinned. */
  | { readonly type: 'end'; readonly roots: readonly CidText[] }

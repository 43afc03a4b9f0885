import {
  cidOfKey,
  configValue,
  isDataOf,
  keyOf,
  linksOf,
  plainPath,
  readBack,
  type Walk,
  walkDag,
} from '@cluster/connector-kit'
import type { RelayOptions } from '@cluster/host/transport'
import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type BlockRun,
  type CidText,
  type Clock,
  ClusterError,
  formatGoDuration,
  type GcKey,
  type GcOptions,
  type IpfsConnector,
  type IpfsId,
  IpfsPinStatus,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type Pin,
  type PinCallOptions,
  type ReadBack,
  type ReadBackOptions,
  type RepoStat,
  type ResolvedName,
  type ResolveNameOptions,
  type RoutingStatus,
  type ScanOptions,
  type Timer,
} from '@cluster/interface'
import { Deadline, pause, Semaphore, silentLogger, systemClock, unlessAborted, untilAborted } from '@cluster/runtime'
import { borrowBuffers, Loans } from '@cluster/runtime/buffers'
import { canonicalCid, isIdentity, parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { bytesOf, type EmbeddedConfig } from './config.ts'
import { diskOf, leafBytes } from './disk.ts'
import { Exchange, type WalkedBlock } from './exchange.ts'
import { GarbageCollector } from './garbage-collector.ts'
import { expectRepository, identify } from './identity.ts'
import { loadKey } from './key.ts'
import { lookUpName, type NameLookup, resolveSubPath } from './name-lookup.ts'
import type { Network } from './network/network.ts'
import { connectOrigins } from './origins.ts'
import { PinFetcher, type PinFetcherDeps } from './pin-fetcher.ts'
import { ancestorBelow, PinnedSubtrees } from './pinned-subtrees.ts'
import { Pulls, pullDag } from './pull-dag.ts'
import { Repo } from './repo.ts'
import { RoutingLog } from './routing-log.ts'
import { freeBytesIn } from './store/space.ts'
import type { StoredBlock } from './store/stored-block.ts'

/** Blocks are buffered up to this size and then stored in one write. */
const WRITE_BYTES = 1024 * 1024
/** The blocks that a pin fetches from IPFS nodes at a time. It asks for the next run when half of them have arrived. */
const PIN_CONCURRENCY = 64
const DIAL_TIMEOUT_MS = 10_000
/** How often the nodes in `peering` are dialed. libp2p's own reconnection gives up after a few attempts. */
const PEERING_INTERVAL_MS = 15_000
/** After this long without serving a block, assume that no other node needs blocks from this one. */
const QUIET_MS = 5_000
/** Maximum corrupt blocks refetched concurrently. Any others are refetched when their pins are repaired. */
const MAX_CONCURRENT_REFETCHES = 32
/** Concurrent lookups of the names in clients' paths. Followed names have their own limit, and never wait for these. */
const MAX_NAME_LOOKUPS = 16
/** A collection that is not forced waits this long for its space. The rest is freed in the background. */
const COMPACTION_WAIT_MS = 10_000
/** Minimum interval between verifications of all pins, even if the database keeps failing. */
const VERIFY_INTERVAL_MS = 24 * 60 * 60 * 1_000

export interface EmbeddedConnectorOptions {
  config: EmbeddedConfig
  clock?: Clock | undefined
  /** Default: nothing is logged. */
  log?: Logger
  /** Signals that the metrics have changed. Called once per `informer_trigger_interval` pin or add operations. */
  onManyChanges?: () => void
  /** Called when the database is found damaged at run time. Then `pinLs` omits each CID until that CID is pinned again. */
  onDoubt?: () => void
  /** Which IPFS nodes belong to members, and may use relays. Default: the node neither relays nor uses relays. */
  relay?: RelayOptions | undefined
}

type BadBlock = { readonly cid: CidText; readonly why: string; readonly isNew: boolean }

interface Running {
  repo: Repo
  repositoryId: string
  gc: GarbageCollector
  exchange: Exchange
  network?: Promise<Network>
}

/** An in-process IPFS node. It stores blocks and pins in a directory and exchanges blocks with the other peers. */
export class EmbeddedConnector implements IpfsConnector {
  readonly pinsHoldUpGc = false
  readonly canSearch: boolean
  readonly canProvide: boolean
  readonly canKeepBlocks = true
  readonly canSpareRoots = true
  readonly collectsConcurrently = true
  readonly isEmbedded = true
  readonly listsAtOnce = true
  readonly keepsPins: boolean
  readonly refusesStrangers: boolean
  #mayServeStrangers = () => true
  readonly pinTimeoutMs: number
  readonly #config: EmbeddedConfig
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #onManyChanges: () => void
  readonly #onDoubt: () => void
  readonly #relay: RelayOptions | undefined
  readonly #routingLog: RoutingLog
  readonly #refetching = new Set<CidText>()
  readonly #pulls = new Pulls()
  readonly #nameLookups = new Semaphore(MAX_NAME_LOOKUPS)
  readonly #stopping = new AbortController()
  readonly #badBlockListeners = new Set<(block: BadBlock) => void>()
  /** The last bad block that was found while nobody listened. */
  #unheard: BadBlock | undefined
  #node: Running | undefined
  #isReplacement = false
  #isCollecting = false
  #peeringTimer: Timer | undefined
  #changes = 0
  /** When a block was last served to another node. */
  #lastServedAt = 0
  #databaseFailures = 0
  #nextVerifyAt = Number.NEGATIVE_INFINITY

  constructor(options: EmbeddedConnectorOptions) {
    const { config, clock = systemClock, log = silentLogger, onManyChanges, onDoubt } = options
    this.#relay = options.relay
    this.#config = config
    this.canSearch = config.network !== 'private'
    this.canProvide = config.network === 'public' && config.bootstrap?.length !== 0
    this.refusesStrangers = config.network !== 'public'
    this.keepsPins = config.unpin_disable
    this.pinTimeoutMs = config.pin_timeout
    this.#clock = clock
    this.#logger = log
    this.#routingLog = new RoutingLog(config, clock)
    this.#onManyChanges = onManyChanges ?? (() => {})
    this.#onDoubt = onDoubt ?? (() => {})
  }

  async expectRepository(id: string | undefined): Promise<{ isReplaced: boolean }> {
    const found = await expectRepository(this.#config, id)
    this.#isReplacement = found.isReplaced
    return found
  }

  outageCount(): number {
    return this.#databaseFailures
  }

  repositoryId(): string {
    return this.#running.repositoryId
  }

  /** Throws LOCKED, DISK_FAILED, PORT_IN_USE. */
  async start(): Promise<void> {
    const { folder, listen_multiaddresses: listen, announce_multiaddresses: announce, storage_max } = this.#config
    const privateKey = await loadKey(folder)
    const onDamage = (why: string, cid?: CID, isNew = false) =>
      cid ? this.#reportBadBlock(cid, why, isNew) : this.#onDatabaseDamage(why)
    const onReindexed = () => this.#node && this.#onDoubt()
    const repoOptions = { clock: this.#clock, log: this.#logger, onReindexed }
    const repo = await Repo.open(`${folder}/repo`, bytesOf(storage_max) ?? 0, onDamage, repoOptions)
    try {
      const repositoryId = await identify(`${folder}/repo`, this.#isReplacement)
      const onServe = () => {
        this.#lastServedAt = this.#clock.monotonic()
      }
      const deps = { onServe, relay: this.#relay, clock: this.#clock, logger: this.#logger }
      const { network, peering } = this.#config
      const access = { network, peering, mayServeStrangers: () => this.#mayServeStrangers() }
      const exchange = await Exchange.start({ privateKey, listen, announce, repo, ...access, ...deps })
      this.#node = { repo, repositoryId, gc: new GarbageCollector(repo), exchange }
      this.#logger.info('embedded IPFS started', { id: exchange.id, addresses: exchange.addresses })
      this.#keepPeering()
    } catch (err) {
      await repo.close()
      throw err
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('STOPPED', {}))
    this.#peeringTimer?.cancel()
    const node = this.#node
    this.#node = undefined
    // If the network failed to start, the call that needed it has received the error.
    await (await node?.network?.catch(() => undefined))?.stop()
    await node?.exchange.stop()
    await node?.repo.close()
  }

  /**
   * Resolves once other nodes stop fetching blocks from this one. A removed peer waits for this before it shuts down:
   * its pins have been reallocated, and it may hold the only replica of their content.
   */
  async whenUnneeded({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    if (this.#running.exchange.trustedPeers.length === 0 || !(await this.#hasPins())) return
    const clock = this.#clock
    const startedAt = clock.monotonic()
    for (;;) {
      const leftMs = Math.max(startedAt, this.#lastServedAt) + QUIET_MS - clock.monotonic()
      if (leftMs <= 0) return
      await pause(clock, leftMs, signal)
    }
  }

  async id(): Promise<IpfsId> {
    const { exchange } = this.#mounted
    return { id: exchange.id, addresses: exchange.addresses, error: '' }
  }

  async pin(pin: Pin, options: PinCallOptions = {}): Promise<void> {
    const { repo, gc } = this.#mounted
    const root = parseCid(pin.cid)
    const cid = root.toString()
    const { outset } = repo
    const held = await repo.pin(cid)
    const isSuspect = held?.isSuspect ?? false
    const isHeld = held !== undefined && !isSuspect && covers(held.depth, pin.maxDepth)
    // The record does not say whether a corrupt block belongs to this pin. A walk does, without reading the leaves.
    if (isHeld && !repo.hasCorruptBlocks) return
    if (pin.maxDepth === 0 && held !== undefined && !isSuspect && !isHeld) {
      throw new ClusterError('IPFS_FAILED', { why: `pin: ${cid} already pinned recursively` })
    }
    this.#changed()
    const stuck = () =>
      new ClusterError('IPFS_NO_PROGRESS', { cid, afterMs: this.#config.pin_timeout, asked: this.sourceCount() })
    using deadline = this.#deadline(this.#config.pin_timeout, stuck, options)
    using work = gc.begin()
    const { signal } = deadline
    let progress = { blocks: 0, bytes: 0 }
    // On a slow line, one block can take longer than `pin_timeout`, so its bytes count as they arrive.
    const report = () => {
      deadline.restart()
      options.onProgress?.({ blocks: progress.blocks, bytes: progress.bytes + fetcher.partialBytes })
    }
    const onBlock = (bytes: number) => {
      progress = { blocks: progress.blocks + 1, bytes: progress.bytes + bytes }
      report()
    }
    using fetcher = this.#fetcherOf(root, options, { onBytes: report, hasOrigins: pin.origins.length > 0 })
    if (!options.isOffline) this.#openSources(pin, fetcher.strangers, options)
    const get = (cid: CID, isLeaf: boolean, signal: AbortSignal) =>
      this.#getForWalk(cid, isLeaf, signal, options, fetcher)
    const isRecursive = pin.maxDepth < 0
    const subtrees = new PinnedSubtrees(repo, work, { maySkip: !isSuspect })
    const ancestors = new WeakMap<CID, string>()
    const links: Walk['links'] = (cid, data) => {
      const found = linksOf(cid, data)
      const ancestor = ancestorBelow(cid, data, ancestors.get(cid))
      for (const link of found) if (link.code !== raw.code) ancestors.set(link, ancestor)
      return found
    }
    const visit: Walk['visit'] = async (cid, key, isLeaf, signal) => {
      await work.hold(key)
      // If the pin may be corrupt (`isSuspect`), read even its leaf blocks, since only reading reveals corruption.
      const unread = isSuspect ? undefined : await leafBytes(repo, cid, key, isLeaf)
      const block = unread === undefined ? await get(cid, isLeaf, signal) : undefined
      onBlock(block?.size ?? unread ?? 0)
      return isRecursive && block?.data && (await subtrees.skips(cid, block.data, ancestors.get(cid)))
        ? undefined
        : block?.data
    }
    const { members } = options
    const pull = { repo, work, subtrees, signal, onBlock, pulls: this.#pulls, store: this.#store }
    const canPull = members !== undefined && !isSuspect && isRecursive
    if (!canPull || !(await pullDag({ ...pull, members }, root))) {
      progress = { blocks: 0, bytes: 0 }
      await walkDag({ root, depth: pin.maxDepth, signal, visit, links, concurrency: PIN_CONCURRENCY })
    }
    if (!isHeld) await repo.putPin(cid, pin.maxDepth, signal, outset, subtrees.unsaved)
    this.#changed()
  }

  /** Dials the origins of a pin in the background, and reports it if no search will add to them. */
  #openSources(pin: Pin, strangers: Set<PeerId>, options: PinCallOptions): void {
    if (!this.canSearch) options.onSearch?.({ search: { outcome: 'private' } })
    const deadline = () => this.#deadline(DIAL_TIMEOUT_MS, () => new Error('dial timed out'), options)
    const { exchange } = this.#mounted
    void connectOrigins(pin, { exchange, clock: this.#clock, config: this.#config, strangers, deadline }, options)
  }

  async unpin(cid: CidText): Promise<void> {
    if (this.keepsPins) {
      throw new ClusterError('IPFS_FAILED', { why: 'ipfs unpinning is disallowed by configuration on this peer' })
    }
    await this.#running.repo.removePin(canonicalCid(cid))
  }

  async pinLsCid(
    pin: Pick<Pin, 'cid' | 'maxDepth'>,
    { includesSuspect }: { includesSuspect?: boolean } & AbortOptions = {},
  ): Promise<IpfsPinStatus> {
    const held = await this.#mounted.repo.pin(canonicalCid(pin.cid))
    if (held === undefined || (held.isSuspect && !includesSuspect) || !covers(held.depth, pin.maxDepth))
      return IpfsPinStatus.unpinned
    return statusOf(held.depth)
  }

  async *pinLs({
    signal,
    includesSuspect,
  }: { includesSuspect?: boolean } & AbortOptions = {}): AsyncGenerator<{ cid: CidText; status: IpfsPinStatus }> {
    for await (const pins of this.#mounted.repo.pins()) {
      signal?.throwIfAborted()
      for (const { cid, depth, isSuspect } of pins)
        if (includesSuspect || !isSuspect) yield { cid, status: statusOf(depth) }
    }
  }

  async provide(cid: CidText, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    const network = this.canProvide ? await this.#network() : undefined
    if (network === undefined)
      throw new ClusterError('BAD_REQUEST', { why: `cannot announce ${cid}: that needs network "public" and a DHT` })
    await network.provide(parseCid(cid), signal)
  }

  async connectSwarms(addresses: readonly MultiaddrText[], options: AbortOptions = {}): Promise<void> {
    const { exchange } = this.#running
    const dial = async (address: MultiaddrText): Promise<void> => {
      using deadline = this.#deadline(DIAL_TIMEOUT_MS, () => new Error('dial timed out'), options)
      try {
        await exchange.connect(address, deadline.signal)
        this.#logger.debug('IPFS connected to a peer', { address })
      } catch (err) {
        this.#logger.debug('IPFS could not connect to a peer', { address, err })
      }
    }
    // Start all dials at once; libp2p itself limits how many run concurrently.
    await exchange.relayUnlessDialed(addresses, Promise.all(addresses.map(dial)))
  }

  async releaseSwarms(nodes: readonly PeerId[]): Promise<void> {
    const { exchange } = this.#running
    for (const node of nodes)
      await exchange.release(node).catch((err: unknown) => this.#logger.debug('cannot release a node', { node, err }))
  }

  serveStrangersIf(condition: () => boolean): void {
    this.#mayServeStrangers = condition
  }

  get access(): IpfsConnector['access'] {
    return this.#node?.exchange
  }

  async swarmPeers(): Promise<readonly PeerId[]> {
    return this.#running.exchange.peers
  }

  sourceCount(): number {
    return this.#node?.exchange.trustedPeers.length ?? 0
  }

  /** How the routers, bootstrap peers and DHTs have answered since the start. Empty if the node never searches. */
  routing(): readonly RoutingStatus[] {
    return this.canSearch ? this.#routingLog.statuses : []
  }

  /** Supports the few keys of Kubo's configuration that make sense here. */
  async configKey(path: string): Promise<unknown> {
    const { exchange } = this.#running
    const { folder, storage_max, listen_multiaddresses, announce_multiaddresses } = this.#config
    return configValue(path, {
      Identity: { PeerID: exchange.id },
      Datastore: { StorageMax: storage_max, Path: folder },
      Addresses: { Swarm: listen_multiaddresses, Announce: announce_multiaddresses },
    })
  }

  async repoStat(): Promise<RepoStat> {
    return {
      repoSize: BigInt(this.#mounted.repo.size),
      storageMax: BigInt(bytesOf(this.#config.storage_max) ?? 0),
    }
  }

  async freeBytes(): Promise<bigint> {
    return BigInt(await freeBytesIn(this.#config.folder))
  }

  async indexVersion({ signal, waits }: { readonly waits?: boolean | undefined } & AbortOptions = {}): Promise<number> {
    if (waits) await unlessAborted(this.#mounted.repo.afterReindex(), signal)
    return await unlessAborted(this.#mounted.repo.sweeper.indexVersion(), signal)
  }

  async *repoGc(options: GcOptions = {}): AsyncGenerator<GcKey> {
    const { gc, repo } = this.#running
    if (this.#isCollecting) throw new ClusterError('IPFS_FAILED', { why: 'garbage collection is already running' })
    this.#isCollecting = true
    using running = new DisposableStack()
    running.defer(() => {
      this.#isCollecting = false
    })
    this.#changed()
    using deadline = this.#deadline(0, () => new Error('no limit'), options)
    using kept = gc.begin()
    // No collection is running, so there is nothing to wait for.
    for (const cid of options.keep ?? []) void kept.hold(keyOf(parseCid(cid)))
    for await (const key of gc.collect(deadline.signal, options)) yield { key: cidOfKey(key).toString(), error: '' }
    options.onSwept?.()
    const compacted = repo.sweeper.compact(options.isForced)
    compacted.catch((err: unknown) => this.#logger.warn('cannot free the disk space of removed blocks', { err }))
    using wait = new Deadline(this.#clock, options.isForced ? 0 : COMPACTION_WAIT_MS, deadline)
    await unlessAborted(compacted, wait.signal).catch((err: unknown) => {
      if (!wait.hasPassed) throw err
    })
    options.onSpace?.(repo.sweeper.space)
  }

  async resolve(path: string, options: ResolveNameOptions = {}): Promise<CidText> {
    const known = plainPath(path)
    if (known.cid !== undefined) return known.cid
    const ms = this.#config.ipfs_request_timeout
    const why = `cannot resolve ${path}: no node has sent its directories within ${formatGoDuration(ms)}. Check the path, and start a node that has the content`
    using deadline = this.#deadline(ms, () => new ClusterError('IPFS_FAILED', { why }), options)
    const { signal } = deadline
    if (!known.path.startsWith('/ipns/')) return await resolveSubPath(known.path, this.#lookupOf(signal, options))
    const lookup = this.#nameLookups.run(() => this.resolveName(known.path, { ...options, signal }))
    return (await unlessAborted(lookup, signal)).cid
  }

  async resolveName(path: string, options: ResolveNameOptions = {}): Promise<ResolvedName> {
    using deadline = this.#requestDeadline(`resolve ${path}`, options)
    return await lookUpName(path, this.#lookupOf(deadline.signal, options))
  }

  #lookupOf(signal: AbortSignal, { maySearch }: ResolveNameOptions): NameLookup {
    return {
      signal,
      canSearch: this.canSearch,
      maySearch,
      network: () => this.#network(),
      readLocal: (cid) => this.#readLocal(cid),
      fetcherOf: (root, search) => this.#fetcherOf(root, search),
    }
  }

  async blockPut(blocks: AsyncIterable<Block>, options: BlockPutOptions = {}): Promise<void> {
    const { repo, gc } = this.#running
    const { outset } = repo
    using work = gc.begin()
    const buffered: StoredBlock[] = []
    let bytes = 0
    let empty = true
    using loans = new Loans()
    const store = async (): Promise<void> => {
      bytes = 0
      using _ = loans.move()
      await this.#store(buffered.splice(0))
    }
    using deadline = this.#deadline(0, () => new Error('no limit'), options)
    for await (const { cid: text, data } of untilAborted(blocks, deadline.signal)) {
      empty = false
      loans.add(data)
      const cid = parseCid(text)
      if (!options.isHashed && !isDataOf(cid, data)) {
        throw new ClusterError('IPFS_FAILED', { why: `the data of block ${text} does not match its CID` })
      }
      if (isIdentity(cid)) continue
      const key = keyOf(cid)
      await work.hold(key)
      buffered.push({ key, data })
      bytes += data.length
      if (bytes >= WRITE_BYTES) await store()
    }
    if (empty) throw new ClusterError('BAD_REQUEST', { why: 'BlockStream: no blocks to peek in blocks channel' })
    await store()
    // Call fsync before acknowledging the added blocks. Pinning calls fsync too, but pinning may happen much later, and
    // the power could fail before then.
    await repo.sync(outset)
    this.#changed()
  }

  async blockSizes(cids: readonly CidText[], { signal }: AbortOptions = {}): Promise<readonly (number | undefined)[]> {
    signal?.throwIfAborted()
    const parsed = cids.map((cid) => parseCid(cid))
    const stats = await this.#mounted.repo.stats(parsed.map(keyOf))
    return parsed.map((cid, i) => (isIdentity(cid) ? cid.multihash.size : stats[i]?.size))
  }

  async mayHaveLostBlocks(): Promise<boolean> {
    return await this.#mounted.repo.mayHaveLostBlocks()
  }

  async blockGet(text: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    const cid = parseCid(text)
    using deadline = this.#requestDeadline(`block/get ${text}`, options)
    return await (options.isOffline ? this.#getOffline : this.#get)(cid, deadline.signal)
  }

  async blockGetRun(
    cids: readonly CidText[],
    options: { readonly bytesMax: number } & AbortOptions,
  ): Promise<BlockRun> {
    options.signal?.throwIfAborted()
    const parsed = cids.map((cid) => parseCid(cid))
    const inline = parsed.findIndex(isIdentity)
    if (inline === 0) return [parsed[0]?.multihash.digest]
    return await this.#running.repo.getRun(
      parsed.slice(0, inline < 0 ? undefined : inline).map(keyOf),
      options.bytesMax,
    )
  }

  async readBack(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: ReadBackOptions = {}): Promise<ReadBack> {
    const { repo, exchange, gc } = this.#mounted
    using deadline = this.#deadline(0, () => new Error('no limit'), options)
    await gc.afterRemoval()
    let distrusting: Promise<void> | undefined
    const distrust = async () => {
      // A disk that takes no write must not stop a check. Until a restart, the pins are distrusted all the same.
      if (await repo.pin(canonicalCid(pin.cid))) await repo.distrustPins().catch(() => {})
    }
    const disk = diskOf(repo, exchange, this.#clock, () => (distrusting ??= distrust()))
    return await readBack(disk, pin, { ...options, signal: deadline.signal })
  }

  async scanBlocks(options: ScanOptions): Promise<boolean> {
    using deadline = this.#deadline(0, () => new Error('no limit'), options)
    return await this.#mounted.repo.scan({ ...options, signal: deadline.signal })
  }

  onBadBlock(listener: (block: BadBlock) => void): () => void {
    this.#badBlockListeners.add(listener)
    if (this.#unheard !== undefined) listener(this.#unheard)
    this.#unheard = undefined
    return () => void this.#badBlockListeners.delete(listener)
  }

  /** Loads and starts the routing code on first use. Undefined if this node does not use the IPFS network. */
  async #network(): Promise<Network | undefined> {
    if (!this.canSearch) return undefined
    const node = this.#running
    node.network ??= import('./network/network.ts').then(({ Network }) =>
      Network.start(this.#config, node.exchange, this.#clock, { routingLog: this.#routingLog, logger: this.#logger }),
    )
    return await node.network
  }

  #fetcherOf(root: CID, options: PinCallOptions, own?: Pick<PinFetcherDeps, 'onBytes' | 'hasOrigins'>): PinFetcher {
    const { exchange } = this.#running
    const network = this.canSearch ? () => this.#network() : undefined
    return new PinFetcher(root, options, { ...own, exchange, network, clock: this.#clock, logger: this.#logger })
  }

  #keepPeering(): void {
    const { peering = [] } = this.#config
    if (peering.length === 0 || this.#node === undefined) return
    void this.connectSwarms(peering)
    this.#peeringTimer = this.#clock.schedule(PEERING_INTERVAL_MS, () => this.#keepPeering())
  }

  /** The listeners decide what to do about a bad block. A node that is used without any, and so without a peer, refetches it. */
  #reportBadBlock(cid: CID, why: string, isNew: boolean): void {
    const block = { cid: cid.toString(), why, isNew }
    for (const listener of this.#badBlockListeners) listener(block)
    if (this.#badBlockListeners.size > 0) return
    this.#unheard = block
    if (this.#node !== undefined) void this.#refetch(cid, this.#node)
  }

  /** Any record may be lost, so all pins are marked as suspect until they are verified. */
  #onDatabaseDamage(why: string): void {
    this.#databaseFailures++
    // `#node` is undefined while the repository opens. In that case the repository marks the pins as suspect itself,
    // and they are verified after startup.
    const node = this.#node
    const now = this.#clock.monotonic()
    if (now < this.#nextVerifyAt) return
    this.#nextVerifyAt = now + VERIFY_INTERVAL_MS
    const { folder } = this.#config
    this.#logger.error(
      'the embedded IPFS repository is corrupt: verifying all pins and fetching missing blocks from other peers. Check the disk; `ipfs-cluster-ctl status --filter error` lists the pins that no peer can restore',
      { folder, why },
    )
    node?.repo
      .markPinsSuspect()
      .then(this.#onDoubt)
      .catch((err: unknown) =>
        this.#logger.error('failed to mark pins for verification: pins with missing blocks may be reported as pinned', {
          err,
        }),
      )
  }

  /** Refetches a corrupt block from other nodes. */
  async #refetch(cid: CID, { exchange }: Running): Promise<void> {
    const text = cid.toString()
    if (this.#refetching.has(text) || this.#refetching.size >= MAX_CONCURRENT_REFETCHES) return
    this.#refetching.add(text)
    using deadline = this.#deadline(this.#config.pin_timeout, () => new Error('timed out fetching the block'), {})
    try {
      await exchange.fetch(cid, deadline.signal)
      this.#logger.info('refetched a corrupt block', { cid: text })
    } catch (err) {
      this.#logger.warn('failed to refetch a corrupt block', { cid: text, err })
    } finally {
      this.#refetching.delete(text)
    }
  }

  async #hasPins(): Promise<boolean> {
    for await (const _ of this.#running.repo.pins()) return true
    return false
  }

  get #running(): Running {
    if (this.#node !== undefined) return this.#node
    if (this.#stopping.signal.aborted) throw new ClusterError('STOPPED', {})
    throw new ClusterError('IPFS_UNREACHABLE', { address: 'this process', why: 'the embedded IPFS is not running' })
  }

  /** For every answer that says what this node holds. Open files stay readable after an unmount, but are no replica. */
  get #mounted(): Running {
    const node = this.#running
    node.repo.assertInPlace()
    return node
  }

  /** Stores verified blocks, and passes them on to whoever waits for them. */
  readonly #store = async (blocks: readonly StoredBlock[]): Promise<void> => {
    const { repo, exchange } = this.#running
    using _ = borrowBuffers(blocks.map(({ data }) => data))
    if (blocks.length > 0) await repo.put(blocks)
    exchange.announce(blocks)
  }

  /** Reads a block locally, or fetches it from another node. */
  readonly #get = async (cid: CID, signal: AbortSignal): Promise<Uint8Array> => {
    signal.throwIfAborted()
    return (await this.#readLocal(cid)) ?? (await this.#running.exchange.fetch(cid, signal))
  }

  readonly #getOffline = async (cid: CID, signal: AbortSignal): Promise<Uint8Array> => {
    signal.throwIfAborted()
    const data = await this.#readLocal(cid)
    if (data === undefined) throw new ClusterError('CONTENT_NOT_HERE', { cid: cid.toString() })
    return data
  }

  async #getForWalk(
    cid: CID,
    isLeaf: boolean,
    signal: AbortSignal,
    options: { isOffline?: boolean },
    fetcher: PinFetcher,
  ): Promise<WalkedBlock> {
    signal.throwIfAborted()
    const data = await (options.isOffline ? this.#getOffline(cid, signal) : this.#readLocal(cid))
    return data === undefined ? fetcher.fetch(cid, isLeaf, signal) : { size: data.length, data }
  }

  async #readLocal(cid: CID): Promise<Uint8Array | undefined> {
    return isIdentity(cid) ? cid.multihash.digest : this.#running.repo.get(keyOf(cid))
  }

  #requestDeadline(what: string, options: AbortOptions): Deadline {
    const ms = this.#config.ipfs_request_timeout
    const why = `IPFS did not respond (${what}) within ${formatGoDuration(ms)}`
    return this.#deadline(ms, () => new ClusterError('IPFS_FAILED', { why }), options)
  }

  #deadline(ms: number, expired: () => Error, { signal }: AbortOptions): Deadline {
    const outer = signal === undefined ? this.#stopping.signal : AbortSignal.any([signal, this.#stopping.signal])
    return new Deadline(this.#clock, ms, { signal: outer, expired })
  }

  #changed(): void {
    const every = this.#config.informer_trigger_interval
    if (every === 0) return
    this.#changes++
    if (this.#changes < every) return
    this.#changes = 0
    this.#onManyChanges()
  }
}

// The port reads this mark. A user's wrapper or override lacks it, and so gets bytes that are never freed.
for (const method of ['blockPut', 'blockGetRun'] as const)
  Object.assign(EmbeddedConnector.prototype[method], { keepsNoBytes: true })

const statusOf = (depth: number): IpfsPinStatus => (depth === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive)

/** Whether a pin of depth `held` satisfies a request for depth `wanted`. Depth 0 (direct) satisfies only depth 0. */
const covers = (held: number, wanted: number): boolean => {
  if (held === 0 || wanted === 0) return held === wanted
  return held < 0 || (wanted > 0 && held >= wanted)
}

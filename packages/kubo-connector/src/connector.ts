import {
  configValue,
  dialOrigins,
  isIntact,
  plainPath,
  readBack,
  resolveName,
  rootOf,
  runByReading,
} from '@cluster/connector-kit'
import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type BlockRun,
  type CidText,
  type Clock,
  ClusterError,
  type ConnectOptions,
  errorText,
  type GcKey,
  type GcOptions,
  type IpfsConnector,
  type IpfsId,
  type IpfsPinStatus,
  isClusterError,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type Pin,
  type PinCallOptions,
  type PinLocalOptions,
  type PinOwner,
  type ReadBack,
  type ReadBackOptions,
  type RepoStat,
  type ResolvedName,
  type UnpinOptions,
} from '@cluster/interface'
import { type Batches, type Deadline, silentLogger, systemClock } from '@cluster/runtime'
import { measureDisk } from '@cluster/runtime/files'
import { canonicalCid, parseCid } from '@cluster/runtime/forms'
import { inParallel } from '@cluster/runtime/parallel'
import { multiaddr } from '@multiformats/multiaddr'
import * as z from 'zod'
import { type BlockLocation, flatfsSyncOf, locateBlocks, repoDirIn } from './block-location.ts'
import { BlockWriter, holdBlock, holdBlocks } from './blocks.ts'
import { proxiedPin } from './cluster-proxy.ts'
import type { IpfsHttpConfig } from './config.ts'
import { diskOf, expectPinnableRoot, type KuboDisk } from './disk.ts'
import { type Durability, durabilityOf } from './durability.ts'
import { endpointOf } from './endpoint.ts'
import { Flusher } from './flusher.ts'
import { nameSourceOf, resolved } from './name-source.ts'
import { NAME, nameOver } from './names.ts'
import { expectLocal, hasUndecodableBlock, type PinCall, pinAdd, pinUpdate } from './pin.ts'
import { PinList } from './pin-list.ts'
import { isPinnedAt, pinLs, pinLsCid, pinnedAmong, recursiveStatuses } from './pin-ls.ts'
import { PinNames } from './pin-names.ts'
import { Release } from './release.ts'
import { KuboRpc } from './rpc.ts'

/**
 * An offline pin fails after this long without progress. The timeout is needed even with `offline=true`: Kubo then
 * fails immediately only if the root block is missing, and still waits for any other missing block.
 */
const LOCAL_TIMEOUT_MS = 2_000
/** Maximum concurrent dials. A cluster can have dozens of peers with several addresses each. */
const PARALLEL_DIALS = 8
/** Kubo may be restarted with another datastore. */
const LOCATION_TTL_MS = 60_000
/** A caller with less room wants a single block. If that is small, Kubo sends it as fast as it confirms a file. */
const FILE_RUN_BYTES_MIN = 256 << 10

const identity = z.object({ ID: z.string(), Addresses: z.array(z.string()).nullish() })
const UINT64_MAX = 2n ** 64n - 1n
/** Kubo reports 2^64 - 1 for "no limit". JavaScript rounds that up to 2^64, which other programs would read as 0. */
const bytes = z.number().transform((count) => {
  const exact = BigInt(Math.round(count))
  return exact < UINT64_MAX ? exact : UINT64_MAX
})
const stat = z.object({ RepoSize: bytes, StorageMax: bytes })
const system = z.object({
  diskinfo: z.object({ free_space: z.number(), total_space: z.number() }),
  environment: z.object({ IPFS_PATH: z.string().optional() }).optional(),
})
const peerList = z.object({ Peers: z.array(z.object({ Peer: z.string() })).nullish() })
const peeringList = z.object({ Peers: z.array(z.object({ ID: z.string() })).nullish() })
const profileChange = z.object({ OldCfg: z.unknown() })
const collected = z.object({ Key: z.object({ '/': z.string() }).nullish(), Error: z.string().optional() })

export interface KuboConnectorOptions {
  config: IpfsHttpConfig
  clock?: Clock
  /** Default: nothing is logged. */
  log?: Logger
  /**
   * Called each time `informer_trigger_interval` pin or add operations have been made, so that the peer can refresh its
   * metrics.
   */
  onManyChanges?: () => void
}

/** What `KuboConnector.inspect` finds. A member is undefined if Kubo refuses to tell. */
export interface KuboFacts {
  readonly version: string | undefined
  /** Says that the version is too old, if it is. */
  readonly unsupported: string | undefined
  readonly durability: Durability
}

/** `API.Authorizations` can forbid single commands. */
function unlessRefused(err: unknown): undefined {
  if (!isClusterError(err, 'IPFS_FAILED')) throw err
}

const notStored = (cid: CidText) =>
  new ClusterError('IPFS_FAILED', {
    why: `no peer of the cluster behind the IPFS proxy holds ${cid} yet: \`pin explain\` in that cluster says why`,
  })

async function freeBytesIn(folder: string): Promise<bigint | undefined> {
  const { total, free } = await measureDisk(folder).catch((cause: unknown) => {
    const why = `cannot measure the disk of Kubo's blocks: ${errorText(cause)}. Check ipfs_connector.ipfshttp.blocks_disk`
    throw new ClusterError('IPFS_FAILED', { why }, { cause })
  })
  // Some FUSE file systems report no sizes.
  return total === 0 ? undefined : BigInt(free)
}

/** Connects to a Kubo daemon through its HTTP RPC API. */
export class KuboConnector implements IpfsConnector {
  /** In Kubo, pinning and garbage collection share a lock. */
  readonly pinsHoldUpGc = true
  readonly keepsPins: boolean
  readonly refusesStrangers: boolean
  readonly pinTimeoutMs: number
  readonly #config: IpfsHttpConfig
  readonly #clock: Clock
  readonly #log: Logger
  readonly #rpc: KuboRpc
  readonly #onManyChanges: () => void
  #changes = 0
  #location: { readonly where: BlockLocation; readonly until: number } | undefined
  readonly #release: Release
  readonly #disk: KuboDisk
  readonly #blocks: BlockWriter
  readonly #flusher: Flusher
  /** The nodes that this connector has added to Kubo's peering list. It removes no others, which may be a user's. */
  readonly #peered = new Set<PeerId>()
  readonly #names: PinNames
  readonly #recursive: PinList
  readonly #direct: PinList
  readonly #statuses: Batches<CidText, IpfsPinStatus>

  /** Does not connect yet. Throws BAD_REQUEST for an invalid address. */
  constructor({ config, clock = systemClock, log = silentLogger, onManyChanges }: KuboConnectorOptions) {
    const endpoint = endpointOf(config.node_multiaddress)
    if (endpoint === undefined)
      throw new ClusterError('BAD_REQUEST', { why: `invalid node_multiaddress: ${config.node_multiaddress}` })
    this.#config = config
    this.keepsPins = config.unpin_disable
    this.refusesStrangers = config.private_swarm
    this.pinTimeoutMs = config.pin_timeout
    this.#clock = clock
    this.#log = log
    this.#onManyChanges = onManyChanges ?? (() => {})
    const { node_multiaddress: address, authorization } = config
    this.#rpc = new KuboRpc({ endpoint, address, authorization, clock, log })
    const deps = { rpc: this.#rpc, clock, timeoutMs: config.ipfs_request_timeout }
    this.#release = new Release(deps)
    this.#flusher = new Flusher({ rpc: this.#rpc, clock, log, inspect: () => this.#durability({}) })
    this.#disk = diskOf(this.#rpc, this.#release, this.#flusher, deps.timeoutMs)
    this.#blocks = new BlockWriter(this.#rpc, this.#flusher)
    this.#names = new PinNames({ ...deps, release: this.#release })
    this.#recursive = new PinList(deps, 'recursive')
    this.#direct = new PinList(deps, 'direct')
    this.#statuses = recursiveStatuses(this.#rpc, deps.timeoutMs)
  }

  /** Does not wait for the daemon, which may start later. */
  async start(): Promise<void> {}

  /** Aborts all calls in progress. */
  async stop(): Promise<void> {
    this.#rpc.close()
    this.#flusher.stop()
  }

  async id(options: AbortOptions = {}): Promise<IpfsId> {
    const { ID, Addresses } = await this.#json('id', identity, options)
    return { id: ID, addresses: (Addresses ?? []).filter((text) => this.#isAddress(text)), error: '' }
  }

  outageCount(): number {
    return this.#rpc.outages
  }

  /** Finds out whether the daemon's version and datastore are fit for a cluster. */
  async inspect(options: AbortOptions = {}): Promise<KuboFacts> {
    const { version, unsupported } = (await this.#release.capabilities(options).catch(unlessRefused)) ?? {}
    const durability = await this.#durability(options)
    const isOutdated = durability.by === 'kubo' && flatfsSyncOf(await this.#loadedConfig(options)) === false
    return { version, unsupported, durability: isOutdated ? { by: 'nobody', mayNeedRestart: true } : durability }
  }

  /**
   * The config that Kubo has in memory, which only the dry run of a profile shows. It lacks the edits of the file since
   * the start, unless `ipfs config` has changed anything after them.
   */
  async #loadedConfig(options: AbortOptions): Promise<unknown> {
    const path = 'config/profile/apply?dry-run=true&arg=server'
    return (await this.#json(path, profileChange, options).catch(unlessRefused))?.OldCfg
  }

  async pin(pin: Pin, options: PinCallOptions & PinLocalOptions = {}): Promise<void> {
    const cid = canonicalCid(pin.cid)
    if (pin.maxDepth !== 0 && this.#blocks.held.takePinned(cid)) return
    const isPinned = await this.#isPinned(cid, pin.maxDepth, options)
    // A pin that exists may be as new: a user's, or that of an attempt which was interrupted before its flush.
    if (isPinned) return this.#flusher.flush(options)
    if (options.isOffline && this.#blocks.held.take(cid)) return this.#pin(pin, cid, { ...options, isHeld: true })
    await this.#flusher.alongside(options, (onProgress) => this.#pin(pin, cid, { ...options, onProgress }))
  }

  async #pin(pin: Pin, cid: CidText, options: PinCallOptions & PinLocalOptions & { isHeld?: true }): Promise<void> {
    this.#changed()
    void dialOrigins(pin, (address) => this.#dialOrigin(address, options), this.#clock, options)
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: this.#config.pin_timeout }
    if (options.isOffline && !options.isHeld) await expectLocal(call, cid, { ...options, depth: pin.maxDepth })
    const [direct] = pin.maxDepth === 0 ? [] : (await this.#usersDirect([cid], options)).values()
    const name = direct === undefined ? NAME : nameOver(direct)
    // `pin/update` always pins recursively and copies the name of the old pin. So use it only if the new pin should be
    // recursive and should have the cluster's usual pin name.
    const mayUpdate = pin.maxDepth !== 0 && !options.isOffline && direct === undefined
    const from = pin.pinUpdate === undefined || !mayUpdate ? undefined : canonicalCid(pin.pinUpdate)
    // Older Kubo versions take up to a day to announce content that was pinned offline, so pin online on those
    // versions. This fetches nothing, because all blocks are stored locally.
    const isOffline = options.isOffline === true && (await this.#release.capabilities(options)).announcesOffline
    try {
      if (from !== undefined && (await this.#names.isPlain(from, options))) await pinUpdate(call, from, cid, options)
      else await pinAdd(call, [cid], { ...options, isOffline, depth: pin.maxDepth, name })
    } catch (cause) {
      throw await this.#pinFailure(cause, call, pin, options)
    } finally {
      // Pinning the CID again would rename its pin, and so lose the name of a user's direct pin.
      this.#recursive.requested([cid])
    }
    if (this.listsPendingPins && !isOffline) await this.#awaitStored(pin, options)
    if (pin.maxDepth !== 0) this.#recursive.grown(1)
    this.#changed()
  }

  get listsPendingPins(): boolean {
    return this.#rpc.isClusterProxy
  }

  /** A cluster's proxy answers an online pin before it is stored. That cluster's `pin_timeout` ends a stalled one. */
  async #awaitStored({ cid, maxDepth }: Pin, options: PinCallOptions): Promise<void> {
    options.onProgress?.({ blocks: undefined, bytes: undefined })
    let state = await this.#proxiedPin(cid, maxDepth, options)
    while (state === 'pending') state = await this.#proxiedPin(cid, maxDepth, options)
    if (state === 'unpinned') throw notStored(cid)
  }

  async expectStored({ cid, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>, options: AbortOptions = {}): Promise<void> {
    let state = await this.#proxiedPin(cid, maxDepth, options)
    if (state === 'unpinned' && maxDepth === 0) state = await this.#proxiedPin(cid, -1, options)
    if (state === undefined || state === 'stored') return
    if (state !== 'unknown') throw notStored(cid)
    const why = `the IPFS proxy at ${this.#config.node_multiaddress} does not say whether its cluster holds ${cid}. A Go peer never does, and no peer does for a sharded pin: replace the proxy's peer, or allocate the pin to another peer`
    throw new ClusterError('IPFS_FAILED', { why })
  }

  #proxiedPin(cid: CidText, maxDepth: number, { signal }: AbortOptions) {
    return proxiedPin(this.#rpc, { cid: canonicalCid(cid), maxDepth }, this.#config.ipfs_request_timeout, signal)
  }

  async #isPinned(cid: CidText, depth: number, options: PinLocalOptions): Promise<boolean> {
    if (depth !== 0 && (await this.#recursive.mayHave([cid], options)).length === 0) return false
    // Look up this CID on its own, not in a batch: it is usually not pinned yet, and Kubo ends a batched lookup at the
    // first CID that is not pinned.
    const timeoutMs = this.#config.ipfs_request_timeout
    const status = await pinLsCid(this.#rpc, cid, depth, timeoutMs, options.signal, { requiresStored: true })
    return isPinnedAt(depth, status)
  }

  async #usersDirect(cids: readonly CidText[], options: PinLocalOptions): Promise<ReadonlyMap<CidText, string>> {
    return this.#names.usersDirect(await this.#direct.mayHave(cids, options), options)
  }

  /** Returns the error to throw for a failed pin request. */
  async #pinFailure(cause: unknown, call: PinCall, pin: Pin, options: PinCallOptions): Promise<unknown> {
    // A codec's message can quote the content, and so look like a failed write.
    const isWrite = isClusterError(cause, 'IPFS_NO_SPACE') || isClusterError(cause, 'IPFS_READ_ONLY')
    if (!isWrite && !isClusterError(cause, 'IPFS_FAILED')) return cause
    if (!(await this.#rejects(call, pin, isWrite ? { ...options, isOffline: true } : options))) return cause
    return new ClusterError('IPFS_REJECTED', { why: cause.data.why }, { cause })
  }

  /** Whether a pin has failed because of its content. A corrupt block is undecodable too, but can be repaired. */
  async #rejects(call: PinCall, pin: Pin, options: PinCallOptions): Promise<boolean> {
    const cid = canonicalCid(pin.cid)
    const walk = { ...options, depth: pin.maxDepth }
    try {
      if (!(await hasUndecodableBlock(call, cid, walk))) return false
      if ((await this.readBack(pin, { ...options, isWhole: true })).hasCorruptBlock) return false
      // Rejected content may be collected, so rule out a passing failure, such as a lack of file descriptors.
      return await hasUndecodableBlock(call, cid, { ...walk, isOffline: true })
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#log.debug('cannot find out whether IPFS rejects the content of a pin', { cid: pin.cid, err })
      return false
    }
  }

  async pinLocal(cids: readonly CidText[], options: PinLocalOptions = {}): Promise<void> {
    const all = cids.map(canonicalCid)
    const unflushed = all.filter((cid) => !this.#blocks.held.take(cid))
    await this.#pinLocal(all, options)
    if (unflushed.length > 0) await this.#flusher.flush(options)
  }

  async #pinLocal(all: readonly CidText[], options: PinLocalOptions): Promise<void> {
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: LOCAL_TIMEOUT_MS }
    // Skip CIDs that are already pinned; Kubo would remove those pins and recreate them under another name.
    const maybe = await this.#recursive.mayHave(all, options)
    const pinned = await pinnedAmong(this.#rpc, maybe, this.#config.ipfs_request_timeout, options.signal)
    const missing = all.filter((cid) => !pinned.has(cid))
    if (missing.length === 0) return
    // Older Kubo versions take up to a day to announce content that was pinned offline.
    if (!(await this.#release.capabilities(options)).announcesOffline)
      throw new ClusterError('IPFS_FAILED', {
        why: 'cannot pin offline: this Kubo version would not announce the content',
      })
    const direct = await this.#usersDirect(missing, options)
    const plain = missing.filter((cid) => !direct.has(cid))
    const pinOptions = { ...options, depth: -1, isOffline: true }
    if (plain.length > 0) await pinAdd(call, plain, { ...pinOptions, name: NAME })
    for (const [cid, name] of direct) await pinAdd(call, [cid], { ...pinOptions, name: nameOver(name) })
    this.#recursive.grown(missing.length)
    this.#changed(missing.length)
  }

  async unpin(cid: CidText, options: UnpinOptions = {}): Promise<void> {
    if (this.keepsPins) {
      throw new ClusterError('IPFS_FAILED', { why: 'ipfs unpinning is disallowed by configuration on this peer' })
    }
    const name = this.#names.toRestore(canonicalCid(cid))
    if (name !== undefined || options.keepsBlock) {
      await expectPinnableRoot(this.#rpc, cid, this.#config.ipfs_request_timeout, options.signal)
      // The CID will be pinned directly after this unpin. Protect its root block from garbage collection in between.
      await holdBlock(this.#rpc, cid, options)
    }
    await this.#pinRm(cid, options)
    if (name === undefined) return
    // Restoring the direct pin must not be cancelled, so don't pass the signal.
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: LOCAL_TIMEOUT_MS }
    await pinAdd(call, [canonicalCid(cid)], { depth: 0, name, isOffline: true })
    this.#names.restored(canonicalCid(cid))
  }

  unpinTemporary(cid: CidText, options: AbortOptions = {}): Promise<void> {
    return this.#pinRm(cid, options)
  }

  async #pinRm(cid: CidText, { signal }: AbortOptions): Promise<void> {
    this.#blocks.held.release(canonicalCid(cid))
    const path = `pin/rm?arg=${canonicalCid(cid)}`
    using deadline = this.#rpc.deadline(path, this.#config.unpin_timeout, signal)
    const isExpectedError = (message: string) => message.endsWith('not pinned or pinned indirectly')
    await this.#rpc.bytes({ path, deadline, kind: 'long', isExpectedError })
  }

  pinLsCid(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: AbortOptions = {}): Promise<IpfsPinStatus> {
    if (pin.maxDepth !== 0) return this.#statuses.call(canonicalCid(pin.cid), options)
    return pinLsCid(this.#rpc, canonicalCid(pin.cid), pin.maxDepth, this.#config.ipfs_request_timeout, options.signal)
  }

  ownerOf(cid: CidText, options: AbortOptions = {}): Promise<PinOwner | undefined> {
    return this.#names.ownerOf(canonicalCid(cid), options)
  }

  namedPins(options: AbortOptions = {}): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    return this.#names.named(options)
  }

  pinLs(options: AbortOptions = {}): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    return pinLs(this.#rpc, this.#config.ipfs_request_timeout, options.signal)
  }

  async connectSwarms(addresses: readonly MultiaddrText[], options: ConnectOptions = {}): Promise<void> {
    if (options.isLasting) await this.#peerWith(addresses, options)
    using deadline = this.#rpc.deadline('swarm/connect', this.#config.ipfs_request_timeout, options.signal)
    await inParallel(addresses, PARALLEL_DIALS, async (address) => {
      if (!deadline.signal.aborted) await this.#dial(address, deadline)
    })
  }

  /** Resolves to the error, if there is one. */
  async #dial(address: MultiaddrText, deadline: Deadline): Promise<unknown> {
    try {
      await this.#rpc.bytes({ path: `swarm/connect?arg=${encodeURIComponent(address)}`, deadline, kind: 'long' })
      this.#log.debug('IPFS connected to a peer', { address })
      return undefined
    } catch (err) {
      this.#log.debug('IPFS could not connect to a peer', { address, err })
      return err
    }
  }

  async #dialOrigin(address: MultiaddrText, { signal }: AbortOptions) {
    using deadline = this.#rpc.deadline('swarm/connect', this.#config.ipfs_request_timeout, signal)
    const err = await this.#dial(address, deadline)
    // Only Kubo's own verdict says something about the origin: a request that does not reach Kubo says nothing.
    const verdict = isClusterError(err, 'IPFS_FAILED') ? err.data.why.split('Code: 500. Message: ')[1] : undefined
    if (verdict === undefined || verdict.includes('dial to self')) return undefined
    return { reason: 'failed', detail: verdict.replace(/^.*all dials failed\s+\* /s, '') } as const
  }

  async releaseSwarms(nodes: readonly PeerId[], options: AbortOptions = {}): Promise<void> {
    const own = nodes.filter((node) => this.#peered.delete(node))
    if (own.length === 0) return
    const path = `swarm/peering/rm?${own.map((node) => `arg=${encodeURIComponent(node)}`).join('&')}`
    using deadline = this.#rpc.deadline(path, this.#config.ipfs_request_timeout, options.signal)
    try {
      await this.#rpc.bytes({ path, deadline, kind: 'short' })
    } catch (err) {
      this.#log.debug('cannot remove nodes from the IPFS peering list', { nodes: own, err })
    }
  }

  async swarmPeers(options: AbortOptions = {}): Promise<readonly PeerId[]> {
    const { Peers } = await this.#json('swarm/peers', peerList, options)
    return (Peers ?? []).map(({ Peer }) => Peer)
  }

  /**
   * Returns the connected peers that Kubo is sure to ask for blocks. Since 0.36, Kubo requests blocks only from three
   * kinds of peers: those on the same private network, those that have sent it content before, and those in its peering
   * list. The peering list is lost when Kubo stops.
   */
  async askedPeers(options: AbortOptions = {}): Promise<readonly PeerId[]> {
    const connected = await this.swarmPeers(options)
    try {
      const { Peers } = await this.#json('swarm/peering/ls', peeringList, options)
      const peered = new Set(Peers?.map(({ ID }) => ID))
      return connected.filter((peer) => peered.has(peer))
    } catch (err) {
      // Kubo versions before 0.11 have no peering list, and request blocks from all connected peers.
      if (isClusterError(err, 'IPFS_FAILED')) return connected
      throw err
    }
  }

  async #peerWith(addresses: readonly MultiaddrText[], options: AbortOptions): Promise<void> {
    const path = `swarm/peering/add?${addresses.map((address) => `arg=${encodeURIComponent(address)}`).join('&')}`
    using deadline = this.#rpc.deadline(path, this.#config.ipfs_request_timeout, options.signal)
    try {
      const { Peers } = await this.#json('swarm/peering/ls', peeringList, options)
      for (const node of addresses.map((address) => address.replace(/.*\/p2p\//, '')))
        if (!Peers?.some(({ ID }) => ID === node)) this.#peered.add(node)
      await this.#rpc.bytes({ path, deadline, kind: 'short' })
    } catch (err) {
      this.#log.debug('cannot add the IPFS nodes of the other cluster members to the IPFS peering list', {
        addresses,
        err,
      })
    }
  }

  async configKey(path: string, options: AbortOptions = {}): Promise<unknown> {
    return configValue(path, await this.#json('config/show', z.record(z.string(), z.unknown()), options))
  }

  async repoStat(options: AbortOptions = {}): Promise<RepoStat> {
    const { RepoSize, StorageMax } = await this.#json('repo/stat?size-only=true', stat, options)
    return { repoSize: RepoSize, storageMax: StorageMax }
  }

  /** Returns the free space on the disk that holds the blocks, if it is known (docs/internals/capacity.md#kubos-disk). */
  async freeBytes(options: AbortOptions = {}): Promise<bigint | undefined> {
    const { blocks_disk } = this.#config
    if (blocks_disk !== undefined) return blocks_disk === 'none' ? undefined : freeBytesIn(blocks_disk)
    const reported = await this.#system(options)
    if (this.#location === undefined || this.#clock.monotonic() >= this.#location.until) {
      const where = await this.#locate(await this.#kuboConfig(options), reported, options)
      this.#location = { where, until: this.#clock.monotonic() + LOCATION_TTL_MS }
    }
    const { where } = this.#location
    if (where === 'unknown') return undefined
    if (where !== 'repository') return freeBytesIn(where.folder)
    if (reported === undefined) return undefined
    // `free_space` includes space reserved for root. In Kubo 0.43, `total_space` is the space available to other users.
    return BigInt(Math.min(reported.diskinfo.free_space, reported.diskinfo.total_space))
  }

  /** Kubo also fails this call if it was started with `--repo-dir`, and its default repository does not exist. */
  #system(options: AbortOptions) {
    return this.#json('diag/sys', system, options).catch(unlessRefused)
  }

  #kuboConfig(options: AbortOptions): Promise<unknown> {
    return this.#json('config/show', z.unknown(), options).catch(unlessRefused)
  }

  async #locate(config: unknown, reported: z.output<typeof system> | undefined, { signal }: AbortOptions) {
    const repoDir = repoDirIn(await this.#rpc.commandLine(signal))
    return await locateBlocks(config, reported?.environment?.IPFS_PATH ?? '', repoDir)
  }

  async #durability(options: AbortOptions): Promise<Durability> {
    const config = await this.#kuboConfig(options)
    const { blocks_disk } = this.#config
    const locate = async () => this.#locate(config, await this.#system(options), options)
    return durabilityOf(config, blocks_disk === 'none' ? undefined : blocks_disk, locate)
  }

  /** Kubo keeps blocks by a temporary pin. */
  get canKeepBlocks(): boolean {
    return true
  }

  async *repoGc(options: GcOptions = {}): AsyncGenerator<GcKey> {
    const path = 'repo/gc?stream-errors=true'
    using deadline = this.#rpc.deadline(path, this.#config.repogc_timeout, options.signal)
    using _ = await holdBlocks(this.#rpc, options.keep ?? [], options.onHold, deadline)
    this.#changed()
    for await (const batch of this.#rpc.objects(collected, { path, deadline, kind: 'long' })) {
      for (const { Key, Error: error } of batch) {
        yield { key: Key == null ? undefined : canonicalCid(Key['/']), error: error ?? '' }
      }
    }
  }

  async resolve(path: string, options: AbortOptions = {}): Promise<CidText> {
    const known = plainPath(path)
    if (known.cid !== undefined) return known.cid
    const { Path } = await this.#json(`resolve?arg=${encodeURIComponent(known.path)}`, resolved, options)
    return rootOf(Path)
  }

  async resolveName(path: string, { signal }: AbortOptions = {}): Promise<ResolvedName> {
    using deadline = this.#rpc.deadline(`resolve ${path}`, this.#config.ipfs_request_timeout, signal)
    return await resolveName(path, nameSourceOf(this.#rpc, deadline), deadline.signal)
  }

  async blockPut(blocks: AsyncIterable<Block>, options: BlockPutOptions = {}): Promise<void> {
    // A caller that passes `onHold` removes the temporary pins with `unpin`, which `unpin_disable` forbids.
    const { onHold, ...others } = options
    try {
      await this.#blocks.put(blocks, this.keepsPins ? others : options)
    } catch (cause) {
      throw await this.#putFailure(cause, options)
    }
    this.#changed()
  }

  /** An old Kubo's own message, such as "empty car, no roots", blames the content. */
  async #putFailure(cause: unknown, options: AbortOptions): Promise<unknown> {
    if (!isClusterError(cause, 'IPFS_FAILED')) return cause
    const { unsupported } = (await this.#release.capabilities(options).catch(() => undefined)) ?? {}
    if (unsupported === undefined) return cause
    return new ClusterError('IPFS_FAILED', { why: `${unsupported}, so upgrade it (${cause.data.why})` }, { cause })
  }

  blockSizes(cids: readonly CidText[], options: AbortOptions = {}): Promise<readonly (number | undefined)[]> {
    return this.#disk.sizes(cids, options.signal)
  }

  async blockGet(cid: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    const { isOffline = false, signal } = options
    const data = await this.#disk[isOffline ? 'read' : 'fetch'](parseCid(cid), signal)
    if (typeof data === 'string' || (isOffline && !isIntact(parseCid(cid), data)))
      throw new ClusterError('CONTENT_NOT_HERE', { cid })
    return data
  }

  async blockGetRun(
    cids: readonly CidText[],
    { bytesMax, signal }: { readonly bytesMax: number } & AbortOptions,
  ): Promise<BlockRun> {
    // The peer's regular calls of `freeBytes` find the location.
    const where = bytesMax < FILE_RUN_BYTES_MIN ? undefined : this.#location?.where
    const run = typeof where === 'object' ? await this.#disk.readFiles(where.folder, cids, bytesMax, signal) : []
    if (run.length > 0) return run
    const read = async (text: CidText) => {
      const cid = parseCid(text)
      const data = await this.#disk.read(cid, signal)
      return typeof data !== 'string' && isIntact(cid, data) ? data : undefined
    }
    return await runByReading(read, this.#clock, cids, bytesMax)
  }

  readBack(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: ReadBackOptions = {}): Promise<ReadBack> {
    return readBack(this.#disk, pin, options)
  }

  async #json<S extends z.ZodType>(path: string, schema: S, options: AbortOptions): Promise<z.output<S>> {
    using deadline = this.#rpc.deadline(path, this.#config.ipfs_request_timeout, options.signal)
    return await this.#rpc.json(schema, { path, deadline, kind: 'short' })
  }

  #isAddress(text: string): boolean {
    try {
      multiaddr(text)
      return true
    } catch (err) {
      this.#log.warn('IPFS reported an invalid address', { address: text, err })
      return false
    }
  }

  #changed(count = 1): void {
    const every = this.#config.informer_trigger_interval
    if (every === 0) return
    this.#changes += count
    if (this.#changes < every) return
    this.#changes = 0
    this.#onManyChanges()
  }
}

// The port reads this mark. A user's wrapper or override lacks it, and so gets bytes that are never freed.
for (const method of ['blockPut', 'blockGetRun'] as const)
  Object.assign(KuboConnector.prototype[method], { keepsNoBytes: true })

import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type CidText,
  type Clock,
  ClusterError,
  type ConnectOptions,
  type GcKey,
  type IpfsConnector,
  type IpfsId,
  IpfsPinStatus,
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
  type UnpinOptions,
} from '@cluster/interface'
import { canonicalCid, parseCid } from '@cluster/interface/forms'
import { type Batches, silentLogger, systemClock } from '@cluster/runtime'
import { multiaddr } from '@multiformats/multiaddr'
import * as z from 'zod'
import type { IpfsHttpConfig } from '../config.ts'
import { configValue } from '../config-value.ts'
import { type BlockDisk, isIntact } from '../dag/block-disk.ts'
import { readBack } from '../dag/read-back.ts'
import { plainPath, rootOf } from '../path.ts'
import { blockPut, holdBlock } from './blocks.ts'
import { blockGet, diskOf, expectPinnableRoot, readBlock } from './disk.ts'
import { endpointOf } from './endpoint.ts'
import { NAME, nameOver } from './names.ts'
import { expectHere, pinAdd, pinUpdate } from './pin.ts'
import { PinList } from './pin-list.ts'
import { pinLs, pinLsCid, pinnedAmong, recursiveStatuses } from './pin-ls.ts'
import { PinNames } from './pin-names.ts'
import { Release } from './release.ts'
import { KuboRpc } from './rpc.ts'

const MAX_ORIGINS = 10
/**
 * Milliseconds without a new block. The limit is needed although Kubo is told to be offline: then it only checks that
 * the root exists, and waits for the other blocks.
 */
const LOCAL_TIMEOUT_MS = 2_000
/** How many connections are opened at the same time. A cluster has dozens of members with several addresses each. */
const PARALLEL_DIALS = 8

const identity = z.object({ ID: z.string(), Addresses: z.array(z.string()).nullish() })
const UINT64_MAX = 2n ** 64n - 1n
/** Kubo writes 2^64 - 1 for "no limit". JavaScript rounds that up to 2^64, which other programs would read as 0. */
const bytes = z.number().transform((count) => {
  const exact = BigInt(Math.round(count))
  return exact < UINT64_MAX ? exact : UINT64_MAX
})
const stat = z.object({ RepoSize: bytes, StorageMax: bytes })
const system = z.object({ diskinfo: z.object({ free_space: z.number(), total_space: z.number() }) })
const peerList = z.object({ Peers: z.array(z.object({ Peer: z.string() })).nullish() })
const peeringList = z.object({ Peers: z.array(z.object({ ID: z.string() })).nullish() })
const resolved = z.object({ Path: z.string() })
const collected = z.object({ Key: z.object({ '/': z.string() }).nullish(), Error: z.string().optional() })

export interface KuboConnectorOptions {
  config: IpfsHttpConfig
  clock?: Clock
  /** Default: nothing is logged. */
  log?: Logger
  /** Called after every `informer_trigger_interval` pins and adds, because the metrics have changed. */
  onManyChanges?: () => void
}

/** Uses a Kubo daemon through its HTTP RPC. */
export class KuboConnector implements IpfsConnector {
  /** In Kubo, pinning and garbage collection share a lock. */
  readonly pinsHoldUpGc = true
  readonly keepsPins: boolean
  readonly pinTimeoutMs: number
  readonly #config: IpfsHttpConfig
  readonly #clock: Clock
  readonly #log: Logger
  readonly #rpc: KuboRpc
  readonly #onManyChanges: () => void
  #changes = 0
  readonly #release: Release
  readonly #disk: BlockDisk
  readonly #names: PinNames
  readonly #recursive: PinList
  readonly #direct: PinList
  readonly #statuses: Batches<CidText, IpfsPinStatus>

  /** Does not connect yet. Throws BAD_REQUEST for an address that is not valid. */
  constructor({ config, clock = systemClock, log = silentLogger, onManyChanges }: KuboConnectorOptions) {
    const endpoint = endpointOf(config.node_multiaddress)
    if (endpoint === undefined)
      throw new ClusterError('BAD_REQUEST', { why: `no address: ${config.node_multiaddress}` })
    this.#config = config
    this.keepsPins = config.unpin_disable
    this.pinTimeoutMs = config.pin_timeout
    this.#clock = clock
    this.#log = log
    this.#onManyChanges = onManyChanges ?? (() => {})
    const { node_multiaddress: address, authorization } = config
    this.#rpc = new KuboRpc({ endpoint, address, authorization, clock, log })
    const asking = { rpc: this.#rpc, clock, timeoutMs: config.ipfs_request_timeout }
    this.#release = new Release(asking)
    this.#disk = diskOf(this.#rpc, this.#release, asking.timeoutMs)
    this.#names = new PinNames({ ...asking, release: this.#release })
    this.#recursive = new PinList(asking, 'recursive')
    this.#direct = new PinList(asking, 'direct')
    this.#statuses = recursiveStatuses(this.#rpc, asking.timeoutMs)
  }

  /** Does not wait for the daemon, which may start later. */
  async start(): Promise<void> {}

  /** Ends all running calls. */
  async stop(): Promise<void> {
    this.#rpc.close()
  }

  async id(options: AbortOptions = {}): Promise<IpfsId> {
    const { ID, Addresses } = await this.#json('id', identity, options)
    return { id: ID, addresses: (Addresses ?? []).filter((text) => this.#isAddress(text)), error: '' }
  }

  async pin(pin: Pin, options: PinCallOptions = {}): Promise<void> {
    const cid = canonicalCid(pin.cid)
    const wanted = pin.maxDepth === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive
    // Most CIDs are new here, so that a request with others would answer nothing.
    const status = await pinLsCid(this.#rpc, cid, pin.maxDepth, this.#config.ipfs_request_timeout, options.signal)
    if (status === wanted) return
    this.#changed()
    if (pin.origins.length > 0 && !options.isOffline)
      void this.connectSwarms(pin.origins.slice(0, MAX_ORIGINS), options)
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: this.#config.pin_timeout }
    if (options.isOffline) await expectHere(call, cid, { ...options, depth: pin.maxDepth })
    const [direct] = pin.maxDepth === 0 ? [] : (await this.#names.usersDirect([cid], options)).values()
    const name = direct === undefined ? NAME : nameOver(direct)
    // An update makes a recursive pin, which gets the name of the old one.
    const mayUpdate = pin.maxDepth !== 0 && !options.isOffline && direct === undefined
    const from = pin.pinUpdate === undefined || !mayUpdate ? undefined : canonicalCid(pin.pinUpdate)
    // Older releases announce an offline pin only a day later. All its blocks were just found here, so none is fetched.
    const isOffline = options.isOffline === true && (await this.#release.abilities(options)).announcesOffline
    if (from !== undefined && (await this.#names.isPlain(from, options))) await pinUpdate(call, from, cid, options)
    else await pinAdd(call, [cid], { ...options, isOffline, depth: pin.maxDepth, name })
    this.#changed()
  }

  async pinLocal(cids: readonly CidText[], options: PinLocalOptions = {}): Promise<void> {
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: LOCAL_TIMEOUT_MS }
    // Leave out what is pinned already. Otherwise Kubo would remove these pins and make them again with another name.
    const all = cids.map(canonicalCid)
    const maybe = await this.#recursive.mayHave(all, options)
    const pinned = await pinnedAmong(this.#rpc, maybe, this.#config.ipfs_request_timeout, options.signal)
    const missing = all.filter((cid) => !pinned.has(cid))
    if (missing.length === 0) return
    // Old releases do not announce such content to the network at once, but only a day later.
    if (!(await this.#release.abilities(options)).announcesOffline)
      throw new ClusterError('IPFS_FAILED', { why: 'this release of Kubo announces nothing that is pinned offline' })
    const direct = await this.#names.usersDirect(await this.#direct.mayHave(missing, options), options)
    const plain = missing.filter((cid) => !direct.has(cid))
    const how = { ...options, depth: -1, isOffline: true }
    if (plain.length > 0) await pinAdd(call, plain, { ...how, name: NAME })
    for (const [cid, name] of direct) await pinAdd(call, [cid], { ...how, name: nameOver(name) })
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
      // Kubo may collect garbage before the next pin is made.
      await holdBlock(this.#rpc, cid, options)
    }
    const path = `pin/rm?arg=${canonicalCid(cid)}`
    using deadline = this.#rpc.deadline(path, this.#config.unpin_timeout, options.signal)
    const isAnswer = (message: string) => message.endsWith('not pinned or pinned indirectly')
    await this.#rpc.bytes({ path, deadline, kind: 'long', isAnswer })
    if (name === undefined) return
    // This must be completed, so that it does not get the signal.
    const call = { rpc: this.#rpc, clock: this.#clock, pinTimeoutMs: LOCAL_TIMEOUT_MS }
    await pinAdd(call, [canonicalCid(cid)], { depth: 0, name, isOffline: true })
    this.#names.restored(canonicalCid(cid))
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
    const waiting = [...addresses]
    using deadline = this.#rpc.deadline('swarm/connect', this.#config.ipfs_request_timeout, options.signal)
    const dial = async (): Promise<void> => {
      for (let address = waiting.shift(); address !== undefined; address = waiting.shift()) {
        if (deadline.signal.aborted) return
        try {
          await this.#rpc.bytes({ path: `swarm/connect?arg=${encodeURIComponent(address)}`, deadline, kind: 'long' })
          this.#log.debug('IPFS connected to a peer', { address })
        } catch (err) {
          this.#log.debug('IPFS could not connect to a peer', { address, err })
        }
      }
    }
    await Promise.all(Array.from({ length: Math.min(PARALLEL_DIALS, waiting.length) }, dial))
  }

  async swarmPeers(options: AbortOptions = {}): Promise<readonly PeerId[]> {
    const { Peers } = await this.#json('swarm/peers', peerList, options)
    return (Peers ?? []).map(({ Peer }) => Peer)
  }

  /**
   * Since 0.36 Kubo asks few of the peers that it is connected with, unless they are in the same private network: those
   * that have sent it content before, and those that it is told to peer with. It forgets the latter when it stops.
   */
  async askedPeers(options: AbortOptions = {}): Promise<readonly PeerId[]> {
    const connected = await this.swarmPeers(options)
    try {
      const { Peers } = await this.#json('swarm/peering/ls', peeringList, options)
      const peered = new Set(Peers?.map(({ ID }) => ID))
      return connected.filter((peer) => peered.has(peer))
    } catch (err) {
      // Releases before 0.11 have no such list, and ask everybody.
      if (isClusterError(err, 'IPFS_FAILED')) return connected
      throw err
    }
  }

  async #peerWith(addresses: readonly MultiaddrText[], options: AbortOptions): Promise<void> {
    const path = `swarm/peering/add?${addresses.map((address) => `arg=${encodeURIComponent(address)}`).join('&')}`
    using deadline = this.#rpc.deadline(path, this.#config.ipfs_request_timeout, options.signal)
    try {
      await this.#rpc.bytes({ path, deadline, kind: 'short' })
    } catch (err) {
      this.#log.debug('IPFS could not peer with the other members', { addresses, err })
    }
  }

  async configKey(path: string, options: AbortOptions = {}): Promise<unknown> {
    return configValue(path, await this.#json('config/show', z.record(z.string(), z.unknown()), options))
  }

  async repoStat(options: AbortOptions = {}): Promise<RepoStat> {
    const { RepoSize, StorageMax } = await this.#json('repo/stat?size-only=true', stat, options)
    return { repoSize: RepoSize, storageMax: StorageMax }
  }

  /** The free bytes on the disk of the repository. Undefined if Kubo does not tell it. */
  async freeBytes(options: AbortOptions = {}): Promise<bigint | undefined> {
    try {
      const { diskinfo } = await this.#json('diag/sys', system, options)
      // `free_space` includes space that only root may use. In Kubo 0.43, `total_space` is the space for all other
      // users.
      return BigInt(Math.min(diskinfo.free_space, diskinfo.total_space))
    } catch (err) {
      if (isClusterError(err, 'IPFS_FAILED')) return undefined
      throw err
    }
  }

  async *repoGc(options: AbortOptions = {}): AsyncGenerator<GcKey> {
    const path = 'repo/gc?stream-errors=true'
    using deadline = this.#rpc.deadline(path, this.#config.repogc_timeout, options.signal)
    this.#changed()
    for await (const answers of this.#rpc.objects(collected, { path, deadline, kind: 'long' })) {
      for (const { Key, Error: error } of answers) {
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

  async blockPut(blocks: AsyncIterable<Block>, options: BlockPutOptions = {}): Promise<void> {
    // If nothing can be unpinned, no nodes may be pinned for a while.
    const { onHold, ...others } = options
    await blockPut(this.#rpc, blocks, this.keepsPins ? others : options)
    this.#changed()
  }

  async blockGet(cid: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    const { isOffline = false, signal } = options
    const timeoutMs = this.#config.ipfs_request_timeout
    const data = await (isOffline ? readBlock : blockGet)(this.#rpc, parseCid(cid), timeoutMs, signal)
    if (typeof data === 'string' || (isOffline && !isIntact(parseCid(cid), data)))
      throw new ClusterError('CONTENT_NOT_HERE', { cid })
    return data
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
      this.#log.warn('IPFS has an address that is none', { address: text, err })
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

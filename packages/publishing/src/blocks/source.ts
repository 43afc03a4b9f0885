import {
  type AbortOptions,
  assertNotDiverged,
  type BlockRun,
  type CidText,
  ClusterError,
  type Denylist,
  type GatewaySource,
  isClusterError,
  isUnsetTime,
  millisOf,
  type Pin,
  type PinsetDivergence,
  type BlockReader as ReadBlock,
  type SiteAddress,
  type StateChange,
} from '@cluster/interface'
import { linkChunks } from '@cluster/peer-kit'
import type { BlockOwner, BlockOwners } from '@cluster/peer-kit/rpc'
import type { BlockReader, Pulling } from '@cluster/replica'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import type { Demand } from '@cluster/runtime/read-budget'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { FILE_DEPTH_MAX, firstPartOf, isBackupChunk } from '../check/backups.ts'
import { isRecursive } from '../pins.ts'
import { BlockCache } from './cache.ts'
import { Locator, type LocatorDeps } from './locator.ts'
import { OwnerLookup, type OwnerLookupDeps } from './owner-lookup.ts'
import { type PublicationDeps, Publications } from './publications.ts'
import { PublishedBlocks } from './published-blocks.ts'
import { ServedPins, type ServedPinsDeps } from './served-pins.ts'

const ROOTS_CACHED = 8_192
/** The links of a root are decoded again after this long, since the locator may have forgotten them. */
const LINKS_TTL_MS = 60_000

export type BlockSourceDeps = ServedPinsDeps &
  PublicationDeps &
  Omit<OwnerLookupDeps, 'isPublished'> &
  LocatorDeps & { readonly reader: BlockReader; readonly divergence: () => PinsetDivergence | undefined }

export interface OpenOptions extends AbortOptions {
  readonly isLocal?: boolean
  readonly budgetBytes?: number | undefined
  /** Also opens the pins in which the cluster keeps its records. Never set it for a client. */
  readonly includesRecords?: boolean
}

const notPublished = (cid: CidText) => new ClusterError('CONTENT_NOT_FOUND', { cid, isPublishedOnly: true })

/** A block that has been opened. */
interface Root {
  readonly cid: CID
  readonly owner: BlockOwner
  linksKnownUntil: number
}

/** The blocks of the cluster's pins, wherever they are held. It needs no quorum. */
export class BlockSource implements Pick<GatewaySource, 'open' | 'openPublished'> {
  readonly #deps: BlockSourceDeps
  readonly #served: ServedPins
  readonly #published: Publications
  readonly #lookup: OwnerLookup
  readonly #locator: Locator
  readonly #publishedBlocks: PublishedBlocks
  /** Accepts only the pins of published roots, since a block may also belong to others. */
  readonly #publishedLocator: Locator
  readonly #cache = new BlockCache()
  readonly #roots = lru<Root>(ROOTS_CACHED)

  constructor(deps: BlockSourceDeps) {
    this.#deps = deps
    this.#served = new ServedPins(deps)
    this.#published = new Publications(deps)
    const isPublished = async (pin: CidText) => (await this.#published.rootIn(pin)) !== undefined
    this.#lookup = new OwnerLookup({ ...deps, isPublished }, this.#served)
    this.#locator = new Locator(deps, this.#served, this.#lookup)
    const pinOf: ServedPins['pinOf'] = async (owner) =>
      (await isPublished(owner.pin)) ? this.#served.pinOf(owner) : undefined
    this.#publishedLocator = new Locator(deps, { pinOf }, this.#lookup)
    this.#publishedBlocks = new PublishedBlocks({
      pinOf: (root) => this.#publishedPin(root),
      rootOf: async (cid, signal) => {
        const owner = await this.#publishedLocator.locate(cid, signal)
        return owner && this.#published.rootIn(owner.pin)
      },
    })
  }

  /**
   * Below the root of a recursive pin, the reader does not check that a block is linked to. The caller must ask only
   * for CIDs that it has found in the blocks that it has read.
   */
  async open(root: CidText, options: OpenOptions = {}): Promise<ReadBlock> {
    const { isLocal = false, includesRecords = false } = options
    assertNotDiverged(this.#deps.divergence())
    let [opened, { expireAt }] = await this.#resolve(root, includesRecords, options.signal)
    const read = async (cid: CidText, demand: Demand = {}) => {
      const { signal } = demand
      signal?.throwIfAborted()
      let pin = await this.#served.pinOf(opened.owner, includesRecords)
      // The pin has been removed, but another may include the root.
      if (pin === undefined) [opened, pin] = await this.#resolve(root, includesRecords, signal)
      if (cid === root) return this.#readRoot(root, opened, pin, isLocal, demand)
      if (isRecursive(pin) && opened.owner.codec === opened.cid.code) return this.#read(cid, pin, isLocal, demand)
      return this.#readRoot(cid, ...(await this.#resolve(cid, false, signal)), isLocal, demand)
    }
    const pull: Pulling['pull'] = async (...args) => {
      const pin = await this.#served.pinOf(opened.owner, includesRecords)
      return pin && isRecursive(pin) && opened.owner.codec === opened.cid.code ? this.#pull(pin, isLocal, ...args) : []
    }
    const reader = this.#withinBudget(read, pull, options)
    if (isUnsetTime(expireAt)) return reader
    return Object.assign(reader, { lifetimeMs: millisOf(expireAt) - this.#deps.accessClock.now() })
  }

  async openPublished(
    root: CidText,
    options: Parameters<Required<GatewaySource>['openPublished']>[1] = {},
  ): Promise<ReadBlock> {
    const { isLocal = false, site, singleBlock } = options
    assertNotDiverged(this.#deps.divergence())
    if (singleBlock !== undefined) return this.#openBlock(root, singleBlock.denylist, options)
    const publishedPin = async () => {
      const pin = await this.#publishedPin(root, site)
      if (pin === undefined) throw notPublished(root)
      return pin
    }
    await publishedPin()
    const read = async (cid: CidText, demand: Demand = {}) => {
      demand.signal?.throwIfAborted()
      return this.#read(cid, await publishedPin(), isLocal, demand)
    }
    return this.#withinBudget(read, async (...args) => this.#pull(await publishedPin(), isLocal, ...args), options)
  }

  async isPublished(root: CidText): Promise<boolean> {
    return (await this.#publishedPin(root)) !== undefined
  }

  async hasExpired(pin: Pin): Promise<boolean> {
    return (await this.#served.unlessExpired(pin)) === undefined
  }

  async #publishedPin(root: CidText, site?: SiteAddress): Promise<Pin | undefined> {
    const owner = await this.#published.ownerOf(root, site)
    return owner && this.#served.pinOf(owner)
  }

  /** Returns a reader for one published block, and for no other. */
  async #openBlock(text: CidText, denylist: Denylist, options: OpenOptions): Promise<ReadBlock> {
    const { isLocal = false, signal } = options
    const cid = parseCid(text)
    const lookup = { denylist, signal, read: (each: CidText, pin: Pin) => this.#read(each, pin, isLocal, { signal }) }
    const publishedPin = async () => {
      const pin = await this.#publishedBlocks.pinOf(cid, lookup)
      if (pin === undefined) throw notPublished(text)
      return pin
    }
    await publishedPin()
    const read = async (wanted: CidText, demand: Demand = {}) => {
      if (wanted !== text) throw notPublished(wanted)
      const data = await this.#read(text, await publishedPin(), isLocal, demand)
      await this.#publishedBlocks.remember(cid, data, denylist)
      return data
    }
    return this.#withinBudget(read, async () => [], options)
  }

  #withinBudget(
    read: (cid: CidText, demand?: Demand) => Promise<Uint8Array>,
    pull: Pulling['pull'],
    { signal, budgetBytes }: OpenOptions,
  ): ReadBlock {
    return signal && budgetBytes ? this.#deps.reader.budget.open(read, { signal, budgetBytes, pull }) : read
  }

  ownersOf(cid: CidText, options: AbortOptions): Promise<BlockOwners> {
    return this.#lookup.answer(parseCid(cid), options)
  }

  apply(changes: readonly StateChange[]): void {
    this.#served.forget()
    this.#published.forget()
    this.#locator.apply(changes)
    this.#publishedLocator.apply(changes)
    this.#lookup.apply(changes)
  }

  fetched(cid: CidText): void {
    this.#lookup.fetched(cid)
  }

  stop(): Promise<void> {
    return this.#lookup.stop()
  }

  async #resolve(text: CidText, includesRecords: boolean, signal: AbortSignal | undefined): Promise<[Root, Pin]> {
    const known = this.#roots.get(text)
    const knownPin = known && (await this.#served.pinOf(known.owner, includesRecords))
    if (known !== undefined && knownPin !== undefined) return [known, knownPin]
    const cid = parseCid(text)
    const owner = (await this.#served.rootOwner(cid, includesRecords)) ?? (await this.#locator.locate(cid, signal))
    const pin = owner && (await this.#served.pinOf(owner, includesRecords))
    if (owner === undefined || pin === undefined) throw new ClusterError('CONTENT_NOT_FOUND', { cid: text })
    const root = { cid, owner, linksKnownUntil: Number.NEGATIVE_INFINITY }
    this.#roots.set(text, root)
    return [root, pin]
  }

  /** Also remembers the links of the block, which a client that verifies blocks will open next. */
  async #readRoot(text: CidText, root: Root, pin: Pin, isLocal: boolean, demand: Demand) {
    const data = await this.#read(text, pin, isLocal, demand)
    const { codec } = root.owner
    const now = this.#deps.clock.monotonic()
    if (codec === raw.code || !isRecursive(pin) || now < root.linksKnownUntil) return data
    root.linksKnownUntil = now + LINKS_TTL_MS
    for await (const links of linkChunks(CID.createV1(codec, root.cid.multihash), data))
      this.#locator.remember(pin.cid, links)
    return data
  }

  #read(text: CidText, pin: Pin, isLocal: boolean, demand: Demand, depth = 0): Uint8Array | Promise<Uint8Array> {
    // The cache also has the blocks of other peers.
    const cached = isLocal ? undefined : this.#cache.get(text)
    if (cached !== undefined) return cached
    const cid = parseCid(text)
    if (isIdentity(cid)) return cid.multihash.digest
    const load = async (shared: Demand) => {
      const data = await this.#deps.reader.open(isLocal ? 'local' : 'cluster', pin)(cid, shared)
      if (data === undefined) {
        const why = isLocal ? 'this peer does not have the block' : 'no peer has the block'
        throw new ClusterError('CONTENT_UNAVAILABLE', { cid: text, why })
      }
      // No backup enters the cache, so a cached block needs no check.
      if (await this.#isBackup(data, pin, isLocal, shared, depth))
        throw new ClusterError('CONTENT_NOT_FOUND', { cid: text })
      return data
    }
    return isLocal ? load(demand) : this.#cache.load(text, load, demand)
  }

  /** The chunks of a backup are left out of a run, so that `#read` refuses them. Runs do not enter the cache. */
  async #pull(pin: Pin, isLocal: boolean, ...[cids, ...rest]: Parameters<Pulling['pull']>): Promise<BlockRun> {
    const cached = isLocal || cids.length > 1 ? undefined : this.#cache.get(cids[0] ?? '')
    if (cached !== undefined) return [cached]
    const run = await this.#deps.reader.open(isLocal ? 'local' : 'cluster', pin).pull(cids, ...rest)
    return run.map((data) => (data && isBackupChunk(data) ? undefined : data))
  }

  /** A file's node goes by its first chunk, so that a backup is refused before the response starts. */
  async #isBackup(block: Uint8Array, pin: Pin, isLocal: boolean, demand: Demand, depth: number): Promise<boolean> {
    const first = depth < FILE_DEPTH_MAX ? firstPartOf(block) : undefined
    if (first === undefined) return isBackupChunk(block)
    try {
      await this.#read(first, pin, isLocal, demand, depth + 1)
      return false
    } catch (err) {
      demand.signal?.throwIfAborted()
      // A file that lacks its first chunk stays readable. The other chunks are checked when they are read.
      return isClusterError(err, 'CONTENT_NOT_FOUND')
    }
  }
}

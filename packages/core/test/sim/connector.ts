import {
  type AbortOptions,
  type Block,
  type BlockPutOptions,
  type CidText,
  type Clock,
  ClusterError,
  type GcKey,
  type GcOptions,
  type IpfsConnector,
  type IpfsId,
  IpfsPinStatus,
  type PeerId,
  type Pin,
  type PinCallOptions,
  type PinOwner,
  type ReadBack,
  type ReadBackOptions,
  type RepoStat,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import type { SeededRandom } from '@cluster/testkit'
import { type Catalog, isLeaseNode } from './catalog.ts'
import type { DeadlineOracle } from './deadline-oracle.ts'
import type { Environment, Machine } from './environment.ts'
import { checkCollection } from './gc-oracle.ts'
import type { IpfsNode } from './ipfs-node.ts'
import type { MoveOracle } from './move-oracle.ts'
import type { Network } from './network.ts'
import type { Oracle } from './oracle.ts'

export interface IpfsEnvironment extends Environment {
  readonly random: SeededRandom
  readonly network: Network
  readonly oracle: Oracle
  readonly moves: MoveOracle
  readonly deadlines: DeadlineOracle | undefined
  readonly catalog: Catalog
  trace(line: string): void
}

const REQUEST_MS = 3
/** How long an embedded node marks, and how long a pin may meanwhile take to reach its blocks. */
const MARK_MS = 2_000
const SEARCH_MS = 3_000
const PIN_TIMEOUT_MS = 120_000

type Root = Pick<Pin, 'cid' | 'maxDepth'>

/** The connection from one peer process to its IPFS node. As with Kubo, requests are aborted when the process exits. */
export class Connector implements IpfsConnector {
  readonly keepsPins = false
  readonly refusesStrangers = true
  readonly pinTimeoutMs = PIN_TIMEOUT_MS
  readonly pinsHoldUpGc: boolean
  readonly canKeepBlocks: boolean
  readonly isEmbedded: boolean
  readonly canSpareRoots: boolean
  readonly collectsConcurrently: boolean
  readonly #world: IpfsEnvironment
  readonly #host: Machine
  readonly #node: IpfsNode
  readonly #clock: Clock
  /** The blocks of each running request that will end with a pin. No collection deletes them. */
  readonly #pinning = new Set<readonly Block[]>()
  /** While an embedded node collects: the blocks that it has marked, and those that were written or pinned since. */
  #marked: Set<CidText> | undefined

  constructor(world: IpfsEnvironment, host: Machine, clock: Clock) {
    this.#world = world
    this.#host = host
    this.#node = host.ipfs
    this.#clock = clock
    this.pinsHoldUpGc = host.ipfs.spec.pinsHoldUpGc
    this.isEmbedded = host.ipfs.spec.isEmbedded === true
    this.canSpareRoots = this.isEmbedded
    this.collectsConcurrently = this.isEmbedded
    // Most nodes can, but a connector that a user supplies need not.
    this.canKeepBlocks = host.ipfs.spec.isDiskVisible || this.pinsHoldUpGc
  }

  get isCollecting(): boolean {
    return this.#marked !== undefined
  }

  async start(): Promise<void> {}
  async stop(): Promise<void> {}
  async connectSwarms(): Promise<void> {}

  async id(options?: AbortOptions): Promise<IpfsId> {
    await this.#wait(options)
    return { id: this.#host.id, addresses: [], error: '' }
  }

  async pin({ cid, maxDepth }: Root, options: PinCallOptions = {}): Promise<void> {
    await this.#wait(options)
    if (this.#isPinned(cid)) return
    if (this.#marked !== undefined) await this.#wait(options, this.#world.random.pick([0, MARK_MS, MARK_MS]))
    const blocks = this.#world.catalog.blocksUnder(cid, maxDepth)
    this.#pinning.add(blocks)
    try {
      let bytes = 0
      for (const [i, block] of blocks.entries()) {
        if (!this.#node.blocks.has(block.cid)) await this.#fetch(cid, block.cid, options)
        this.#marked?.add(block.cid)
        bytes += block.data.length
        options.onProgress?.({ blocks: i + 1, bytes })
      }
    } finally {
      this.#pinning.delete(blocks)
    }
    this.#setPin(cid, maxDepth)
    await this.#wait(options)
  }

  async pinLocal(cids: readonly CidText[], options?: AbortOptions): Promise<void> {
    await this.#wait(options)
    for (const cid of cids) {
      if (this.#isPinned(cid)) continue
      if (!this.#hasAll(cid)) throw new ClusterError('IPFS_FAILED', { why: `a block of ${cid} was not found locally` })
      this.#setPin(cid)
    }
    await this.#wait(options)
  }

  async unpin(cid: CidText, options?: AbortOptions): Promise<void> {
    await this.#wait(options)
    if (this.#node.leases.delete(cid)) this.#world.trace(`${this.#host.name} unpins the lease node ${cid.slice(-6)}`)
    if (this.#node.pins.has(cid)) {
      this.#world.note('ipfsUnpins', `${this.#host.name} unpins ${cid}`)
      this.#world.oracle.beforeUnpin(this.#host, cid)
      this.#world.moves.beforeUnpin(this.#host, cid)
      this.#node.pins.delete(cid)
      this.#node.unpinnedAt.set(cid, this.#world.now)
      this.#node.detectedAt.delete(cid)
    }
    if (this.#node.spec.collectsAfterUnpin) this.sweep()
    await this.#wait(options)
  }

  async pinLsCid({ cid }: Root, options?: AbortOptions): Promise<IpfsPinStatus> {
    await this.#wait(options)
    return this.#isPinned(cid) ? this.#statusOf(cid) : IpfsPinStatus.unpinned
  }

  async ownerOf(cid: CidText, options?: AbortOptions): Promise<PinOwner | undefined> {
    await this.#wait(options)
    return this.#isPinned(cid) ? 'cluster' : undefined
  }

  async *pinLs(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    await this.#wait(options)
    const cids = [...this.#node.pins.keys(), ...this.#node.leases]
    await this.#wait(options)
    for (const cid of cids) yield { cid, status: this.#statusOf(cid) }
  }

  namedPins(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    return this.pinLs(options)
  }

  async swarmPeers(options?: AbortOptions): Promise<readonly PeerId[]> {
    await this.#wait(options)
    return this.#swarm().map(({ id }) => id)
  }

  async configKey(): Promise<unknown> {
    return undefined
  }

  async repoStat(options?: AbortOptions): Promise<RepoStat> {
    await this.#wait(options)
    const { usedBytes, spec } = this.#node
    return { repoSize: BigInt(usedBytes), storageMax: BigInt(spec.capacity * (spec.isDiskVisible ? 1 : 20)) }
  }

  async freeBytes(): Promise<bigint | undefined> {
    return this.#node.spec.isDiskVisible ? BigInt(this.#node.freeBytes) : undefined
  }

  async *repoGc(options: GcOptions = {}): AsyncIterable<GcKey> {
    await this.#wait(options)
    while (this.pinsHoldUpGc && this.#pinning.size > 0) await this.#wait(options, 1_000)
    const keep = this.canKeepBlocks ? options.keep : []
    const garbage = this.isEmbedded ? await this.#markAndSweep(keep, options) : this.sweep(keep)
    for (const key of garbage) yield { key, error: '' }
  }

  /** Follows the order of the embedded node: it reads the pins, then the roots to spare, and last what has become needed. */
  async #markAndSweep(keep: readonly CidText[] = [], options: GcOptions): Promise<readonly CidText[]> {
    const { catalog } = this.#world
    const { blocks, pins, leases, depths } = this.#node
    const marked = new Set(keep)
    const mark = (cid: CidText, depth = -1) => {
      for (const block of catalog.storedUnder(cid, blocks, depth)) marked.add(block.cid)
    }
    this.#marked = marked
    try {
      for (const cid of [...pins.keys(), ...leases]) mark(cid, depths.get(cid))
      for await (const cid of options.spare?.() ?? []) mark(cid)
      await this.#wait(options, MARK_MS)
      for (const { cid, maxDepth } of options.takeNeeded?.() ?? []) mark(cid, maxDepth)
      const garbage = this.sweep([...marked])
      options.onSwept?.()
      return garbage
    } finally {
      this.#marked = undefined
    }
  }

  /** Deletes and returns the blocks that nothing protects. */
  sweep(keep: readonly CidText[] = []): readonly CidText[] {
    const { catalog } = this.#world
    const { pins, leases, depths } = this.#node
    const pinned = [...pins.keys(), ...leases].map((cid) => catalog.blocksUnder(cid, depths.get(cid)))
    const needed = [...pinned, ...this.#pinning, ...keep.map((cid) => catalog.blocksUnder(cid, 0))]
    const kept = new Set(needed.flat().map(({ cid }) => cid))
    const garbage = [...this.#node.blocks.keys()].filter((cid) => !kept.has(cid))
    if (garbage.length > 0) this.#assertWritable()
    checkCollection(this.#world, this.#host, new Set(garbage))
    for (const cid of garbage) this.#node.remove(cid)
    if (garbage.length > 0) this.#world.note('collections', `${this.#host.name} collects ${garbage.length} blocks`)
    this.#world.oracle.afterCollection(this.#host)
    this.#world.deadlines?.afterCollection(this.#host, new Set(garbage))
    return garbage
  }

  async resolve(path: string): Promise<CidText> {
    return path.replace('/ipfs/', '')
  }

  async blockPut(blocks: AsyncIterable<Block>, options: BlockPutOptions = {}): Promise<void> {
    const { outages } = this.#node
    const stored: Block[] = []
    const pinsLast = !this.isEmbedded && options.pinsLast
    if (pinsLast || this.isEmbedded) this.#pinning.add(stored)
    try {
      for await (const sent of blocks) {
        const block = this.#world.catalog.add(sent)
        await this.#wait(options, REQUEST_MS, outages)
        this.#store(block.cid, block)
        stored.push(block)
      }
    } finally {
      this.#pinning.delete(stored)
      for (const { cid } of stored) this.#marked?.add(cid)
    }
    const last = stored.at(-1)
    if (pinsLast && last !== undefined && this.#hasAll(last.cid)) this.#setPin(last.cid)
  }

  async blockGet(text: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    await this.#wait(options)
    const cid = this.#world.catalog.find(text)?.cid ?? text
    if (!this.#node.blocks.has(cid)) await this.#fetch(cid, cid, options)
    const data = this.#node.blocks.get(cid)
    if (data === undefined || !this.#node.isIntact(cid)) throw new ClusterError('CONTENT_NOT_HERE', { cid })
    return data
  }

  async readBack({ cid, maxDepth }: Root, options: ReadBackOptions = {}): Promise<ReadBack> {
    await this.#wait(options)
    const node = this.#node
    const { catalog } = this.#world
    const blocks = catalog.blocksUnder(cid, maxDepth)
    const leaf = this.#world.random.int(1, Math.max(1, blocks.length - 1))
    const result: ReadBack = { blocks: 0, bytes: 0, repaired: 0, bad: 0, why: '' }
    for (const [i, block] of blocks.entries()) {
      if (!options.isWhole && i !== 0 && i !== leaf) continue
      if (!node.isIntact(block.cid) && (await this.#repair(cid, block, options))) result.repaired++
      if (node.isIntact(block.cid)) {
        result.blocks++
        result.bytes += block.data.length
        options.onProgress?.({ blocks: result.blocks, bytes: result.bytes })
        continue
      }
      result.bad++
      result.why ||= `block ${block.cid} is missing or corrupt`
      // Stop if the bad block is the root, since the leaves cannot be found without it.
      if (i === 0) break
    }
    if (node.holds({ cid, blocks: catalog.blocksUnder(cid, node.depths.get(cid)) })) node.detectedAt.delete(cid)
    else if (result.bad > 0 && node.pins.has(cid) && !node.detectedAt.has(cid)) {
      node.detectedAt.set(cid, this.#world.now)
      this.#world.note('detectedDamage', `${this.#host.name} finds ${cid} damaged`)
    }
    return result
  }

  async #repair(root: CidText, block: Block, options: ReadBackOptions): Promise<boolean> {
    const { copiesOf, signal = new AbortController().signal } = options
    if (copiesOf === undefined) return false
    for await (const copy of copiesOf(block.cid, { signal })) {
      if (Buffer.compare(copy, block.data) !== 0) continue
      await this.#wait(options)
      this.#store(root, block)
      this.#node.corrupt.delete(block.cid)
      this.#world.note('repairedBlocks', `${this.#host.name} repairs a block of ${root}`)
      return true
    }
    return false
  }

  /**
   * Simulates fetching a block. It arrives only if a node that has the block is up and reachable at both the start and
   * the end of the transfer.
   */
  async #fetch(root: CidText, cid: CidText, options: PinCallOptions): Promise<void> {
    if (options.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid: root })
    const hasSource = () => this.#swarm().some(({ ipfs }) => ipfs.isIntact(cid))
    for (const until = this.#world.now + PIN_TIMEOUT_MS; this.#world.now < until;) {
      const isFound = hasSource()
      await this.#wait(options, isFound ? this.#node.spec.msPerBlock : SEARCH_MS)
      if (this.#node.blocks.has(cid)) return
      const block = this.#world.catalog.find(cid)
      if (block === undefined || !isFound || !hasSource()) continue
      this.#world.note('transfers')
      return this.#store(root, block)
    }
    this.#world.count('pinTimeouts')
    throw new ClusterError('IPFS_NO_PROGRESS', { cid: root, afterMs: PIN_TIMEOUT_MS })
  }

  #store(root: CidText, block: Block): void {
    if (!this.#node.isIntact(block.cid)) this.#assertWritable()
    this.#marked?.add(block.cid)
    if (this.#node.store(block)) return
    this.#world.count('noSpaceErrors', `${this.#host.name} has no space for ${root}`)
    throw new ClusterError('IPFS_NO_SPACE', { cid: root, why: 'write /ipfs/blocks: no space left on device' })
  }

  #assertWritable(): void {
    if (!this.#node.isReadOnly) return
    this.#world.count('readOnlyErrors')
    const why = 'open /ipfs/blocks: read-only file system'
    throw new ClusterError('IPFS_READ_ONLY', { why })
  }

  #hasAll(cid: CidText): boolean {
    return this.#world.catalog.blocksUnder(cid).every((block) => this.#node.blocks.has(block.cid))
  }

  #isPinned(cid: CidText): boolean {
    return this.#node.pins.has(cid) || this.#node.leases.has(cid)
  }

  #statusOf(cid: CidText): IpfsPinStatus {
    return this.#node.depths.get(cid) === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive
  }

  #setPin(cid: CidText, depth = -1): void {
    if (this.#isPinned(cid)) return
    this.#node.depths.set(cid, depth)
    const block = this.#world.catalog.find(cid)
    if (block !== undefined && isLeaseNode(block.data)) {
      this.#node.leases.add(cid)
      this.#world.count('leaseNodes', `${this.#host.name} pins the lease node ${cid.slice(-6)}`)
      return
    }
    this.#node.pins.set(cid, this.#world.now)
    this.#world.note('ipfsPins', `${this.#host.name} pins ${cid}`)
    this.#world.oracle.afterPin(this.#host, cid)
  }

  #swarm(): readonly Machine[] {
    const { hosts, network } = this.#world
    return hosts.filter((host) => host !== this.#host && host.ipfs.isUp && network.isLinked(this.#host.id, host.id))
  }

  async #wait({ signal }: AbortOptions = {}, ms = REQUEST_MS, outages = this.#node.outages): Promise<void> {
    await pause(this.#clock, ms, signal)
    if (!this.#node.isUp || this.#node.outages !== outages)
      throw new ClusterError('IPFS_UNREACHABLE', { address: '/ip4/127.0.0.1/tcp/5001', why: 'connection refused' })
  }
}

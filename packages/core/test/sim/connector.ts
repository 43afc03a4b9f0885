import {
  type AbortOptions,
  type Block,
  type CidText,
  type Clock,
  ClusterError,
  type GcKey,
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
import type { Dag } from './dag.ts'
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
  dagOf(cid: CidText): Dag
  blockOf(cid: CidText): Block
}

const REQUEST_MS = 3
const SEARCH_MS = 3_000
const PIN_TIMEOUT_MS = 120_000

type Root = Pick<Pin, 'cid'>

/** The connection from one peer process to its IPFS node. As with Kubo, requests are aborted when the process exits. */
export class Connector implements IpfsConnector {
  readonly keepsPins = false
  readonly pinTimeoutMs = PIN_TIMEOUT_MS
  readonly pinsHoldUpGc: boolean
  readonly canKeepBlocks: boolean
  readonly #world: IpfsEnvironment
  readonly #host: Machine
  readonly #node: IpfsNode
  readonly #clock: Clock
  readonly #fetches = new Set<{ readonly dag: Dag }>()

  constructor(world: IpfsEnvironment, host: Machine, clock: Clock) {
    this.#world = world
    this.#host = host
    this.#node = host.ipfs
    this.#clock = clock
    this.pinsHoldUpGc = host.ipfs.spec.pinsHoldUpGc
    // Most nodes can, but a connector that a user supplies need not.
    this.canKeepBlocks = host.ipfs.spec.isDiskVisible || this.pinsHoldUpGc
  }

  async start(): Promise<void> {}
  async stop(): Promise<void> {}
  async connectSwarms(): Promise<void> {}

  async id(options?: AbortOptions): Promise<IpfsId> {
    await this.#wait(options)
    return { id: this.#host.id, addresses: [], error: '' }
  }

  async pin({ cid }: Root, options: PinCallOptions = {}): Promise<void> {
    await this.#wait(options)
    if (this.#node.pins.has(cid)) return
    const fetch = { dag: this.#world.dagOf(cid) }
    this.#fetches.add(fetch)
    try {
      let bytes = 0
      for (const [i, block] of fetch.dag.blocks.entries()) {
        if (!this.#node.blocks.has(block.cid)) await this.#fetch(cid, block, options)
        bytes += block.data.length
        options.onProgress?.({ blocks: i + 1, bytes })
      }
    } finally {
      this.#fetches.delete(fetch)
    }
    this.#setPin(cid)
    await this.#wait(options)
  }

  async pinLocal(cids: readonly CidText[], options?: AbortOptions): Promise<void> {
    await this.#wait(options)
    for (const cid of cids) {
      if (this.#node.pins.has(cid)) continue
      if (!this.#world.dagOf(cid).blocks.every((block) => this.#node.blocks.has(block.cid)))
        throw new ClusterError('IPFS_FAILED', { why: `a block of ${cid} was not found locally` })
      this.#setPin(cid)
    }
    await this.#wait(options)
  }

  async unpin(cid: CidText, options?: AbortOptions): Promise<void> {
    await this.#wait(options)
    if (this.#node.pins.has(cid)) {
      this.#world.note('ipfsUnpins', `${this.#host.name} unpins ${cid}`)
      this.#world.oracle.beforeUnpin(this.#host, cid)
      this.#world.moves.beforeUnpin(this.#host, cid)
      this.#node.pins.delete(cid)
      this.#node.unpinnedAt.set(cid, this.#world.now)
      this.#node.detectedAt.delete(cid)
    }
    await this.#wait(options)
  }

  async pinLsCid({ cid }: Root, options?: AbortOptions): Promise<IpfsPinStatus> {
    await this.#wait(options)
    return this.#node.pins.has(cid) ? IpfsPinStatus.recursive : IpfsPinStatus.unpinned
  }

  async ownerOf(cid: CidText, options?: AbortOptions): Promise<PinOwner | undefined> {
    await this.#wait(options)
    return this.#node.pins.has(cid) ? 'cluster' : undefined
  }

  async *pinLs(options?: AbortOptions): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    await this.#wait(options)
    const cids = [...this.#node.pins.keys()]
    await this.#wait(options)
    for (const cid of cids) yield { cid, status: IpfsPinStatus.recursive }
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

  async *repoGc(options?: { readonly keep?: readonly CidText[] } & AbortOptions): AsyncIterable<GcKey> {
    await this.#wait(options)
    while (this.pinsHoldUpGc && this.#fetches.size > 0) await this.#wait(options, 1_000)
    const pinned = [...this.#node.pins.keys()].map((cid) => this.#world.dagOf(cid))
    const needed = [...pinned, ...[...this.#fetches].map(({ dag }) => dag)]
    const kept = new Set(needed.flatMap(({ blocks }) => blocks.map(({ cid }) => cid)))
    if (this.canKeepBlocks) for (const cid of options?.keep ?? []) kept.add(cid)
    const garbage = [...this.#node.blocks.keys()].filter((cid) => !kept.has(cid))
    if (garbage.length > 0) this.#assertWritable()
    checkCollection(this.#world, this.#host, new Set(garbage))
    for (const cid of garbage) this.#node.remove(cid)
    if (garbage.length > 0) this.#world.note('collections', `${this.#host.name} collects ${garbage.length} blocks`)
    this.#world.oracle.afterCollection(this.#host)
    for (const key of garbage) yield { key, error: '' }
  }

  async resolve(path: string): Promise<CidText> {
    return path.replace('/ipfs/', '')
  }

  async blockPut(blocks: AsyncIterable<Block>, options?: AbortOptions): Promise<void> {
    const { outages } = this.#node
    for await (const block of blocks) {
      await this.#wait(options, REQUEST_MS, outages)
      this.#store(block.cid, block)
    }
  }

  async blockGet(cid: CidText, options: { isOffline?: boolean } & AbortOptions = {}): Promise<Uint8Array> {
    await this.#wait(options)
    if (!this.#node.blocks.has(cid)) await this.#fetch(cid, this.#world.blockOf(cid), options)
    if (!this.#node.isIntact(cid)) throw new ClusterError('CONTENT_NOT_HERE', { cid })
    return this.#world.blockOf(cid).data
  }

  async readBack({ cid }: Root, options: ReadBackOptions = {}): Promise<ReadBack> {
    await this.#wait(options)
    const node = this.#node
    const dag = this.#world.dagOf(cid)
    const leaf = this.#world.random.int(1, Math.max(1, dag.blocks.length - 1))
    const result: ReadBack = { blocks: 0, bytes: 0, mended: 0, bad: 0, why: '' }
    for (const [i, block] of dag.blocks.entries()) {
      if (!options.isWhole && i !== 0 && i !== leaf) continue
      if (!node.isIntact(block.cid) && (await this.#repair(cid, block, options))) result.mended++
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
    if (node.holds(dag)) node.detectedAt.delete(cid)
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
  async #fetch(root: CidText, block: Block, options: PinCallOptions): Promise<void> {
    if (options.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid: root })
    const hasSource = () => this.#swarm().some(({ ipfs }) => ipfs.isIntact(block.cid))
    for (const until = this.#world.now + PIN_TIMEOUT_MS; this.#world.now < until; ) {
      const isFound = hasSource()
      await this.#wait(options, isFound ? this.#node.spec.msPerBlock : SEARCH_MS)
      if (this.#node.blocks.has(block.cid)) return
      if (!isFound || !hasSource()) continue
      this.#world.note('transfers')
      return this.#store(root, block)
    }
    this.#world.count('pinTimeouts')
    throw new ClusterError('IPFS_NO_PROGRESS', { cid: root, afterMs: PIN_TIMEOUT_MS })
  }

  #store(root: CidText, block: Block): void {
    if (!this.#node.isIntact(block.cid)) this.#assertWritable()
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

  #setPin(cid: CidText): void {
    if (this.#node.pins.has(cid)) return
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

import { hasherNamed } from '@cluster/importer'
import {
  type AddedOutput,
  type AddOptions,
  type Block,
  type CidText,
  ClusterError,
  type PeerId,
  type Pin,
  PinType,
  pinOf,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { within } from '@cluster/runtime'
import { encode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { PartPins } from '../../pins/index.ts'
import { awaitProtected } from './await-protected.ts'
import { BlockSpread, type SendBlocks } from './block-spread.ts'
import type { AddDeps } from './deps.ts'
import { type Destinations, pinOptionsOf, placementOf } from './placement.ts'

const DAG_CBOR = 0x71
/** Maximum links per node, which keeps a node below 256 KiB. */
const LINKS_MAX = 5_984
/** Timeout for unpinning the shards and cluster DAG of a failed add. */
const UNDO_LIMIT_MS = 60_000

type Emit = (output: AddedOutput) => Promise<void>

interface Shard {
  placement: Destinations
  spread: BlockSpread
  links: CID[]
  size: bigint
}

interface ShardDeps {
  deps: AddDeps
  addOptions: AddOptions
  send: SendBlocks
  emit: Emit
  signal: AbortSignal
}

/**
 * Splits the blocks of one DAG across several pins (docs/internals/go/cluster.md#sharded-content). Each shard is a pinned node
 * that links to all its blocks. The cluster DAG links to all shards, and the root gets a meta pin.
 */
export class Sharder {
  readonly #deps: ShardDeps
  readonly #limit: bigint
  readonly #seen = new CidSet()
  readonly #done: { readonly pin: Pin; readonly receivers: readonly PeerId[] }[] = []
  readonly #pins: PartPins
  #root: Pin | undefined
  #total = 0n
  #current: Shard | undefined

  constructor(deps: ShardDeps) {
    this.#deps = deps
    this.#pins = deps.deps.pins.beginSharded()
    this.#limit = deps.addOptions.shardSize
  }

  /** The peers that get the current shard. */
  get allocations(): readonly PeerId[] {
    return this.#current?.placement.allocations ?? []
  }

  async put(cid: CID, data: Uint8Array): Promise<void> {
    const text = cid.toString()
    if (this.#seen.has(text)) return
    this.#seen.add(text)
    const length = BigInt(data.length)
    let shard = this.#current ?? (await this.#open())
    if (shard.size + length >= this.#limit) {
      if (shard.size === 0n)
        throw new ClusterError('BAD_REQUEST', { why: "block doesn't fit in empty shard: shard size too small?" })
      await this.#flush(shard)
      shard = await this.#open()
      if (length >= this.#limit)
        throw new ClusterError('BAD_REQUEST', { why: "block doesn't fit in empty shard: shard size too small?" })
    }
    shard.links.push(cid)
    shard.size += length
    await shard.spread.put({ cid: text, data })
  }

  /** Stores and pins the current shard. */
  async flush(): Promise<void> {
    if (this.#current !== undefined) await this.#flush(this.#current)
  }

  /** Flushes the last shard, then pins the cluster DAG and the root. Returns the root's pin. */
  async finish(root: CidText): Promise<Pin> {
    const { deps, addOptions, emit, signal } = this.#deps
    await this.flush()
    // This waits until now, because Kubo pins a shard recursively, and so may need the blocks of later shards.
    for (const { pin, receivers } of this.#done) await awaitProtected(deps, pin, receivers, signal)
    const { root: dag, blocks } = linkNodes(this.#done.map(({ pin }) => CID.parse(pin.cid)))
    await deps.store.storeStream(each(blocks), { signal })
    const name = `${addOptions.name}-clusterDAG`
    const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
    const options = { ...pinOptionsOf(addOptions), userAllocations: [] }
    // Pin each node of the cluster DAG non-recursively. These pins go to every peer, so a recursive pin would make
    // every peer fetch all shards.
    for (const { cid } of blocks) {
      const node = pinOf(cid, { ...options, ...everywhere, name })
      await this.#pins.pin({ ...node, type: PinType.clusterDag, maxDepth: 0, reference: root }, { signal })
    }
    this.#root = { ...pinOf(root, options), type: PinType.meta, maxDepth: 0, reference: dag.toString() }
    await this.#pins.finish(this.#root, { signal })
    await emit({ name, cid: dag.toString(), bytes: undefined, size: this.#total, allocations: undefined })
    return this.#root
  }

  /**
   * Aborts a failed add, and unpins the shards and cluster DAG nodes that only this add needed. No root refers to them,
   * so they would otherwise stay pinned forever. This method never throws.
   */
  async undo(why: unknown): Promise<void> {
    this.#current?.spread.abandon(why)
    const { clock, logger } = this.#deps.deps
    try {
      // The write that pins the root may have succeeded, with only its response lost. In that case `release` keeps the
      // shards pinned.
      await within(clock, UNDO_LIMIT_MS, {}, (options) => this.#pins.release(this.#root, options))
    } catch (err) {
      logger.error('cannot unpin the shards of a failed add; they stay pinned', { cids: this.#pins.cids, err })
    }
    this.#pins.end()
  }

  async #open(): Promise<Shard> {
    const { deps, addOptions, send, signal } = this.#deps
    const left = (addOptions.sizeHint ?? 0) - Number(this.#total)
    const sizeHint = left > 0 ? Math.min(left, Number(this.#limit)) : undefined
    const placement = await placementOf(deps, { ...addOptions, sizeHint }, { signal })
    const spread = new BlockSpread(placement.destinations, { ...deps, send, signal })
    this.#current = { placement, spread, links: [], size: 0n }
    return this.#current
  }

  async #flush({ placement, spread, links, size }: Shard): Promise<void> {
    const { addOptions, emit, signal } = this.#deps
    const { root, blocks } = linkNodes(links)
    for (const block of blocks) await spread.put(block)
    await spread.finish()
    const index = this.#done.length
    const { allocations } = placement
    const pin = await this.#pins.pin(
      {
        ...placement.pinFor(root.toString()),
        type: PinType.shard,
        name: `${addOptions.name}-shard-${index}`,
        maxDepth: blocks.length > 1 ? 2 : 1,
        reference: this.#done.at(-1)?.pin.cid,
        shardSize: size,
      },
      { signal },
    )
    spread.checkMembers()
    this.#done.push({ pin, receivers: spread.peers })
    this.#total += size
    this.#current = undefined
    await emit({ name: `shard-${index}`, cid: root.toString(), bytes: undefined, size, allocations })
  }
}

const sha256 = hasherNamed('sha2-256')

/**
 * Builds a dag-cbor map of links, with an intermediate level if they do not fit into one node. The root is the last
 * block.
 */
export function linkNodes(links: readonly CID[]): { root: CID; blocks: readonly Block[] } {
  const blocks: Block[] = []
  const node = (members: readonly CID[]): CID => {
    const data = encode(Object.fromEntries(members.map((cid, i) => [String(i), cid])))
    const cid = CID.createV1(DAG_CBOR, sha256.digest(data))
    blocks.push({ cid: cid.toString(), data })
    return cid
  }
  if (links.length <= LINKS_MAX) return { root: node(links), blocks }
  const leaves: CID[] = []
  for (let at = 0; at < links.length; at += LINKS_MAX) leaves.push(node(links.slice(at, at + LINKS_MAX)))
  return { root: node(leaves), blocks }
}

async function* each<T>(values: readonly T[]): AsyncIterable<T> {
  yield* values
}

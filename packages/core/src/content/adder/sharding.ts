import { hasherNamed } from '@cluster/importer'
import { type Block, type CidText, type Pin, PinType, pinOf } from '@cluster/interface'
import { assertWritable, linkChunks, logPinned, mergedPin } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { Transfer } from '@cluster/replica'
import { within } from '@cluster/runtime'
import { isIdentity } from '@cluster/runtime/forms'
import { encode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { PartPins } from '../../claims/index.ts'
import { existingPin, keptOf } from './commit.ts'
import { awaitCopies, type Committed } from './copies.ts'
import { type Job, type Root, refuse, type Sink } from './job.ts'
import type { Imported } from './outputs.ts'
import { pinOptionsOf } from './placement.ts'
import { Upload } from './upload.ts'

const DAG_CBOR = 0x71
/** Maximum links per node, which keeps a node below 256 KiB. */
const LINKS_MAX = 5_984
/** Timeout for unpinning the shards and cluster DAG of a failed add. */
const UNDO_LIMIT_MS = 60_000
/** A shard that links to more blocks than this before they arrive waits for the end of the add. */
const AWAITED_MAX = 100_000

interface Shard {
  readonly upload: Upload
  readonly links: CID[]
  size: bigint
  /** The blocks below those of the shard that have yet to arrive, as in a CAR file that begins with its root. */
  readonly awaited: Set<CidText>
}

/**
 * Splits the blocks of one DAG across several pins (docs/internals/go/cluster.md#sharded-content). Each shard is a pinned node
 * that links to all its blocks. The cluster DAG links to all shards, and the root gets a meta pin.
 *
 * Kubo pins a shard recursively, and would search the network for blocks that the client has yet to send. A shard
 * therefore stays under its lease, and out of the pinset, until all blocks below it are stored.
 */
export class Sharder implements Sink {
  readonly #job: Job
  readonly #limit: bigint
  readonly #seen = new CidSet()
  readonly #shards: CID[] = []
  /** The shards that are stored, with the pins that have yet to be committed. */
  readonly #uncommitted = new Map<Shard, Pin>()
  readonly #done: Committed[] = []
  readonly #pins: PartPins
  #root: Pin | undefined
  #total = 0n
  #current: Shard | undefined
  #dagTransfer: Transfer | undefined

  constructor(job: Job) {
    assertWritable(job.deps)
    this.#job = job
    this.#pins = job.deps.pins.beginSharded()
    this.#limit = job.addOptions.shardSize
  }

  /** A result names the peers that get the current shard. */
  emit(output: Imported): Promise<void> {
    return this.#current?.upload.emit(output) ?? this.#job.outputs.report(output, [])
  }

  async put(cid: CID, data: Uint8Array): Promise<void> {
    this.#job.signal.throwIfAborted()
    this.#renewLeases()
    const text = cid.toString()
    if (this.#seen.has(text)) return
    this.#seen.add(text)
    const length = BigInt(data.length)
    if (length >= this.#limit) refuse("block doesn't fit in empty shard: shard size too small?")
    if ((this.#current?.size ?? 0n) + length >= this.#limit) await this.flush()
    const shard = this.#current ?? (await this.#open())
    shard.links.push(cid)
    shard.size += length
    await this.#awaitLinks(shard, cid, data)
    await shard.upload.put(cid, data)
  }

  /** Stores the current shard, and pins the shards that await no more blocks. */
  async flush(): Promise<void> {
    if (this.#current !== undefined) await this.#flush(this.#current)
  }

  async commit([root, second]: readonly Root[]): Promise<void> {
    const { deps, by } = this.#job
    if (root === undefined || second !== undefined)
      return refuse('a sharded add accepts only one top-level entry: wrap multiple entries in a directory')
    const pin = await this.#finish(root.cid)
    if (root.size !== undefined) deps.capacity.sizes.known.record(pin, root.size)
    logPinned(deps, pin, by === undefined ? {} : { by })
  }

  /** Flushes the last shard, then pins the cluster DAG and the root. Returns the root's pin. */
  async #finish(root: CidText): Promise<Pin> {
    const { deps, addOptions, outputs, signal } = this.#job
    await this.flush()
    for (const [shard, pin] of this.#uncommitted) await this.#commit(shard, pin)
    const options = { ...pinOptionsOf(addOptions), userAllocations: [] }
    const wanted = deps.pins.withFactors(pinOf(root, options))
    const existing = await existingPin(this.#job, root)
    const merged = existing?.type === PinType.meta ? mergedPin(existing, wanted) : wanted
    const singleCopy = await awaitCopies(this.#job, await this.#raisedTo(merged))
    const { root: dag, blocks } = linkNodes(this.#shards)
    const transfer = deps.sender.open([deps.self], { bytesMax: Number.MAX_SAFE_INTEGER }, signal)
    this.#dagTransfer = transfer
    for (const block of blocks) await transfer.put(block)
    await transfer.flush({ isWhole: true })
    const name = `${addOptions.name}-clusterDAG`
    const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
    // Pin each node of the cluster DAG non-recursively. These pins go to every peer, so a recursive pin would make
    // every peer fetch all shards.
    for (const { cid } of blocks) {
      const node = pinOf(cid, { ...options, ...everywhere, name, expireAt: merged.expireAt })
      await this.#pins.pin({ ...node, type: PinType.clusterDag, maxDepth: 0, reference: root }, { signal })
    }
    await transfer.confirm(blocks.map(({ cid }) => cid))
    this.#root = { ...merged, type: PinType.meta, maxDepth: 0, reference: dag.toString() }
    const isPinned = await this.#pins.finish(this.#root, { signal, keepsTimestamp: merged.name !== wanted.name })
    if (!isPinned) return this.#finish(root)
    await outputs.push({ name, cid: dag.toString(), bytes: undefined, size: this.#total, allocations: undefined })
    const kept = keptOf(wanted, merged)
    if (kept !== undefined) await outputs.amendLast(root, kept)
    if (singleCopy !== undefined) await outputs.amendLast(root, { singleCopy })
    return this.#root
  }

  /** The shards were pinned before their root was known, which may have a longer life or more replicas already. */
  async #raisedTo({ replicationFactorMin, replicationFactorMax, expireAt }: Pin): Promise<readonly Committed[]> {
    const raised: Committed[] = []
    for (const { pin, receipt } of this.#done) {
      const isSame =
        pin.replicationFactorMin === replicationFactorMin && pin.replicationFactorMax === replicationFactorMax
      const request = {
        ...pin,
        replicationFactorMin,
        replicationFactorMax,
        expireAt,
        ...(!isSame && { allocations: [] }),
      }
      const isEnough = isSame && pin.expireAt === expireAt
      raised.push({ pin: isEnough ? pin : await this.#pins.pin(request, { signal: this.#job.signal }), receipt })
    }
    return raised
  }

  /**
   * Aborts a failed add, and unpins the shards and cluster DAG nodes that only this add needed. No root refers to them,
   * so they would otherwise stay pinned forever. This method never throws.
   */
  async abandon(why: unknown): Promise<void> {
    this.#current?.upload.abandon(why)
    for (const { upload } of this.#uncommitted.keys()) upload.abandon(why)
    this.#dagTransfer?.abandon(why)
    const { clock, logger } = this.#job.deps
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
    const { addOptions } = this.#job
    const left = (addOptions.sizeHint ?? 0) - Number(this.#total)
    const sizeHint = left > 0 ? Math.min(left, Number(this.#limit)) : undefined
    const upload = await Upload.open({ ...this.#job, addOptions: { ...addOptions, sizeHint, distinctSize: undefined } })
    this.#current = { upload, links: [], size: 0n, awaited: new Set() }
    return this.#current
  }

  /** Tells the shards that the add is making progress, although they may get no block. */
  #renewLeases(): void {
    for (const shard of [this.#current, ...this.#uncommitted.keys()]) shard?.upload.skip()
  }

  /** Makes the shard of a block, and those that have awaited the block, await its links. */
  async #awaitLinks(own: Shard, cid: CID, data: Uint8Array): Promise<void> {
    const above: Set<CidText>[] = []
    for (const { awaited } of [own, ...this.#uncommitted.keys()]) {
      if (awaited.size < AWAITED_MAX && (awaited.delete(cid.toString()) || awaited === own.awaited)) above.push(awaited)
    }
    for await (const links of linkChunks(cid, data))
      for (const link of links.filter((each) => !isIdentity(each)).map(String))
        if (!this.#seen.has(link)) for (const awaited of above) awaited.add(link)
  }

  async #flush(shard: Shard): Promise<void> {
    const { upload, links, size } = shard
    const { addOptions, outputs } = this.#job
    const { root, blocks } = linkNodes(links.splice(0))
    for (const { cid, data } of blocks) await upload.put(CID.parse(cid), data)
    await upload.flush([root.toString()], { isWhole: true })
    const index = this.#shards.length
    const { allocations, pin } = await upload.finalPlacement()
    this.#uncommitted.set(shard, {
      ...pin,
      cid: root.toString(),
      type: PinType.shard,
      name: `${addOptions.name}-shard-${index}`,
      maxDepth: blocks.length > 1 ? 2 : 1,
      reference: this.#shards.at(-1)?.toString(),
      shardSize: size,
    })
    this.#shards.push(root)
    this.#total += size
    this.#current = undefined
    for (const [stored, pin] of this.#uncommitted) if (stored.awaited.size === 0) await this.#commit(stored, pin)
    await outputs.push({ name: `shard-${index}`, cid: root.toString(), bytes: undefined, size, allocations })
  }

  async #commit(shard: Shard, request: Pin): Promise<void> {
    this.#renewLeases()
    const pin = await this.#pins.pin(request, { signal: this.#job.signal })
    this.#done.push({ pin, receipt: await shard.upload.confirm([pin.cid]) })
    this.#uncommitted.delete(shard)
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

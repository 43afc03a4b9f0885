import { type Block, type CidText, isEverywhere, type PeerId, type Pin, type Timer } from '@cluster/interface'
import { BATCH_BLOCKS, BATCH_BYTES, SMALL_BYTES } from '@cluster/peer-kit/rpc'
import type { MemoryShare, Receipt, Transfer, Vacancies } from '@cluster/replica'
import { yieldToEventLoop } from '@cluster/runtime'
import { Loans } from '@cluster/runtime/buffers'
import { cidFromBytes } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { commitRoot } from './commit.ts'
import { awaitCopies } from './copies.ts'
import { dagBlocks } from './dag-blocks.ts'
import type { Job, Root, Sink } from './job.ts'
import { withKeepAlive } from './keep-alive.ts'
import type { Imported } from './outputs.ts'
import { allocatedAsStored, type Destinations, fallbackOf, placementOf, replacementsOf } from './placement.ts'
import { assertFitForVersion } from './version-root.ts'

/** The longest that blocks and results wait for the allocation, and the most results. A client may be waiting for one. */
const HEAD_MS = 500
const HEAD_OUTPUTS = 256
/** Yield to the event loop this often, so that adding thousands of small files does not stall it. */
const YIELD_INTERVAL_MS = 2
const HOLDERS_NOTE = '. The upload went to peers that have its first blocks: name others with --allocations'

/**
 * Content on its way from an importer to the peers of one allocation. If there is a choice of peers, the first blocks
 * wait here, since they show which peers have the content already (docs/internals/allocation.md#uploads).
 */
export class Upload implements Sink {
  readonly #job: Job
  /** Provisional until the transfer has started. */
  #placement: Destinations
  readonly #allocations = Promise.withResolvers<readonly PeerId[]>()
  readonly #head = { blocks: [] as Block[], loans: new Loans(), bytes: 0, outputs: 0 }
  readonly #headMemory: MemoryShare
  #timer: Timer | undefined
  #fallback: Destinations | undefined
  /** The preferred peers that were full at the allocation. */
  #full: PeerId[] = []
  /** Resolves once the transfer has taken the first blocks. */
  #started: Promise<Transfer> | undefined
  #transfer: Transfer | undefined
  #isAbandoned = false
  /** Set once the commit has begun. */
  #roots: readonly CidText[] | undefined
  #yieldedAt: number

  /** Throws if the content cannot be allocated, before any of it is read. */
  static async open(job: Job): Promise<Upload> {
    const { deps, addOptions, owner, signal } = job
    return new Upload(job, await placementOf(deps, addOptions, { signal, needsCopiesFirst: owner?.needsCopiesFirst }))
  }

  private constructor(job: Job, placement: Destinations) {
    this.#job = job
    this.#placement = placement
    this.#headMemory = job.deps.sender.memory.share()
    this.#yieldedAt = job.deps.clock.monotonic()
    if (!placement.hasChoice) this.#started = this.#send(job.owner?.preferred ?? [])
  }

  /** Call this once the whole content is flushed. Returns where it is to be pinned. */
  async finalPlacement(): Promise<Destinations> {
    const { destinations } = await this.#start()
    return allocatedAsStored(this.#job, (destinations.hasFallenBack && this.#fallback) || this.#placement, destinations)
  }

  async put(cid: CID, data: Uint8Array): Promise<void> {
    const { deps, owner, signal } = this.#job
    signal.throwIfAborted()
    owner?.onBlock(data, cid)
    if (deps.clock.monotonic() - this.#yieldedAt >= YIELD_INTERVAL_MS) {
      await yieldToEventLoop()
      this.#yieldedAt = deps.clock.monotonic()
    }
    const block = { cid: cidFromBytes(cid.bytes), data }
    if (this.#started !== undefined) return (await this.#started).put(block)
    this.#head.blocks.push(block)
    this.#head.loans.add(data)
    this.#head.bytes += data.length
    if (!this.#isAbandoned) this.#headMemory.set(this.#head.bytes)
    await this.#startWhenDue()
  }

  /** Call this when the client leaves out blocks or sends those of a later shard, which shows that it is still there. */
  skip(): void {
    this.#transfer?.skip()
  }

  async emit(output: Imported): Promise<void> {
    if (this.#started === undefined && output.cid !== undefined) {
      this.#head.outputs++
      await this.#startWhenDue()
    }
    await this.#job.outputs.report(output, this.#allocations.promise)
  }

  async flush(roots: readonly CidText[], options: { isWhole?: boolean } = {}): Promise<void> {
    const transfer = await this.#start(roots.at(-1))
    // A full peer keeps its pins, but gets no new one. Kubo would take the blocks, since it does not enforce StorageMax.
    for (const peer of this.#full.splice(0))
      for (const root of roots)
        if (!(await this.#job.deps.state.get(root))?.allocations.includes(peer))
          transfer.destinations.drop(peer, new Error(`${peer} is full`))
    await transfer.flush(options)
  }

  /** Call this after `flush`. It brings the blocks that were left out to the destinations, and under their leases. */
  async complete(roots: readonly CidText[]): Promise<void> {
    await (await this.#start()).complete(roots, () => dagBlocks(this.#job, roots))
  }

  /** Call this once the destinations have the whole DAGs. It copies them to the replacements of those that have failed. */
  async replaceFailed(roots: readonly CidText[]): Promise<void> {
    await (await this.#start()).replaceFailed(roots, () => dagBlocks(this.#job, roots))
  }

  async commit(roots: readonly Root[]): Promise<void> {
    const job = this.#job
    const cids = roots.map(({ cid }) => cid)
    await this.flush(cids, { isWhole: true })
    if (this.#transfer?.isPartial) await this.complete(cids)
    if (job.addOptions.keep !== undefined) await assertFitForVersion(job, roots)
    // Content that is not pinned need not be a whole DAG.
    if (!job.addOptions.noPin) await this.replaceFailed(cids)
    const { allocations, pin } = await this.finalPlacement()
    job.outputs.reallocate(this.#allocations.promise, allocations)
    const pins: Pin[] = []
    this.#roots = cids
    for (const root of job.addOptions.noPin ? [] : roots)
      pins.push(await withKeepAlive(commitRoot(job, { ...pin, cid: root.cid }, root), job))
    const receipt = await this.confirm(cids)
    const committed = pins.map((each) => ({ pin: each, receipt }))
    const singleCopy = await withKeepAlive(awaitCopies(job, committed), job)
    if (singleCopy !== undefined) await job.outputs.amendLast(cids.at(-1), { singleCopy })
  }

  /** Call this once the roots are in the pinset. */
  async confirm(roots: readonly CidText[]): Promise<Receipt> {
    return (await this.#start()).confirm(roots)
  }

  abandon(why: unknown): void {
    this.#isAbandoned = true
    this.#headMemory.set(0)
    this.#timer?.cancel()
    this.#allocations.resolve(this.#placement.allocations)
    this.#transfer?.abandon(why, this.#roots)
  }

  async #startWhenDue(): Promise<void> {
    const { blocks, bytes, outputs } = this.#head
    const isFull = bytes >= BATCH_BYTES || blocks.length >= BATCH_BLOCKS || outputs >= HEAD_OUTPUTS
    if (isFull || this.#headMemory.isExcessive) await this.#start()
    // The importer gets the error from its next call.
    else this.#timer ??= this.#job.deps.clock.schedule(HEAD_MS, () => void this.#start().catch(() => undefined))
  }

  #start(root?: CidText): Promise<Transfer> {
    this.#timer?.cancel()
    this.#started ??= this.#allocate(root).then((holders) => this.#send(holders))
    return this.#started
  }

  /** Returns the peers that have the content. `root` is known if the head is the whole upload. */
  async #allocate(root: CidText | undefined): Promise<readonly PeerId[]> {
    const { deps, addOptions, owner, incremental, signal } = this.#job
    const { blocks, bytes } = this.#head
    try {
      // Asking the peers would take longer than sending a small upload.
      const asked = root !== undefined && bytes <= SMALL_BYTES ? [] : blocks
      const sample = incremental?.sample ?? asked.map(({ cid, data }) => ({ cid, size: data.length }))
      const pin = root === undefined ? undefined : await deps.state.get(root)
      const holders = await deps.sender.holdersOf(sample, { signal })
      // With `local`, the other peers are no destinations, so no fallback could replace a full one.
      const isUsable = (peer: PeerId) => !addOptions.local || !deps.capacity.isFull(peer)
      const preferred = [...new Set([...(pin?.allocations ?? []), ...(owner?.preferred ?? []), ...holders])].filter(
        isUsable,
      )
      this.#placement = await placementOf(deps, addOptions, { signal, preferred })
      const size = root !== undefined && incremental === undefined ? bytes : addOptions.sizeHint
      this.#fallback = await fallbackOf(deps, addOptions, this.#placement, { signal, preferred, size })
      this.#full = preferred.filter((peer) => deps.capacity.isFull(peer))
      return preferred
    } finally {
      this.#allocations.resolve(this.#placement.allocations)
    }
  }

  async #send(holders: readonly PeerId[]): Promise<Transfer> {
    if (this.#isAbandoned) throw new Error('the upload has failed')
    const { deps, addOptions, owner, incremental, signal } = this.#job
    const { destinations, allocations, areReplaceable, hasChoice, pin } = this.#placement
    const { sizeHint, distinctSize } = addOptions
    this.#allocations.resolve(allocations)
    const gained = allocations.filter((peer) => !holders.includes(peer))
    if (!isEverywhere(pin)) deps.placement.reserve(gained, sizeHint)
    const fallback = this.#fallback?.destinations
    const fullNote = hasChoice && fallback === undefined && gained.length < allocations.length ? HOLDERS_NOTE : ''
    const terms = {
      incremental,
      distinctSize,
      verifies: addOptions.verify,
      fallback,
      // An incremental upload has only changes anyway. A shard, or content that is not pinned, need not be a whole DAG.
      sparesFallback: fallback !== undefined && incremental === undefined && !addOptions.shard && !addOptions.noPin,
      replace: areReplaceable
        ? (vacancies: Vacancies) => replacementsOf(this.#job, this.#placement, vacancies)
        : undefined,
      fullNote,
      bytesMax: owner?.bytesMax ?? Number.MAX_SAFE_INTEGER,
    }
    const transfer = deps.sender.open(destinations, terms, signal)
    this.#transfer = transfer
    using _ = this.#head.loans
    for (const block of this.#head.blocks.splice(0)) await transfer.put(block)
    this.#headMemory.set(0)
    return transfer
  }
}

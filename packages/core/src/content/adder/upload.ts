import {
  type Block,
  type BlockRef,
  type CidText,
  isEverywhere,
  type PeerId,
  type Pin,
  type Timer,
} from '@cluster/interface'
import { cidFromBytes } from '@cluster/interface/forms'
import { yieldToEventLoop } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Transfer } from '../../blocks/index.ts'
import { BATCH_BLOCKS, BATCH_BYTES, SMALL_BYTES } from '../../rpc/uploads.ts'
import { awaitProtected } from './await-protected.ts'
import { commitRoot } from './commit.ts'
import { dagBlocks } from './dag-blocks.ts'
import type { Job, Root, Sink } from './job.ts'
import type { Imported } from './outputs.ts'
import { type Destinations, placementOf } from './placement.ts'

/** The longest that blocks and results wait for the allocation, and the most results. A client may be waiting for one. */
const HEAD_MS = 500
const HEAD_OUTPUTS = 256
/** Yield to the event loop this often, so that adding thousands of small files does not stall it. */
const YIELD_INTERVAL_MS = 2
const RETRY_NOTE =
  '. Or run the command again: this attempt went to peers that have its first blocks, and the next may go to others'

/**
 * Content on its way from an importer to the peers of one allocation. If there is a choice of peers, the first blocks
 * wait here, since they show which peers have the content already (docs/internals/allocation.md#uploads).
 */
export class Upload implements Sink {
  readonly #job: Job
  /** Provisional until the transfer has started. */
  #placement: Destinations
  readonly #allocations = Promise.withResolvers<readonly PeerId[]>()
  readonly #head = { blocks: [] as Block[], bytes: 0, outputs: 0 }
  #timer: Timer | undefined
  #sample: readonly BlockRef[] = []
  /** Resolves once the transfer has taken the first blocks. */
  #started: Promise<Transfer> | undefined
  #transfer: Transfer | undefined
  #isAbandoned = false
  #yieldedAt: number

  /** Throws if the content cannot be allocated, before any of it is read. */
  static async open(job: Job): Promise<Upload> {
    return new Upload(job, await placementOf(job.deps, job.addOptions, { signal: job.signal }))
  }

  private constructor(job: Job, placement: Destinations) {
    this.#job = job
    this.#placement = placement
    this.#yieldedAt = job.deps.clock.monotonic()
    if (!placement.hasChoice) this.#started = this.#send([])
  }

  /** Final after `flush`. */
  get placement(): Destinations {
    return this.#placement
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
    this.#head.bytes += data.length
    await this.#startWhenDue()
  }

  /** Call this when the client leaves out blocks, which shows that it is still there. */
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
    await (await this.#start(roots.at(-1))).flush(options)
  }

  /** Call this after `flush`. It brings the blocks that were left out to the destinations, and under their leases. */
  async complete(roots: readonly CidText[]): Promise<void> {
    await (await this.#start()).complete(roots, dagBlocks(this.#job, roots))
  }

  async commit(roots: readonly Root[]): Promise<void> {
    const job = this.#job
    const cids = roots.map(({ cid }) => cid)
    await this.flush(cids, { isWhole: true })
    const pins: Pin[] = []
    for (const root of job.addOptions.noPin ? [] : roots)
      pins.push(await commitRoot(job, this.#placement.pinFor(root.cid), root))
    const receivers = await this.confirm(cids)
    for (const pin of pins) await awaitProtected(job.deps, pin, receivers, job.signal)
  }

  /** Call this once the roots are in the pinset. Returns the peers that have all blocks. */
  async confirm(roots: readonly CidText[]): Promise<readonly PeerId[]> {
    this.#noteFullPeers()
    return (await this.#start()).confirm(roots)
  }

  abandon(why: unknown): void {
    this.#noteFullPeers()
    this.#isAbandoned = true
    this.#timer?.cancel()
    this.#allocations.resolve(this.#placement.allocations)
    this.#transfer?.abandon(why)
  }

  #noteFullPeers(): void {
    const { deps, addOptions } = this.#job
    deps.sender.didNotFit(this.#transfer?.fullPeers ?? [], { sample: this.#sample, size: addOptions.sizeHint })
  }

  async #startWhenDue(): Promise<void> {
    const { blocks, bytes, outputs } = this.#head
    if (bytes >= BATCH_BYTES || blocks.length >= BATCH_BLOCKS || outputs >= HEAD_OUTPUTS) await this.#start()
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
    const { deps, addOptions, incremental, signal } = this.#job
    const { blocks, bytes } = this.#head
    try {
      // Asking the peers would take longer than sending a small upload.
      const asked = root !== undefined && bytes <= SMALL_BYTES ? [] : blocks
      this.#sample = incremental?.sample ?? asked.map(({ cid, data }) => ({ cid, size: data.length }))
      const pin = root === undefined ? undefined : await deps.state.get(root)
      const holders = await deps.sender.holdersOf({ sample: this.#sample, size: addOptions.sizeHint }, { signal })
      const preferred = [...new Set([...(pin?.allocations ?? []), ...holders])]
      this.#placement = await placementOf(deps, addOptions, { signal, preferred })
      return preferred
    } finally {
      this.#allocations.resolve(this.#placement.allocations)
    }
  }

  async #send(holders: readonly PeerId[]): Promise<Transfer> {
    if (this.#isAbandoned) throw new Error('the upload has failed')
    const { deps, addOptions, owner, incremental, signal } = this.#job
    const { destinations, allocations, pinFor } = this.#placement
    const { sizeHint, distinctSize } = addOptions
    this.#allocations.resolve(allocations)
    const gained = allocations.filter((peer) => !holders.includes(peer))
    if (!isEverywhere(pinFor(''))) deps.placement.reserve(gained, sizeHint)
    const fullNote = gained.length < allocations.length ? RETRY_NOTE : ''
    const terms = { incremental, distinctSize, fullNote, bytesMax: owner?.bytesMax ?? Number.MAX_SAFE_INTEGER }
    const transfer = deps.sender.open(destinations, terms, signal)
    this.#transfer = transfer
    for (const block of this.#head.blocks.splice(0)) await transfer.put(block)
    return transfer
  }
}

import {
  type AbortOptions,
  type CidText,
  type Clock,
  isClusterError,
  type Logger,
  type PeerId,
  type Pin,
  PinType,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type BlockOwner, OWNERS_MAX } from '@cluster/peer-kit/rpc'
import { type Loop, Stopwatch, unlessAborted, type Workers, yieldToEventLoop } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { isRecursive } from '../pins.ts'
import { IndexStore } from './index-store.ts'
import { blocksOfPin } from './pin-blocks.ts'
import type { ServedPins } from './served-pins.ts'

/** Limits the pins that wait in memory. If more have changed, the whole pinset is scanned. */
const QUEUE_MAX = 10_000
/** A block of many pins, such as the versions of a folder, is searched for a published one among this many. */
const CANDIDATES_MAX = 1_000
const BATCH_BLOCKS = 500
const SWEEP_INTERVAL_MS = 3_600_000
const AFTER_FAILURE_MS = 5_000
const WHILE_FULL_MS = 60_000
/** Incomplete pins are walked again at most this often, and for at most this share of the time. */
const RETRY_INTERVAL_MS = 2_000
const RETRY_SHARE = 0.1

export interface BlockIndexDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get' | 'list'>
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  /** Without it, the index is kept in memory. */
  readonly indexFolder: string | undefined
  /** Whether a pin holds a root that is published by its CID. */
  readonly isPublished: (pin: CidText) => Promise<boolean>
  readonly clock: Clock
  readonly workers: Workers
  readonly logger: Logger
}

/** A meta pin gets other shards if its content is added again. */
const versionOf = ({ type, reference }: Pin): string => `${type} ${type === PinType.meta ? reference : ''}`

/** Finds the pins of a block, among those that this peer holds. It indexes them in the background from its creation on. */
export class BlockIndex {
  readonly #deps: BlockIndexDeps
  readonly #served: ServedPins
  readonly #store: IndexStore
  readonly #loop: Loop
  /** A pin stays here until it has been indexed. Its value changes if it is queued again meanwhile. */
  readonly #queue = new Map<CidText, number>()
  readonly #incomplete = new Set<CidText>()
  /** Counts the reasons to scan the pinset, and those that a finished scan has covered. */
  readonly #scans = { wanted: 1, done: 0 }
  #isSweepDue = true
  #sweepAt = 0
  #retryAt = 0
  #isFailing = false

  constructor(deps: BlockIndexDeps, served: ServedPins) {
    this.#deps = deps
    this.#served = served
    this.#store = new IndexStore(deps.indexFolder, () => this.#rescan())
    this.#loop = deps.workers.add({
      name: 'indexing blocks for the gateway',
      logger: deps.logger,
      intervalMs: SWEEP_INTERVAL_MS,
      retryMs: (err) => (isClusterError(err, 'PEER_FULL') ? WHILE_FULL_MS : AFTER_FAILURE_MS),
      run: (signal) => this.#run(signal),
    })
    this.#loop.trigger()
  }

  /** Whether every pin has been indexed, as far as this peer had its blocks then. */
  get isCurrent(): boolean {
    return this.#queue.size === 0 && this.#scans.done === this.#scans.wanted
  }

  get hasIncompletePins(): boolean {
    return this.#incomplete.size > 0
  }

  /** Returns some of the served pins that include a block, with a published one if it finds any. Throws DISK_FAILED. */
  async ownersOf(block: CID, known: readonly BlockOwner[] = []): Promise<readonly BlockOwner[]> {
    const owners = [...known]
    let [candidates, hasPublished] = [0, false]
    const isDone = () => owners.length >= OWNERS_MAX && (hasPublished || candidates >= CANDIDATES_MAX)
    const add = async (pin: CidText, codec: number): Promise<boolean> => {
      const owner = { pin, codec, isRoot: false }
      candidates++
      if ((await this.#served.pinOf(owner)) === undefined) return isDone()
      hasPublished ||= await this.#deps.isPublished(pin)
      if (owners.length < OWNERS_MAX) owners.push(owner)
      else if (hasPublished) owners[OWNERS_MAX - 1] = owner
      return isDone()
    }
    await this.#store.find(block, async (pin, codec) => {
      if ((await this.#deps.state.get(pin))?.type !== PinType.shard) return add(pin, codec)
      await this.#store.find(parseCid(pin), (meta) => add(meta, codec))
      return isDone()
    })
    return owners
  }

  /** Queues the pins of which blocks were missing, unless that was done recently. */
  retryIncomplete(): void {
    const now = this.#deps.clock.monotonic()
    if (now < this.#retryAt) return
    this.#retryAt = now + RETRY_INTERVAL_MS
    for (const cid of this.#incomplete) this.#enqueue(cid)
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type === 'replaced') this.#rescan()
      if (change.type === 'unpin') this.#incomplete.delete(change.cid)
      if (change.type === 'pin' && this.#isWanted(change.pin)) this.#enqueue(change.pin.cid)
      else this.#isSweepDue = true
    }
  }

  /** Call this when IPFS has finished fetching a pin. */
  fetched(cid: CidText): void {
    this.#enqueue(cid)
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
    await this.#store.close()
  }

  #isWanted(pin: Pin | undefined): pin is Pin {
    return pin !== undefined && (pin.type === PinType.meta || (isRecursive(pin) && pinnedHere(pin, this.#deps.self)))
  }

  #enqueue(cid: CidText): void {
    if (this.#queue.size >= QUEUE_MAX) this.#scans.wanted++
    else this.#queue.set(cid, (this.#queue.get(cid) ?? 0) + 1)
    this.#wake()
  }

  #rescan(): void {
    this.#scans.wanted++
    this.#wake()
  }

  #wake(): void {
    if (!this.#isFailing) this.#loop.trigger()
  }

  async #run(signal: AbortSignal): Promise<number | undefined> {
    try {
      await this.#drain(signal)
      if (this.#scans.done !== this.#scans.wanted) await this.#scan(signal)
      if (this.#isSweepDue && this.#deps.clock.monotonic() >= this.#sweepAt) await this.#sweep(signal)
    } catch (err) {
      this.#isFailing = true
      throw err
    }
    this.#isFailing = false
    return this.isCurrent ? undefined : 0
  }

  /** Indexes the pins that have changed. Longer work calls this between its steps, so that new pins come first. */
  async #drain(signal: AbortSignal): Promise<void> {
    for (const [cid, count] of [...this.#queue]) {
      await this.#index(await this.#deps.state.get(cid), signal)
      if (this.#queue.get(cid) === count) this.#queue.delete(cid)
    }
  }

  async #scan(signal: AbortSignal): Promise<void> {
    const { wanted } = this.#scans
    const drain = () => this.#drain(signal)
    for await (const pins of this.#deps.state.list({ signal }))
      for (const pin of pins) {
        await this.#index(pin, signal, drain)
        await drain()
      }
    this.#scans.done = wanted
  }

  async #sweep(signal: AbortSignal): Promise<void> {
    const { state, clock } = this.#deps
    this.#isSweepDue = false
    this.#sweepAt = clock.monotonic() + SWEEP_INTERVAL_MS
    for await (const _ of this.#store.sweep(async (cid) => this.#isWanted(await state.get(cid)))) {
      signal.throwIfAborted()
      await this.#drain(signal)
    }
  }

  async #index(pin: Pin | undefined, signal: AbortSignal, betweenBatches?: () => Promise<void>): Promise<void> {
    signal.throwIfAborted()
    if (!this.#isWanted(pin) || (await this.#store.versionOf(pin.cid)) === versionOf(pin)) return
    const { state, ipfs, clock } = this.#deps
    const { resets } = this.#store
    using work = new Stopwatch(clock)
    const options: { isOffline: true } & AbortOptions = { isOffline: true, signal }
    const read = (cid: CidText) => unlessAborted(ipfs.blockGet(cid, options), signal)
    let isComplete = true
    const onMissing = () => {
      isComplete = false
    }
    const batch: CID[] = []
    for await (const blocks of blocksOfPin({ state, read, onMissing }, pin)) {
      signal.throwIfAborted()
      for (const block of blocks) {
        if (batch.push(block) < BATCH_BLOCKS) continue
        await this.#store.add(pin.cid, batch.splice(0))
        await yieldToEventLoop()
        await betweenBatches?.()
      }
    }
    // A reset has deleted the earlier batches.
    await this.#store.add(pin.cid, batch, isComplete && resets === this.#store.resets ? versionOf(pin) : undefined)
    await yieldToEventLoop()
    if (isComplete) return void this.#incomplete.delete(pin.cid)
    // A pin that does not fit here is queued when IPFS has fetched it.
    if (this.#incomplete.size < QUEUE_MAX / 2) this.#incomplete.add(pin.cid)
    this.#retryAt = Math.max(this.#retryAt, clock.monotonic()) + work.read() / RETRY_SHARE
  }
}

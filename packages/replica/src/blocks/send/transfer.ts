import { randomUUID } from 'node:crypto'
import {
  type AbortOptions,
  type Block,
  type CidText,
  isClusterError,
  isOneOf,
  missingBlockOf,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import { BATCH_BLOCKS, BATCH_BYTES, SMALL_BYTES } from '@cluster/peer-kit/rpc'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { Loans } from '@cluster/runtime/buffers'
import { type SendDeps, storeOn, trustedPeers } from './deps.ts'
import type { Destination } from './destination.ts'
import { DestinationSet, type DestinationTerms, isAlive, type Receipt } from './destination-set.ts'
import type { MemoryShare } from './memory.ts'

/**
 * How long a batch waits for more blocks. A destination learns of an upload by its first batch, and a slow upload
 * loses its open batch when it is interrupted.
 */
const FIRST_LINGER_MS = 500
const LINGER_MS = 10_000
/** Leases are no longer renewed for a client that is silent for this long, so that it cannot keep a peer from leaving. */
const SILENCE_MAX_MS = 300_000
const TICK_MS = 5_000
/** A destination is dropped if it accepts no block for this long and thereby delays the others. */
const STALL_TIMEOUT_MS = 30_000
/** A block that equals one of this many before it is not sent again, which helps with long runs of zeros in files. */
const DEDUP_WINDOW = 2

/**
 * The blocks of an upload up to this size stay in memory until it is stored, so that it survives the loss of all its
 * destinations. It is the most that a fast upload has in flight.
 */
const REPLAY_BYTES = 3 * BATCH_BYTES
/** Those, and the open batch. */
const HELD_BYTES_MAX = REPLAY_BYTES + BATCH_BYTES
type Step = (destination: Destination) => Promise<void>

/** A destination that has reported the DAG whole may have trusted an older pin. Only the client can supply the block. */
const isContentLost = (err: unknown): boolean => missingBlockOf(err) !== undefined

export interface TransferTerms extends DestinationTerms {
  /** A lower bound on the bytes of the distinct blocks, including those that are left out. */
  readonly distinctSize?: number | undefined
  /** Set if the fallback only needs the blocks that a destination lacks, since `complete` can bring it the others. */
  readonly sparesFallback?: boolean
}

/**
 * The blocks of one upload on their way to its destinations (docs/internals/content.md#how-an-upload-travels). A
 * destination that fails or delays the others is dropped, and replaced if another peer can take its place.
 *
 * Invariant: `confirm` resolves only if a member has stored every block, and its lease has lasted from its first block
 * until the commit. Anything else drops a destination, and `#assertAlive` fails the upload when none is left. A peer
 * that takes a stream has no lease to confirm: see `awaitCopies`, which also counts the copies.
 */
export class Transfer {
  readonly destinations: DestinationSet
  readonly #deps: SendDeps
  readonly #terms: TransferTerms
  readonly #signal: AbortSignal
  readonly #begunAt: number
  /** All steps so far, for as long as repeating them gives a replacement the whole upload. */
  #steps: Step[] | undefined
  /** The loans of the blocks that the steps have sent, for as long as they may be repeated. */
  readonly #stepLoans: Disposable[] = []
  /** Set while only these destinations get blocks: those that could not fetch what the upload has left out. */
  #lacking: readonly Destination[] | undefined
  /** The destinations that the upload is waiting for, and since when. */
  readonly #awaited = new Map<Destination, number>()
  readonly #recent: CidText[] = []
  #batch: Block[] = []
  readonly #batchLoans = new Loans()
  #batchBytes = 0
  #sentBytes = 0
  /** The sent bytes that are known to have left memory. */
  #freedBytes = 0
  readonly #memory: MemoryShare
  /** When the last batch was cut. */
  #cutAt: number | undefined
  /** The latest step. Steps take turns, since the timer cuts batches too. */
  #turn: Promise<unknown> = Promise.resolve()
  #timer: Timer
  /** When the upload last moved on, or undefined once it no longer waits for its client. */
  #heardAt: number | undefined
  #hasEnded = false
  #isFallbackPartial = false
  readonly #onAbort = () => this.destinations.dropAll(this.#signal.reason)

  constructor(deps: SendDeps, peers: readonly PeerId[], terms: TransferTerms, signal: AbortSignal) {
    this.#deps = deps
    this.#terms = terms
    this.#signal = signal
    this.#memory = deps.memory.share()
    this.#begunAt = deps.clock.monotonic()
    this.#heardAt = this.#begunAt
    this.destinations = new DestinationSet(deps, peers, terms)
    // A fallback stands by for a failure itself.
    if (terms.replace !== undefined && terms.fallback === undefined) this.#steps = []
    this.#timer = deps.clock.schedule(FIRST_LINGER_MS, () => this.#tick())
    signal.addEventListener('abort', this.#onAbort)
  }

  /** Whether `complete` has to follow a flush of the whole content, since a spared fallback has taken over. */
  get isPartial(): boolean {
    return this.#isFallbackPartial && this.destinations.hasFallenBack
  }

  /** The block must match its CID, and must not be modified afterwards. It may be released once this has resolved. */
  async put(block: Block): Promise<void> {
    if (this.destinations.areAllLost) await this.#step()
    this.#assertAlive()
    if (this.#recent.includes(block.cid)) return this.#heard()
    if (this.#recent.push(block.cid) > DEDUP_WINDOW) this.#recent.shift()
    this.#heard()
    this.#batch.push(block)
    this.#batchLoans.add(block.data)
    this.#batchBytes += block.data.length
    this.#count()
    if (this.#memory.isExcessive) await this.#freeMemory()
    else if (this.#batchBytes >= BATCH_BYTES || this.#batch.length >= BATCH_BLOCKS) await this.#cut()
  }

  /** Call this when the upload moves on without a block to send, also if it waits for its client again after `flush`. */
  skip(): void {
    this.#heardAt = this.#deps.clock.monotonic()
  }

  /** Resolves when the destinations have stored all blocks so far. `isWhole` says that the caller has left out none. */
  async flush({ isWhole = false } = {}): Promise<void> {
    if (this.destinations.areAllLost) await this.#step()
    this.#assertAlive()
    this.#heardAt = undefined
    if (isWhole && this.#cutAt === undefined && this.#batchBytes <= SMALL_BYTES) {
      const { blocks, loans } = this.#takeBatch()
      await this.#step((destination) => destination.sendAll(blocks).then(() => destination.drain()), loans)
    } else {
      await this.#cut({ isLast: true })
      await this.#step((destination) => destination.drain())
    }
    if (isWhole) this.destinations.choose()
    if (isWhole || this.#steps === undefined) this.#endReplay()
    this.#assertMembers()
  }

  /**
   * Call this after `flush`, if blocks of the DAGs were left out. Each destination fetches them with IPFS. Only if one
   * cannot, `blocks` is read, which has all blocks of the DAGs.
   */
  async complete(roots: readonly CidText[], blocks: () => AsyncIterable<Block>): Promise<void> {
    this.#endReplay()
    const asked = new Set<Destination>()
    const unasked = () => this.destinations.best().filter((destination) => !asked.has(destination))
    // The fallback would have to fetch everything, so it waits until it is needed.
    for (let next = unasked(); next.length > 0; next = unasked()) {
      for (const destination of next) asked.add(destination)
      await this.#completeOn(next, roots, blocks())
    }
    this.destinations.choose()
    this.#isFallbackPartial = false
    this.#assertMembers()
  }

  /**
   * Call this once the destinations have the whole DAGs. Replaces those that have failed too late to be sent the upload
   * again. Their replacements get it as in `complete`.
   */
  async replaceFailed(roots: readonly CidText[], blocks: () => AsyncIterable<Block>): Promise<void> {
    const { destinations } = this
    for (let added = await destinations.replace(); added.length > 0; added = await destinations.replace()) {
      this.#lacking = added
      await this.#cut({ isLast: true })
      await this.#completeOn(added, roots, blocks()).catch((err: unknown) => {
        if (isContentLost(err)) throw err
        for (const destination of added) destination.drop(err)
      })
    }
    this.#assertMembers()
  }

  async #completeOn(
    alive: readonly Destination[],
    roots: readonly CidText[],
    blocks: AsyncIterable<Block>,
  ): Promise<void> {
    const areComplete = await Promise.all(alive.map((destination) => destination.complete(roots)))
    const lacking = alive.filter((destination, i) => !areComplete[i] && isAlive(destination))
    try {
      this.#lacking = lacking
      this.#recent.length = 0
      for await (const block of lacking.length > 0 ? blocks : []) {
        await this.put(block)
        if (!lacking.some(isAlive)) break
      }
      await this.flush()
    } catch (err) {
      if (!areComplete.includes(true) || isContentLost(err) || isClusterError(err, 'QUOTA_EXCEEDED')) throw err
      for (const destination of lacking) destination.drop(err)
    }
  }

  /** Call this after the roots are committed, since a peer can be removed or lose its lease until then. */
  async confirm(roots: readonly CidText[]): Promise<Receipt> {
    this.#stop()
    if (this.isPartial) this.destinations.dropAll(new Error('the fallback has not been completed'))
    const { all, chosen } = this.destinations
    await Promise.all(all.map((destination) => destination.end(chosen.includes(destination.peer) ? roots : [])))
    this.#assertMembers()
    const { receipt } = this.destinations
    this.#endEarlierAttempts(roots, receipt.receivers)
    return receipt
  }

  /**
   * Aborts all calls, and ends the leases, unless another attempt at an incremental upload can use them. If the commit of
   * `roots` may succeed after all, the leases last until those pins take over, or run out.
   */
  abandon(why: unknown, roots: readonly CidText[] = []): void {
    if (this.#hasEnded) return
    this.#stop()
    this.destinations.dropAll(why)
    const mayBeCommitted = this.#signal.aborted || isClusterError(why, 'UNKNOWN_OUTCOME')
    if (this.#terms.incremental === undefined || isOneOf(why, ['QUOTA_EXCEEDED', 'PEER_FULL']))
      for (const destination of this.destinations.all) void destination.end(mayBeCommitted ? roots : [])
  }

  #heard(): void {
    if (this.#heardAt !== undefined) this.#heardAt = this.#deps.clock.monotonic()
  }

  /** Has the blocks so far stored, and keeps none for a replacement. */
  async #freeMemory(): Promise<void> {
    const cutting = this.#cut()
    const sentBytes = this.#sentBytes
    await Promise.all([cutting, this.#step((destination) => destination.drain())])
    this.#endReplay(sentBytes)
  }

  /** Call this once the destinations have stored the first `storedBytes`. */
  #endReplay(storedBytes = this.#sentBytes): void {
    this.#steps = undefined
    void this.#step()
    this.#freedBytes = Math.max(this.#freedBytes, storedBytes)
    this.#count()
  }

  #count(): void {
    const bytes = this.#sentBytes + this.#batchBytes - this.#freedBytes
    this.#memory.set(this.#hasEnded ? 0 : Math.min(bytes, HELD_BYTES_MAX))
  }

  #stop(): void {
    this.#hasEnded = true
    this.#timer.cancel()
    this.#steps = undefined
    void this.#step(undefined, this.#takeBatch().loans)
    this.#count()
    this.#signal.removeEventListener('abort', this.#onAbort)
  }

  /** An earlier attempt may have had other destinations than the `receivers`, which have ended their leases of it. */
  #endEarlierAttempts(roots: readonly CidText[], receivers: readonly PeerId[]): void {
    const deps = this.#deps
    const key = this.#terms.incremental?.key
    if (key === undefined) return
    const ageMs = Math.round(deps.clock.monotonic() - this.#begunAt)
    const request = { upload: randomUUID(), roots: roots.slice(0, 1), key, ageMs }
    // A lease that is not ended expires.
    for (const peer of trustedPeers(deps).filter((other) => !receivers.includes(other)))
      within(deps.clock, PEER_TIMEOUT_MS, {}, (to) => storeOn(deps, peer).endUpload(request, to)).catch(() => false)
  }

  #takeBatch(): { readonly blocks: readonly Block[]; readonly loans: Disposable } {
    const taken = { blocks: this.#batch, loans: this.#batchLoans.move() }
    this.#sentBytes += this.#batchBytes
    this.#batch = []
    this.#batchBytes = 0
    this.#cutAt = this.#deps.clock.monotonic()
    return taken
  }

  #cut({ isLast = false } = {}): Promise<unknown> {
    const { blocks, loans } = this.#takeBatch()
    const isCopy = this.#lacking !== undefined
    const areMissing = this.#terms.incremental !== undefined && !isCopy
    const restBytes = Math.floor(Math.min(this.#terms.distinctSize || 0, Number.MAX_SAFE_INTEGER)) - this.#sentBytes
    const batch = { blocks, areMissing, restBytes: isLast || isCopy ? 0 : Math.max(restBytes, 0) }
    if (!this.#terms.sparesFallback || isCopy) return this.#step((destination) => destination.send(batch), loans)
    // Every destination waits for the answer, which would change once the batch is stored.
    const asking = this.#changesAmong(blocks)
    return this.#step(async (destination) => {
      const changes = await asking
      return destination.send(
        this.destinations.chosen.includes(destination.peer) ? batch : { ...batch, blocks: changes },
      )
    }, loans)
  }

  /** Returns the blocks that are new to a peer which the fallback would replace. Never rejects. */
  async #changesAmong(blocks: readonly Block[]): Promise<readonly Block[]> {
    const holder = this.destinations.alive().find(({ peer }) => !this.#terms.fallback?.includes(peer))
    if (holder === undefined || blocks.length === 0) return blocks
    const ask = (options: AbortOptions) => holder.missingOf(blocks, options)
    const changes = await within(this.#deps.clock, PEER_TIMEOUT_MS, { signal: this.#signal }, ask).catch(() => blocks)
    this.#isFallbackPartial ||= changes.length < blocks.length
    return changes
  }

  /**
   * Runs a step on all destinations at once, and then all steps so far on the replacements of any that have failed. It
   * ends the `loans` of its blocks when it cannot be repeated any more. Never rejects.
   */
  #step(step?: Step, loans?: Disposable): Promise<unknown> {
    this.#turn = this.#turn.then(async () => {
      if (loans !== undefined) this.#stepLoans.push(loans)
      const steps = this.#steps
      if (step !== undefined) {
        steps?.push(step)
        await this.#runOn(this.#lacking ?? this.destinations.all, [step])
      }
      while (steps !== undefined && this.destinations.hasNewFailure)
        await this.#runOn(await this.destinations.replace(), steps)
      if (this.#sentBytes > REPLAY_BYTES) this.#steps = undefined
      if (this.#steps === undefined) for (const ended of this.#stepLoans.splice(0)) ended[Symbol.dispose]()
    })
    return this.#turn
  }

  #runOn(destinations: readonly Destination[], steps: readonly Step[]): Promise<unknown> {
    this.destinations.dropRemoved()
    const run = async (destination: Destination) => {
      this.#awaited.set(destination, this.#deps.clock.monotonic())
      for (const step of steps) if (isAlive(destination)) await step(destination)
      this.#awaited.delete(destination)
    }
    return Promise.all(destinations.filter(isAlive).map(run))
  }

  #tick(): void {
    const { clock } = this.#deps
    const now = clock.monotonic()
    this.#timer = clock.schedule(TICK_MS, () => this.#tick())
    const hasLingered = this.#cutAt === undefined || (this.#batch.length > 0 && now - this.#cutAt >= LINGER_MS)
    // An idle client must not keep the memory that others need.
    if (this.#awaited.size === 0 && this.#memory.isExcessive) void this.#freeMemory()
    else if (this.#awaited.size === 0 && hasLingered) void this.#cut()
    const alive = this.destinations.all.filter(isAlive)
    if (this.#awaited.size > 0) this.#heard()
    if (now - (this.#heardAt ?? now) < SILENCE_MAX_MS) for (const destination of alive) destination.renewIfDue()
    // If all destinations are stalled, for example by garbage collection, none is dropped.
    if (this.#awaited.size >= alive.length) return
    for (const [destination, since] of this.#awaited)
      if (now - Math.max(since, destination.movedAt) >= STALL_TIMEOUT_MS)
        destination.fail(new Error(`the peer accepted no block for ${STALL_TIMEOUT_MS / 1000} s`))
  }

  #assertMembers(): void {
    this.destinations.dropFormerMembers()
    this.#assertAlive()
  }

  #assertAlive(): void {
    this.#signal.throwIfAborted()
    this.destinations.assertAlive()
  }
}

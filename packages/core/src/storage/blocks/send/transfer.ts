import { randomUUID } from 'node:crypto'
import {
  type AbortOptions,
  type Block,
  type CidText,
  ClusterError,
  errorText,
  isClusterError,
  isOneOf,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import { PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { BATCH_BLOCKS, BATCH_BYTES, SMALL_BYTES } from '../../../common/rpc/uploads.ts'
import { type SendDeps, storeOn, trustedPeers } from './deps.ts'
import { Destination } from './destination.ts'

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

export interface TransferTerms {
  /** Set if the client sends only blocks that no peer has. All attempts at one such upload have the same `key`. */
  readonly incremental?: { readonly key: string } | undefined
  /** Makes the destinations read all their copies of the blocks. */
  readonly verifies?: boolean | undefined
  /** The most that the DAGs may contain. */
  readonly bytesMax: number
  /** A lower bound on the bytes of the distinct blocks, including those that are left out. */
  readonly distinctSize?: number | undefined
  /** Peers that take the place of the destinations if more of them last. Until that is known, both get the blocks. */
  readonly fallback?: readonly PeerId[] | undefined
  /** Set if the fallback only needs the blocks that a destination lacks, since `complete` can bring it the others. */
  readonly sparesFallback?: boolean
  /** Added to the error if the upload does not fit. */
  readonly fullNote?: string
}

/**
 * The blocks of one upload on their way to its destinations (docs/internals/content.md#how-an-upload-travels). A
 * destination that fails or delays the others is dropped, and fetches the content when it pins it.
 *
 * Invariant: `confirm` resolves only if a member has stored every block, and its lease has lasted from its first block
 * until the commit. Anything else drops a destination, and `#assertAlive` fails the upload when none is left. A peer
 * that takes a stream has no lease to confirm: see `awaitProtected`.
 */
export class Transfer {
  readonly #deps: SendDeps
  readonly #terms: TransferTerms
  readonly #signal: AbortSignal
  readonly #upload = randomUUID()
  readonly #begunAt: number
  readonly #destinations: Destination[] = []
  #peers: readonly PeerId[]
  /** Set while only these destinations get blocks: those that could not fetch what the upload has left out. */
  #lacking: readonly Destination[] | undefined
  /** The destinations that the upload is waiting for, and since when. */
  readonly #awaited = new Map<Destination, number>()
  readonly #recent: CidText[] = []
  #batch: Block[] = []
  #batchBytes = 0
  #sentBytes = 0
  /** When the last batch was cut. */
  #cutAt: number | undefined
  /** The latest step. Steps take turns, since the timer cuts batches too. */
  #turn: Promise<unknown> = Promise.resolve()
  #timer: Timer
  /** When the upload last moved on, or undefined once it no longer waits for its client. */
  #heardAt: number | undefined
  #hasEnded = false
  #isFallbackPartial = false
  readonly #onAbort = () => this.#dropAll(this.#signal.reason)

  constructor(deps: SendDeps, peers: readonly PeerId[], terms: TransferTerms, signal: AbortSignal) {
    this.#deps = deps
    this.#terms = terms
    this.#signal = signal
    this.#begunAt = deps.clock.monotonic()
    this.#heardAt = this.#begunAt
    const lease = {
      upload: this.#upload,
      key: terms.incremental?.key ?? '',
      bytesMax: terms.bytesMax,
      verifies: terms.verifies,
    }
    this.#peers = peers
    // The first destination is the source of the others. This peer makes the best one, since it needs no network.
    const own = peers.filter((peer) => peer === deps.self)
    for (const peer of new Set([...own, ...peers, ...(terms.fallback ?? [])]))
      this.#destinations.push(new Destination(deps, peer, lease, this.#destinations[0]))
    this.#timer = deps.clock.schedule(FIRST_LINGER_MS, () => this.#tick())
    signal.addEventListener('abort', this.#onAbort)
  }

  /** Final once the content is whole. */
  get hasFallenBack(): boolean {
    return this.#peers === this.#terms.fallback
  }

  /** Whether `complete` has to follow a flush of the whole content, since a spared fallback has taken over. */
  get isPartial(): boolean {
    return this.#isFallbackPartial && this.hasFallenBack
  }

  drop(peer: PeerId, why: unknown): void {
    for (const destination of this.#alive([peer])) destination.drop(why)
  }

  /** The block must match its CID, and must not be modified afterwards. */
  async put(block: Block): Promise<void> {
    this.#assertAlive()
    if (this.#recent.includes(block.cid)) return this.#heard()
    if (this.#recent.push(block.cid) > DEDUP_WINDOW) this.#recent.shift()
    this.#heard()
    this.#batch.push(block)
    this.#batchBytes += block.data.length
    if (this.#batchBytes >= BATCH_BYTES || this.#batch.length >= BATCH_BLOCKS) await this.#cut()
  }

  /** Call this when the upload moves on without a block to send, also if it waits for its client again after `flush`. */
  skip(): void {
    this.#heardAt = this.#deps.clock.monotonic()
  }

  /** Resolves when the destinations have stored all blocks so far. `isWhole` says that the caller has left out none. */
  async flush({ isWhole = false } = {}): Promise<void> {
    this.#assertAlive()
    this.#heardAt = undefined
    if (isWhole && this.#cutAt === undefined && this.#batchBytes <= SMALL_BYTES) {
      const blocks = this.#takeBatch()
      await this.#step((destination) => destination.sendAll(blocks).then(() => destination.drain()))
    } else {
      await this.#cut({ isLast: true })
      await this.#step((destination) => destination.drain())
    }
    if (isWhole) this.#choose()
    this.#assertMembers()
  }

  /**
   * Call this after `flush`, if blocks of the DAGs were left out. Each destination fetches them with IPFS. Only if one
   * cannot, `blocks` is read, which has all blocks of the DAGs.
   */
  async complete(roots: readonly CidText[], blocks: () => AsyncIterable<Block>): Promise<void> {
    const asked = new Set<Destination>()
    const unasked = () => this.#alive(this.#best()).filter((destination) => !asked.has(destination))
    // The fallback would have to fetch everything, so it waits until it is needed.
    for (let next = unasked(); next.length > 0; next = unasked()) {
      for (const destination of next) asked.add(destination)
      await this.#completeOn(next, roots, blocks())
    }
    this.#choose()
    this.#isFallbackPartial = false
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
      if (!areComplete.includes(true) || isClusterError(err, 'QUOTA_EXCEEDED')) throw err
      for (const destination of lacking) destination.drop(err)
    }
  }

  #alive(peers: readonly PeerId[]): readonly Destination[] {
    return this.#destinations.filter((destination) => isAlive(destination) && peers.includes(destination.peer))
  }

  #best(): readonly PeerId[] {
    const { fallback } = this.#terms
    if (fallback === undefined) return this.#peers
    const gain = this.#alive(fallback).length - this.#alive(this.#peers).length
    // With as many left, the shorter list has fewer peers that have failed.
    return gain > 0 || (gain === 0 && fallback.length < this.#peers.length) ? fallback : this.#peers
  }

  /** Drops the peers that will not get the pin. They may lack what was left out, so `confirm` must not count them. */
  #choose(): void {
    this.#peers = this.#best()
    for (const destination of this.#destinations)
      if (!this.#peers.includes(destination.peer)) destination.drop(new Error(`${destination.peer} only stood by`))
  }

  /**
   * Call this after the roots are committed, since a peer can be removed or lose its lease until then. Returns the
   * peers that have all blocks.
   */
  async confirm(roots: readonly CidText[]): Promise<readonly PeerId[]> {
    this.#stop()
    if (this.isPartial) this.#dropAll(new Error('the fallback has not been completed'))
    await Promise.all(
      this.#destinations.map((destination) => destination.end(this.#peers.includes(destination.peer) ? roots : [])),
    )
    this.#assertMembers()
    const receivers = this.#destinations.filter(isAlive).map(({ peer }) => peer)
    this.#endEarlierAttempts(roots, receivers)
    return receivers
  }

  /** Aborts all calls, and ends the leases, unless another attempt at an incremental upload can use them. */
  abandon(why: unknown): void {
    if (this.#hasEnded) return
    this.#stop()
    this.#dropAll(why)
    if (this.#terms.incremental === undefined || isOneOf(why, ['QUOTA_EXCEEDED', 'PEER_FULL']))
      for (const destination of this.#destinations) void destination.end([])
  }

  #heard(): void {
    if (this.#heardAt !== undefined) this.#heardAt = this.#deps.clock.monotonic()
  }

  #stop(): void {
    this.#hasEnded = true
    this.#timer.cancel()
    this.#signal.removeEventListener('abort', this.#onAbort)
  }

  #dropAll(why: unknown): void {
    for (const destination of this.#destinations) destination.drop(why)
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

  #takeBatch(): readonly Block[] {
    const blocks = this.#batch
    this.#sentBytes += this.#batchBytes
    this.#batch = []
    this.#batchBytes = 0
    this.#cutAt = this.#deps.clock.monotonic()
    return blocks
  }

  #cut({ isLast = false } = {}): Promise<unknown> {
    const blocks = this.#takeBatch()
    const isCopy = this.#lacking !== undefined
    const areMissing = this.#terms.incremental !== undefined && !isCopy
    const restBytes = Math.floor(Math.min(this.#terms.distinctSize || 0, Number.MAX_SAFE_INTEGER)) - this.#sentBytes
    const batch = { blocks, areMissing, restBytes: isLast || isCopy ? 0 : Math.max(restBytes, 0) }
    if (!this.#terms.sparesFallback || isCopy) return this.#step((destination) => destination.send(batch))
    // Every destination waits for the answer, which would change once the batch is stored.
    const asking = this.#changesAmong(blocks)
    return this.#step(async (destination) => {
      const changes = await asking
      return destination.send(this.#peers.includes(destination.peer) ? batch : { ...batch, blocks: changes })
    })
  }

  /** Returns the blocks that are new to a peer which the fallback would replace. Never rejects. */
  async #changesAmong(blocks: readonly Block[]): Promise<readonly Block[]> {
    const holder = this.#alive(this.#peers).find(({ peer }) => !this.#terms.fallback?.includes(peer))
    if (holder === undefined || blocks.length === 0) return blocks
    const ask = (options: AbortOptions) => holder.missingOf(blocks, options)
    const changes = await within(this.#deps.clock, PEER_TIMEOUT_MS, { signal: this.#signal }, ask).catch(() => blocks)
    this.#isFallbackPartial ||= changes.length < blocks.length
    return changes
  }

  /** Runs a step on all destinations at once. Never rejects. */
  #step(step: (destination: Destination) => Promise<void>): Promise<unknown> {
    const run = async (destination: Destination) => {
      this.#awaited.set(destination, this.#deps.clock.monotonic())
      await step(destination)
      this.#awaited.delete(destination)
    }
    this.#turn = this.#turn.then(() => Promise.all((this.#lacking ?? this.#destinations).filter(isAlive).map(run)))
    return this.#turn
  }

  #tick(): void {
    const { clock } = this.#deps
    const now = clock.monotonic()
    this.#timer = clock.schedule(TICK_MS, () => this.#tick())
    const hasLingered = this.#cutAt === undefined || (this.#batch.length > 0 && now - this.#cutAt >= LINGER_MS)
    if (hasLingered && this.#awaited.size === 0) void this.#cut()
    const alive = this.#destinations.filter(isAlive)
    if (this.#awaited.size > 0) this.#heard()
    if (now - (this.#heardAt ?? now) < SILENCE_MAX_MS) for (const destination of alive) destination.renewIfDue()
    // If all destinations are stalled, for example by garbage collection, none is dropped.
    if (this.#awaited.size >= alive.length) return
    for (const [destination, since] of this.#awaited)
      if (now - Math.max(since, destination.movedAt) >= STALL_TIMEOUT_MS)
        destination.fail(new Error(`the peer accepted no block for ${STALL_TIMEOUT_MS / 1000} s`))
  }

  #assertMembers(): void {
    const members = this.#deps.peerSet.storagePeers()
    for (const destination of this.#destinations)
      if (!members.includes(destination.peer)) destination.drop(new Error(`${destination.peer} has left the cluster`))
    this.#assertAlive()
  }

  #assertAlive(): void {
    this.#signal.throwIfAborted()
    if (this.#destinations.some(isAlive)) return
    const failures = this.#destinations.map(({ failure }) => failure)
    const reasons = new Set(failures.map((failure) => errorText(failure)))
    const isFull = failures.some((failure) => isClusterError(failure, 'PEER_FULL'))
    const note = isFull ? (this.#terms.fullNote ?? '') : ''
    throw new ClusterError(
      isFull ? 'PEER_FULL' : 'IPFS_FAILED',
      { why: `failed to put block on all destinations: ${[...reasons].join('; ')}${note}` },
      { cause: new AggregateError(failures) },
    )
  }
}

const isAlive = ({ failure }: Destination): boolean => failure === undefined

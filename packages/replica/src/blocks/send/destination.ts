import { type AbortOptions, type Block, type CidText, isClusterError, type PeerId } from '@cluster/interface'
import {
  BATCH_BLOCKS,
  type BatchMessage,
  type BeginUpload,
  BLOCK_STATE,
  callWhileResponsive,
  SHARED_BYTES,
} from '@cluster/peer-kit/rpc'
import { Channel, PEER_TIMEOUT_MS, unlessAborted, within } from '@cluster/runtime'
import { borrowBuffers } from '@cluster/runtime/buffers'
import type { WriteOptions } from '../store/store.ts'
import { refsOf } from '../store/stored-copies.ts'
import { type SendDeps, type Store, storeOn } from './deps.ts'

/** Batches in flight that are in memory. They stay there, so that no destination depends on another. */
const WINDOW = 3
/** This peer's IPFS may have taken as many more, which only wait for the disk. A flush would otherwise stall the upload. */
const CALLS_MAX = 2 * WINDOW
/** A lease is renewed after this long without a call, since a peer takes a silent upload for interrupted after a minute. */
const RENEWAL_MS = 20_000
/** A lease lasts at least a minute after its last call, also across a restart, so for this long it needs no confirmation. */
const CERTAIN_MS = 30_000
const TAKE_BLOCKS = 'take the blocks of adds'

export interface Batch {
  readonly blocks: readonly Block[]
  /** How much is expected after this batch, or 0 if that is unknown. */
  readonly restBytes: number
  /** Set if no peer has the blocks, which saves asking. */
  readonly areMissing: boolean
}

type Borrowed = { readonly blocks: readonly Block[]; readonly loan: Disposable }

/**
 * One peer's part in an upload. Only `missingOf` rejects: the first error drops the destination, and is its `failure`.
 * Blocks may be released once the method that got them has resolved: each call borrows them, also beyond a drop.
 */
export class Destination {
  readonly peer: PeerId
  failure: unknown
  /** When the peer last took a block or answered a call, in monotonic milliseconds. */
  movedAt: number
  readonly #deps: SendDeps
  readonly #store: Store
  readonly #terms: BeginUpload
  readonly #dropped = new AbortController()
  readonly #call = { signal: this.#dropped.signal }
  readonly #running = new Set<Promise<unknown>>()
  /** Each resolves when a batch has left memory. */
  readonly #window = new Set<Promise<void>>()
  /** Undefined until the first call. A peer without batches, such as a Go peer, takes a stream and has no lease. */
  #route: 'lease' | 'stream' | undefined
  #stream: Channel<Borrowed> | undefined
  #certainUntil = Number.NEGATIVE_INFINITY
  #renewedAt = Number.NEGATIVE_INFINITY
  /** Set by `complete`, for which the peer may use an earlier pin instead of the lease. */
  #mayRelyOnPin = false

  constructor(deps: SendDeps, peer: PeerId, terms: BeginUpload) {
    this.#deps = deps
    this.peer = peer
    this.#store = storeOn(deps, peer)
    this.#terms = terms
    this.movedAt = deps.clock.monotonic()
  }

  /** Stores a whole small upload in one round trip. */
  async sendAll(blocks: readonly Block[]): Promise<void> {
    const { self, remote, groups, clock } = this.#deps
    if (this.peer !== self && remote.isGo(this.peer)) this.#route = 'stream'
    this.#certainUntil = clock.monotonic() + CERTAIN_MS
    const store = async () => {
      using _ = borrowBlocks(blocks)
      return await this.#store.storeAll(
        { upload: this.#terms.upload, blocks },
        { ...this.#call, isHashed: this.peer === self },
      )
    }
    const inGroup = () => groups.call({ peer: this.peer, send: store }, this.#call)
    await this.#open(bytesOf(blocks) > SHARED_BYTES ? store : inGroup)
    if (this.#route === 'stream') await this.#sendToStream(blocks)
  }

  /** Resolves when there is room for the next batch. An empty one only begins the lease. */
  async send(batch: Batch): Promise<void> {
    await this.#open(() => this.#store.beginUpload(this.#terms, this.#call))
    if (batch.blocks.length === 0) return
    if (this.#route === 'stream') return this.#sendToStream(batch.blocks)
    const { promise: left, resolve } = Promise.withResolvers<void>()
    const onLeft = () => {
      this.#window.delete(left)
      resolve()
    }
    this.#window.add(left)
    void this.#run(() => this.#deliver(batch, onLeft)).then(onLeft)
    while (this.#window.size >= WINDOW) await Promise.race(this.#window)
    while (this.#running.size >= CALLS_MAX) await Promise.race(this.#running)
  }

  /** Returns the blocks of which the peer has no intact copy. */
  async missingOf(blocks: readonly Block[], options: AbortOptions): Promise<readonly Block[]> {
    const states = await this.#store.missingBlocks(refsOf(blocks), options)
    return blocks.filter((_, i) => states[i] !== BLOCK_STATE.present)
  }

  /** Resolves when the peer has stored all that it was sent. */
  async drain(): Promise<void> {
    this.#stream?.close()
    this.#stream = undefined
    await Promise.all(this.#running)
    if (this.failure === undefined) this.#deps.failureLog.recovered(this.peer, TAKE_BLOCKS)
  }

  /** Makes the peer fetch what it lacks of the DAGs. Returns false if it needs to be sent their blocks. */
  async complete(roots: readonly CidText[]): Promise<boolean> {
    if (this.#route !== 'lease') return false
    this.#mayRelyOnPin = true
    const { upload, bytesMax } = this.#terms
    const complete = async (options: AbortOptions) => {
      for (let at = 0; at < roots.length; at += BATCH_BLOCKS)
        if (!(await this.#store.completeDags({ upload, roots: roots.slice(at, at + BATCH_BLOCKS), bytesMax }, options)))
          return false
      return true
    }
    const isComplete = await this.#run(() =>
      this.peer === this.#deps.self
        ? complete(this.#call)
        : callWhileResponsive(this.#deps, this.peer, this.#call, complete),
    )
    return isComplete === true
  }

  /** Keeps the lease in use while the upload waits for its client, for another destination or for its commit. */
  renewIfDue(): void {
    const { clock } = this.#deps
    const isDue = clock.monotonic() - Math.max(this.movedAt, this.#renewedAt) >= RENEWAL_MS
    if (this.#route !== 'lease' || this.#running.size > 0 || !isDue) return
    this.#renewedAt = clock.monotonic()
    const renew = (options: AbortOptions) => this.#storeBatch({ blocks: [], restBytes: 0 }, [], options)
    // If the lease is lost, the next batch or `end` says so.
    within(clock, PEER_TIMEOUT_MS, this.#call, renew).catch(() => undefined)
  }

  /** Ends the lease once the peer has pinned `roots`. Drops the peer unless the lease has lasted until now. */
  async end(roots: readonly CidText[]): Promise<void> {
    if (this.#route !== 'lease') return
    const { clock } = this.#deps
    const isCertain = !this.#mayRelyOnPin && clock.monotonic() < this.movedAt + CERTAIN_MS
    // A peer may stop while the pin is committed. A lease that is not ended expires.
    const hasLasted = within(clock, PEER_TIMEOUT_MS, {}, (options) =>
      this.#store.endUpload({ upload: this.#terms.upload, roots }, options),
    ).catch(() => isCertain)
    if (this.failure !== undefined || clock.monotonic() < this.#certainUntil || (await hasLasted)) return
    this.drop(new Error(`${this.peer} has not confirmed that it has kept the blocks. Run the command again`))
  }

  /** Aborts all calls to the peer. */
  drop(why: unknown): void {
    this.failure ??= why ?? new Error('failed')
    this.#stream?.close(this.failure)
    this.#dropped.abort(this.failure)
  }

  /** Drops a peer that is at fault, and logs that. */
  fail(why: unknown): void {
    if (this.failure === undefined) this.#deps.failureLog.failed(this.peer, TAKE_BLOCKS, why)
    this.drop(why)
  }

  /** Makes the call that begins the lease, at most once: a second one could hide that the lease was lost. */
  async #open(begin: () => Promise<unknown>): Promise<void> {
    if (this.#route !== undefined) return
    this.#route = 'lease'
    await this.#run(async () => {
      if ((await begin()) === 'stream') this.#route = 'stream'
    })
  }

  async #run<T>(call: () => Promise<T>): Promise<T | undefined> {
    if (this.failure !== undefined) return undefined
    const running = unlessAborted(call(), this.#call.signal)
      .catch((err: unknown) => void this.fail(err))
      .finally(() => {
        this.#running.delete(running)
        this.#moved()
      })
    this.#running.add(running)
    return running
  }

  #moved(): void {
    this.movedAt = this.#deps.clock.monotonic()
  }

  /** Sends the blocks that the peer lacks. Calls `onLeft` if they leave memory before they are stored. */
  async #deliver(batch: Batch, onLeft: () => void): Promise<void> {
    const { blocks, areMissing } = batch
    using loan = borrowBlocks(blocks)
    const missing = areMissing ? blocks : await this.missingOf(blocks, this.#call)
    // A collection may have deleted a block since the query.
    if (missing.length < blocks.length && (await isFound(this.#storeBatch(batch, missing, this.#call)))) return
    const onTaken = () => {
      loan[Symbol.dispose]()
      onLeft()
    }
    await this.#storeBatch(batch, blocks, { ...this.#call, onTaken })
  }

  #storeBatch(batch: Omit<Batch, 'areMissing'>, sent: readonly Block[], options: WriteOptions): Promise<void> {
    const { blocks, restBytes } = batch
    const header = { upload: this.#terms.upload, blocks: refsOf(blocks), restBytes }
    return this.#store.storeBatch(this.#messages(header, sent), { ...options, isHashed: this.peer === this.#deps.self })
  }

  async *#messages(header: BatchMessage['header'], blocks: readonly Block[]): AsyncGenerator<BatchMessage> {
    yield { header, block: undefined }
    for (const block of blocks) {
      yield { header: undefined, block }
      this.#moved()
    }
  }

  async #sendToStream(blocks: readonly Block[]): Promise<void> {
    if (this.failure !== undefined) return
    if (this.#stream === undefined) {
      const stream = new Channel<Borrowed>(WINDOW - 1)
      this.#stream = stream
      void this.#run(() => this.#deps.remote.blockStream(this.peer, this.#blocksOf(stream), this.#call)).then(() =>
        stream.close(),
      )
    }
    await this.#stream.push({ blocks, loan: borrowBlocks(blocks) })
  }

  async *#blocksOf(batches: AsyncIterable<Borrowed>): AsyncGenerator<Block> {
    for await (const { blocks, loan } of batches) {
      using _ = loan
      for (const block of blocks) {
        yield block
        this.#moved()
      }
    }
  }
}

/** Resolves to false if a peer has not found the blocks that were left out of a batch. */
const isFound = (storing: Promise<void>): Promise<boolean> =>
  storing.then(
    () => true,
    (err: unknown) => (isClusterError(err, 'CONTENT_NOT_HERE') ? false : Promise.reject(err)),
  )

const borrowBlocks = (blocks: readonly Block[]): Disposable => borrowBuffers(blocks.map(({ data }) => data))

const bytesOf = (blocks: readonly Block[]): number => blocks.reduce((sum, { data }) => sum + data.length, 0)

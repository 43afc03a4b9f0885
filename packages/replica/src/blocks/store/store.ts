import { randomUUID } from 'node:crypto'
import {
  type AbortOptions,
  type Block,
  type BlockRef,
  type CidText,
  ClusterError,
  type HoldNode,
  IpfsPinStatus,
  isClusterError,
  type ReadAhead,
  type StateChange,
} from '@cluster/interface'
import {
  BATCH_BLOCKS,
  BATCH_BYTES,
  type BatchHeader,
  type BatchMessage,
  type BeginUpload,
  type CompleteDags,
  type EndUpload,
  SHARED_BYTES,
  type SmallUpload,
} from '@cluster/peer-kit/rpc'
import { Batches, type Loop, pause, unlessAborted, untilAborted, type Workers, within } from '@cluster/runtime'
import { borrowBuffers, Loans } from '@cluster/runtime/buffers'
import { parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { sizeOf, type UploadRoom } from '../../capacity/upload-room.ts'
import type { Holds } from '../../holds.ts'
import { confirms, hadReplica, type Ledger } from '../../tracker/ledger.ts'
import type { Throttle } from '../../tracker/throttle.ts'
import type { BlockReader } from '../read/reader.ts'
import type { VerifiedBlocks } from '../verified.ts'
import { Arrivals } from './arrivals.ts'
import { WriteGate } from './gate.ts'
import { LeaseNodes, type LeaseNodesDeps } from './lease-nodes.ts'
import { type Lease, Leases, type LeasesDeps, plainTerms } from './leases.ts'
import { refsOf, StoredCopies } from './stored-copies.ts'
import { type Batch, fetchDags, type WholeBatch, type WriterDeps, writeBatches, writeGroup } from './writer.ts'

/** An upload of more blocks shares its write with no other. */
const SHARED_BLOCKS = 64
/** Maximum number of uploads in one write. */
const SHARED_UPLOADS = 64
/** The longest that a write of small uploads delays the next. */
const GROUP_WAIT_MS = 1_000
const SWEEP_INTERVAL_MS = 5_000
/** The uploads that finish within this time share one request to the leader. */
const CATCH_UP_PAUSE_MS = 250
/** A collection goes on after this long, since IPFS may need the space that it frees in order to unpin. */
const UNPIN_WAIT_MS = 10_000
const RECURSIVE = { maxDepth: -1 }

export interface BlockStoreDeps extends LeasesDeps, WriterDeps {
  readonly ipfs: WriterDeps['ipfs'] & LeaseNodesDeps['ipfs'] & LeasesDeps['ipfs']
  readonly holds: Holds
  readonly ledger: Ledger
  readonly throttle: Pick<Throttle, 'admit'>
  readonly workers: Workers
  readonly verified: VerifiedBlocks
  readonly reader: Pick<BlockReader, 'forPinning'>
  readonly policy: { catchUp(options: AbortOptions): Promise<void> }
  readonly capacity: WriterDeps['capacity'] & {
    readonly uploads: Pick<UploadRoom, 'admit' | 'recovered' | 'end'>
    readonly sizes: { stored(root: Block): void }
  }
  /** Whether this peer is leaving the cluster or has left. It then begins no upload, whose only copy it could end up with. */
  readonly isLeaving: () => boolean
}

export type WriteOptions = Pick<Batch, 'isHashed' | 'onTaken'> & AbortOptions

/** The store's part in a garbage collection. Disposing of it lets writes in again. */
export interface Collection extends Disposable {
  /** Call this once the pinset has caught up. `endsInterrupted` also gives up the uploads that could be resumed. */
  endDueLeases(options: { readonly endsInterrupted: boolean } & AbortOptions): Promise<void>
  /** Call this before the leases are listed for a node that cannot collect concurrently. Throws GC_MUST_WAIT. */
  holdWrites(options: AbortOptions): Promise<void>
}

/** Stores the blocks of uploads, each batch under a lease (docs/internals/content.md#how-an-upload-travels). */
export class BlockStore {
  readonly #deps: BlockStoreDeps & { readonly gate: WriteGate; readonly leases: Leases; readonly copies: StoredCopies }
  readonly #nodes: LeaseNodes
  /** The small uploads that arrive during a write share the next, and its lease node, which costs Kubo more than an upload. */
  readonly #groups: Batches<WholeBatch, void>
  readonly #catchUps: Loop
  #recovery: Promise<void> | undefined

  constructor(deps: BlockStoreDeps) {
    const { clock, workers } = deps
    this.#nodes = new LeaseNodes(deps)
    const gate = new WriteGate(clock)
    const leases = new Leases(deps, this.#nodes)
    deps.holds.register(leases)
    this.#deps = { ...deps, gate, leases, copies: new StoredCopies({ ...deps, gate }) }
    this.#groups = new Batches(SHARED_UPLOADS, (calls, options) => writeGroup(this.#deps, calls, options), {
      clock,
      waitMs: GROUP_WAIT_MS,
    })
    const run = async () => {
      leases.releaseExpired()
      // The leases from before this start are recovered in the background, since that reads the whole ledger.
      await this.#recover()
    }
    workers.add({ name: 'ending the leases of uploads', logger: deps.logger, intervalMs: SWEEP_INTERVAL_MS, run })
    this.#catchUps = workers.add({
      name: 'looking up the pins of uploads',
      logger: deps.logger,
      intervalMs: SWEEP_INTERVAL_MS,
      run: (signal) => this.#catchUp(signal),
    })
  }

  stop(): Promise<void> {
    return this.#nodes.stop()
  }

  /** Call this with each change of the pinset, after the tracker. */
  apply(changes: readonly StateChange[]): void {
    this.#deps.leases.apply(changes)
  }

  /** Returns a `BLOCK_STATE` for each block. */
  missingBlocks(blocks: readonly BlockRef[], options: AbortOptions = {}): Promise<Uint8Array> {
    return this.#deps.copies.states(blocks, options)
  }

  async beginUpload(terms: BeginUpload, options: AbortOptions = {}): Promise<'push'> {
    await this.#deps.throttle.admit(1, options)
    this.#begin(terms, { isShort: false })
    return 'push'
  }

  /**
   * Resolves once all blocks of a batch are on disk and leased. A batch without blocks only renews the lease. Throws
   * CONTENT_NOT_HERE if some are neither sent nor found.
   */
  async storeBatch(messages: AsyncIterable<BatchMessage>, options: WriteOptions = {}): Promise<void> {
    const { leases, capacity, clock } = this.#deps
    const iterator = messages[Symbol.asyncIterator]()
    const header: BatchMessage['header'] = (await iterator.next()).value?.header
    if (header === undefined) return refuse('the batch has no header')
    const lease = leases.running(header.upload)
    using _ = leases.use(lease)
    using blocks = new Arrivals(header.blocks, { [Symbol.asyncIterator]: () => iterator }, clock)
    const batch = {
      ...header,
      lease,
      refs: header.blocks,
      blocks,
      isHashed: options.isHashed,
      onTaken: options.onTaken,
    }
    await blocks.begun
    const late = await this.#store(batch, options)
    // A slow sender's other blocks wait in memory, so that a batch takes two nodes at most.
    await blocks.ended
    if (late.length > 0) await this.#store({ ...batch, refs: late }, options)
    if (blocks.last !== undefined) capacity.sizes.stored(blocks.last)
  }

  /** Begins a small upload, and stores all its blocks. Its lease lasts a minute, unless it is renewed. */
  async storeAll({ upload, blocks }: SmallUpload, options: WriteOptions = {}): Promise<void> {
    using _ = borrowBuffers(blocks.map(({ data }) => data))
    await this.#deps.throttle.admit(1, options)
    const lease = this.#begin(plainTerms(upload), { isShort: true })
    await this.#releasingOnError(lease, () => this.#storeWhole(lease, blocks, options))
  }

  /**
   * Stores the block stream of a Go peer. A stream names no lease, so it gets an anonymous one, and its last block is
   * taken for its root.
   */
  async storeStream(stream: AsyncIterable<Block>, { signal }: AbortOptions = {}): Promise<void> {
    await this.#deps.throttle.admit(1, signal ? { signal } : {})
    const lease = this.#begin(plainTerms(randomUUID()), { isShort: true })
    const failed = new AbortController()
    const options = { signal: signal === undefined ? failed.signal : AbortSignal.any([signal, failed.signal]) }
    await this.#releasingOnError(lease, async () => {
      let writing = Promise.resolve()
      // The next batch arrives while this one is written.
      for await (const blocks of batchesOf(untilAborted(stream, options.signal))) {
        await writing
        writing = this.#storeWhole(lease, blocks, options)
        writing.catch((err: unknown) => failed.abort(err))
        lease.tail = blocks.map(({ cid }) => cid)
      }
      await writing
      if (lease.tail.length === 0) refuse('BlockStream: no blocks to peek in blocks channel')
    })
    this.#deps.leases.finish(lease, lease.tail.slice(-1), 'expected')
    this.#catchUps.trigger()
  }

  /** Fetches what this peer lacks of the DAGs, and leases them. Returns false if IPFS has not found all blocks. */
  async completeDags({ upload, roots, bytesMax }: CompleteDags, options: AbortOptions = {}): Promise<boolean> {
    const { leases, ledger, ipfs } = this.#deps
    const lease = leases.running(upload)
    using _ = leases.use(lease)
    const links: CID[] = []
    const trustsPins = !(await ipfs.mayHaveLostBlocks())
    for (const root of roots) {
      // IPFS would take the corrupt blocks for present.
      if (await ledger.isDamaged(root)) return false
      if (trustsPins && confirms(await ledger.get(root), RECURSIVE) && (await this.#isPinned(root, options)))
        lease.pinnedRoots.push(root)
      else links.push(parseCid(root))
    }
    using members = this.#deps.reader.forPinning(undefined, () => [], options)
    return links.length === 0 || (await fetchDags(this.#deps, lease, { links, bytesMax, members }, options))
  }

  /** Has IPFS fetch the DAGs of several pins as one, and leases them until the result is disposed of. Undefined if that fails. */
  async fetchDags(
    roots: readonly CidText[],
    { members, bytesMax, ...options }: { readonly members: ReadAhead; readonly bytesMax: number } & AbortOptions,
  ): Promise<Disposable | undefined> {
    const { leases } = this.#deps
    using held = new DisposableStack()
    const lease = held.adopt(leases.begin(plainTerms(randomUUID()), { isShort: true }), (it) => leases.release(it))
    held.use(leases.use(lease))
    const fetch = { links: roots.map((root) => parseCid(root)), bytesMax, members }
    return (await fetchDags(this.#deps, lease, fetch, options)) ? held.move() : undefined
  }

  /**
   * Call this after the roots are in the pinset, or without roots if the upload has failed. Returns whether their blocks
   * have been protected until now. A success also ends the leases of earlier attempts.
   */
  async endUpload({ upload, roots, key = '', ageMs = 0 }: EndUpload, options: AbortOptions = {}): Promise<boolean> {
    const { leases, ledger, clock } = this.#deps
    const lease = leases.find(upload)
    if (lease !== undefined) leases.finish(lease, roots, 'reported')
    const earlier = leases.attemptsUntil(lease?.key || key, lease?.begunAt ?? clock.monotonic() - ageMs)
    if (roots.length > 0)
      for (const attempt of earlier) leases.finish(attempt, lease === undefined ? [] : roots, 'reported')
    this.#catchUps.trigger()
    for (const root of lease?.pinnedRoots ?? [])
      if (!hadReplica(await ledger.get(root)) || !(await this.#isPinned(root, options))) return false
    return lease !== undefined
  }

  /**
   * The connector's `onHold`, for the nodes with which it protects blocks during an unpin or a collection. They get a
   * short lease, which ends with the request if they have no links.
   */
  readonly leaseNodes = async (nodes: readonly HoldNode[], requestEnded: Promise<void>): Promise<void> => {
    const { leases, ledger } = this.#deps
    const lease = leases.begin(plainTerms(randomUUID()), { isShort: true })
    const use = leases.use(lease)
    const written = requestEnded.then(() => true)
    for (const { cid } of nodes) leases.attach(lease, { cid, isPinned: true, written }, [])
    const roots = nodes.flatMap(({ links }) => links)
    void written.then(() => {
      use[Symbol.dispose]()
      leases.finish(lease, roots, 'reported')
    })
    await Promise.all(nodes.map(({ cid }) => ledger.set(cid, { state: 'temporary' })))
  }

  /**
   * Whether all uploads that this leaving peer has accepted are in the pinset, or have failed. It gives up the
   * interrupted ones, which could otherwise go on and commit just before it leaves.
   */
  async uploadsFinished(options: AbortOptions): Promise<boolean> {
    const { leases } = this.#deps
    await this.whenRecovered(options)
    leases.releaseInterrupted()
    leases.releaseExpired()
    return !leases.mayCommit
  }

  /** Resolves when the leases from before this start hold their blocks again. */
  async whenRecovered({ signal }: AbortOptions): Promise<void> {
    await unlessAborted(this.#recover(), signal)
  }

  /** Call this before a collection catches up with the pinset. It blocks nothing. */
  beginCollection(): Collection {
    const { leases, gate, ipfs, clock } = this.#deps
    const held = new DisposableStack()
    held.defer(() => this.#catchUps.trigger())
    const onCaughtUp = leases.beforeCatchUp('all')
    const endDueLeases: Collection['endDueLeases'] = async ({ endsInterrupted, ...options }) => {
      await onCaughtUp()
      if (endsInterrupted || ipfs.leaseProtection() === 'none') leases.releaseInterrupted()
      await within(clock, UNPIN_WAIT_MS, options, () => this.#nodes.whenUnpinned()).catch(() =>
        options.signal?.throwIfAborted(),
      )
    }
    return { endDueLeases, holdWrites: (options) => gate.close(held, options), [Symbol.dispose]: () => held.dispose() }
  }

  async #catchUp(signal: AbortSignal): Promise<undefined> {
    const { leases, policy, clock } = this.#deps
    if (!leases.awaitsCatchUp) return
    const onCaughtUp = leases.beforeCatchUp('new')
    try {
      await unlessAborted(policy.catchUp({ signal }), signal)
      // Such a collection has caught up earlier, and may know nothing of the pins that would end these leases.
      if (!this.#deps.holds.isExclusive) await onCaughtUp()
    } finally {
      await pause(clock, CATCH_UP_PAUSE_MS, signal)
    }
  }

  #begin(terms: BeginUpload, kind: Pick<Lease, 'isShort'>): Lease {
    if (this.#deps.isLeaving()) refuse('the peer is leaving the cluster and accepts no new content')
    return this.#deps.leases.begin(terms, kind)
  }

  async #storeWhole(lease: Lease, blocks: readonly Block[], options: WriteOptions): Promise<void> {
    using _ = borrowBuffers(blocks.map(({ data }) => data))
    await this.#store({ lease, refs: refsOf(blocks), blocks, isHashed: options.isHashed }, options)
    for (const last of blocks.slice(-1)) this.#deps.capacity.sizes.stored(last)
  }

  /** Returns the blocks that have not arrived in time. */
  async #store(
    { restBytes = 0, ...batch }: Batch & Pick<BatchHeader, 'restBytes'>,
    options: AbortOptions,
  ): Promise<readonly BlockRef[]> {
    const { leases, capacity } = this.#deps
    const { lease, refs, blocks } = batch
    // A shared node lasts as long as the longest of its leases.
    const isShared = lease.isShort && lease.bytes + sizeOf(refs) <= SHARED_BYTES && refs.length <= SHARED_BLOCKS
    let late: readonly BlockRef[] = []
    try {
      await capacity.uploads.admit({ upload: lease.upload, blocks: refs, restBytes }, options, async (postpone) => {
        if (refs.length === 0) return
        if (isShared && !(blocks instanceof Arrivals)) return this.#groups.call({ ...batch, blocks }, options)
        late = await writeBatches(this.#deps, [batch], options)
        postpone(late)
      })
    } catch (err) {
      // This peer is dropped from the upload, and is about to collect garbage, perhaps before the upload has ended.
      if (isClusterError(err, 'PEER_FULL')) leases.release(lease)
      throw err
    }
    leases.running(lease.upload)
    return late
  }

  async #releasingOnError(lease: Lease, work: () => Promise<void>): Promise<void> {
    using _ = this.#deps.leases.use(lease)
    try {
      await work()
    } catch (err) {
      this.#deps.leases.release(lease)
      throw err
    }
  }

  /** Resolves when all nodes from before this start have their leases again. */
  #recover(): Promise<void> {
    const { leases, ipfs } = this.#deps
    const recover = async () => {
      for await (const { cid, links, terms } of this.#nodes.found()) {
        const lease = leases.recover(cid, terms)
        this.#deps.capacity.uploads.recovered(lease.upload)
        const node = { cid, isPinned: ipfs.leaseProtection() === 'pin', written: Promise.resolve(true) }
        leases.attach(lease, node, ipfs.leaseProtection(lease) === 'pin' ? [] : [cid, ...links])
      }
    }
    this.#recovery ??= recover().catch((err: unknown) => {
      this.#recovery = undefined
      throw err
    })
    return this.#recovery
  }

  async #isPinned(cid: CidText, options: AbortOptions): Promise<boolean> {
    return (await this.#deps.ipfs.pinLsCid({ cid, ...RECURSIVE }, options)) === IpfsPinStatus.recursive
  }
}

function refuse(why: string): never {
  throw new ClusterError('BAD_REQUEST', { why })
}

async function* batchesOf(stream: AsyncIterable<Block>): AsyncGenerator<readonly Block[]> {
  const blocks: Block[] = []
  let bytes = 0
  using loans = new Loans()
  for await (const block of stream) {
    loans.add(block.data)
    bytes += block.data.length
    if (blocks.push(block) < BATCH_BLOCKS && bytes < BATCH_BYTES) continue
    bytes = 0
    using _ = loans.move()
    yield blocks.splice(0)
  }
  if (blocks.length > 0) yield blocks
}

import { type Clock, ClusterError, type Logger, type Random, type Timer } from '@cluster/interface'
import { silentLogger, systemClock, systemRandom } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { NodeId } from './merge.ts'
import { DELTA_BYTES } from './open-batch.ts'
import type { Change, Committed, CrdtStore, Write } from './store.ts'
import type { CrdtTransport } from './transport.ts'
import { hasWaitingMark, withWaitingMark } from './waiting-mark.ts'
import { Walker } from './walker.ts'
import { cidOfNode, decodeBroadcast, encodeBroadcast, idOfMultihash, KEY_BYTES_MAX, NOTE_BYTES_MAX } from './wire.ts'

export const VALUE_BYTES_MAX = 3 * 2 ** 20
/** A group commit takes no further calls once it has this many writes. */
const GROUP_WRITES = 4_096
const REBROADCAST_JITTER = 0.3
/** Each replica waits a random part of this time, so that the first correction usually spares the others theirs. */
const CORRECTION_DELAY_MS = 5_000
/** Until a replica has heard another, it remembers this many of the first announcements, and as many of the latest. */
const AWAITED_MAX = 16

export interface CrdtConfig {
  readonly rebroadcastIntervalMs: number
  /** How often to check whether the store is marked dirty, and repair it. 0: never. */
  readonly repairIntervalMs: number
  /** If both are above 0, writes are collected on disk, and become a node at this number of keys or at this age. */
  readonly maxBatchSize: number
  readonly maxBatchAgeMs: number
  /** Maximum number of writes that wait for the disk. */
  readonly maxQueueSize: number
}

export const defaultCrdtConfig: CrdtConfig = {
  rebroadcastIntervalMs: 60_000,
  repairIntervalMs: 3_600_000,
  maxBatchSize: 0,
  maxBatchAgeMs: 0,
  maxQueueSize: 50_000,
}

export interface MerkleCrdtOptions extends Partial<CrdtConfig> {
  readonly store: CrdtStore
  readonly transport: CrdtTransport
  /** Gets all changes in order, once they are on disk. A write resolves, and the next commit begins, only after it. */
  readonly onChange?: (changes: readonly Change[]) => void | Promise<void>
  /** Whether this replica may lack any part of the DAG. Others then merge its heads, but have not `hasHeard` by them. */
  readonly isWaiting?: () => boolean
  /** Called when `isSynced` or `hasHeard` may have changed. */
  readonly onProgress?: () => void
  /** Called when the store or `onChange` has failed. The replica has then stopped. */
  readonly onFatal?: (err: unknown) => void
  readonly clock?: Clock
  readonly random?: Random
  readonly logger?: Logger
}

interface Call extends PromiseWithResolvers<void> {
  readonly writes: readonly Write[]
}

/** One replica of a key-value map that any replica may write at any time. It runs from its construction until `stop`. */
export class MerkleCrdt {
  readonly #options: Required<MerkleCrdtOptions>
  readonly #walker: Walker
  readonly #timers = new Map<'rebroadcast' | 'repair' | 'seal' | 'correct', Timer>()
  readonly #calls: Call[] = []
  readonly #due = new Set<'repair' | 'seal' | 'correct'>()
  /** Our heads that other replicas have announced since the last rebroadcast. */
  readonly #heard = new Set<NodeId>()
  /** The announcements of which any one makes `hasHeard` true, once its heads are stored. */
  readonly #awaited: (readonly NodeId[])[] = []
  #queuedWrites = 0
  #hasHeard = false
  #isMerging = false
  #running: Promise<void> | undefined
  #stopped: { readonly reason: unknown } | undefined

  constructor(options: MerkleCrdtOptions) {
    const nothing = () => {}
    const callbacks = { onChange: nothing, onProgress: nothing, onFatal: nothing, isWaiting: () => false }
    const platform = { clock: systemClock, random: systemRandom, logger: silentLogger }
    this.#options = { ...defaultCrdtConfig, ...callbacks, ...platform, ...options }
    this.#walker = new Walker({ ...this.#options, dag: options.store.dag, onProgress: () => this.#wake() })
    this.#walker.resume()
    this.#scheduleRebroadcast()
    if (options.store.hasOpenBatch) this.#request('seal')
    this.#scheduleCorrection()
    if (this.#options.repairIntervalMs > 0) this.#checkDirty()
  }

  /**
   * Whether this replica has merged, and passed to `onChange`, every node that it knows of and can get. Under
   * steady writes, the latest ones may still be on their way.
   */
  get isSynced(): boolean {
    return this.#options.store.dag.missing.size === 0 && !this.#isMerging && !this.#walker.isBusy
  }

  /** Whether all heads of one announcement are stored, of a replica that was not waiting itself. */
  get hasHeard(): boolean {
    return this.#hasHeard
  }

  /** The message that announces this replica's heads. */
  get announcement(): Uint8Array {
    return encodeBroadcast(this.#options.store.dag.state.completeHeads)
  }

  /**
   * Applies the writes atomically, and resolves when they are on disk. Concurrent calls share a node and an fsync.
   * Rejects with BAD_REQUEST, BUSY, STOPPED, DISK_FAILED.
   */
  async write(writes: readonly Write[]): Promise<void> {
    const { maxQueueSize: limit } = this.#options
    if (this.#stopped) throw this.#stopped.reason
    for (const write of writes) checkWrite(write)
    if (this.#queuedWrites >= limit) throw new ClusterError('BUSY', { queue: 'crdt write', limit })
    const call = { writes, ...Promise.withResolvers<void>() }
    this.#calls.push(call)
    this.#queuedWrites += writes.length
    this.#wake()
    await call.promise
  }

  /** Takes the broadcast of a trusted author. Pass `isWaiting` if the author has said so. Throws if it is malformed. */
  receive(message: Uint8Array, { isWaiting = false } = {}): void {
    const heads = decodeBroadcast(message)
    if (this.#stopped) return
    if (heads.length > 0 && !isWaiting && !hasWaitingMark(message)) {
      for (const id of heads) if (this.#options.store.dag.state.heads.includes(id)) this.#heard.add(id)
      if (!this.#hasHeard && this.#awaited.push(heads) > 2 * AWAITED_MAX) this.#awaited.splice(AWAITED_MAX, 1)
      this.#checkHeard()
    }
    this.#walker.fetchHeads(heads)
    this.#options.onProgress()
  }

  /** A stored node, for the transport to serve. */
  async block(cid: CID): Promise<Uint8Array | undefined> {
    const id = idOfMultihash(cid.multihash.bytes)
    return id === undefined || this.#stopped ? undefined : this.#options.store.dag.get(id)
  }

  /** Broadcasts the heads now, for example because a replica has connected. */
  announce(): void {
    const { store, transport, isWaiting, logger } = this.#options
    if (store.dag.state.completeHeads.length === 0) return
    const message = isWaiting() ? withWaitingMark(this.announcement) : this.announcement
    transport.broadcast(message).catch((err: unknown) => logger.debug('cannot broadcast heads', { err }))
  }

  /** Turns the open batch into a node without waiting for its size or age. */
  seal(): void {
    if (!this.#stopped && this.#options.store.hasOpenBatch) this.#request('seal')
  }

  /** Finishes the accepted writes, and seals the open batch. Does not close the store. */
  async stop(): Promise<void> {
    this.seal()
    this.#halt(new ClusterError('STOPPED', {}))
    await this.#running
  }

  #checkHeard(): void {
    this.#hasHeard ||= this.#awaited.some((heads) => heads.every((id) => this.#options.store.dag.has(id)))
    if (this.#hasHeard) this.#awaited.length = 0
  }

  #halt(reason: unknown): void {
    this.#stopped ??= { reason }
    this.#walker.stop()
    for (const timer of this.#timers.values()) timer.cancel()
  }

  #after(name: 'rebroadcast' | 'repair' | 'seal' | 'correct', ms: number, run: () => void): void {
    if (this.#stopped || this.#timers.has(name)) return
    const onElapsed = () => {
      this.#timers.delete(name)
      run()
    }
    // Other replicas get the writes of an open batch only once it is sealed. The other tasks are periodic.
    this.#timers.set(name, this.#options.clock.schedule(ms, onElapsed, { ref: name === 'seal' }))
  }

  #scheduleRebroadcast(): void {
    const { store, rebroadcastIntervalMs, random } = this.#options
    this.#after('rebroadcast', rebroadcastIntervalMs * (1 + REBROADCAST_JITTER * (2 * random.next() - 1)), () => {
      if (!store.dag.state.completeHeads.every((id) => this.#heard.has(id))) this.announce()
      this.#heard.clear()
      this.#scheduleRebroadcast()
    })
  }

  #scheduleCorrection(): void {
    const { store, random } = this.#options
    if (store.isCorrectionDue)
      this.#after('correct', CORRECTION_DELAY_MS * random.next(), () => this.#request('correct'))
  }

  #checkDirty(): void {
    if (this.#options.store.isMarkedDirty) this.#request('repair')
    this.#after('repair', this.#options.repairIntervalMs, () => this.#checkDirty())
  }

  #request(task: 'repair' | 'seal' | 'correct'): void {
    this.#due.add(task)
    this.#wake()
  }

  #wake(): void {
    if (!this.#stopped) this.#running ??= this.#run()
  }

  /** The only writer of the store. Local writes and fetched nodes take turns. */
  async #run(): Promise<void> {
    // Let the calls of this turn join the first group.
    await undefined
    try {
      for (let isBusy = true; isBusy;) {
        if (this.#due.delete('repair')) await this.#repair()
        if (this.#due.delete('correct')) await this.#correct()
        const hasWritten = (this.#calls.length > 0 || this.#due.has('seal')) && (await this.#commitCalls())
        const nodes = this.#stopped ? [] : this.#walker.unmerged(DELTA_BYTES)
        if (nodes.length > 0) {
          this.#isMerging = true
          await this.#publish(await this.#options.store.merge(nodes), false)
          this.#isMerging = false
          this.#checkHeard()
          this.#walker.merged(nodes)
        }
        this.#scheduleCorrection()
        this.#options.onProgress()
        isBusy = hasWritten || nodes.length > 0 || this.#calls.length > 0 || this.#due.size > 0
      }
    } catch (err) {
      this.#halt(err)
      for (const call of this.#calls.splice(0)) call.reject(err)
      this.#options.onFatal(err)
    }
    this.#running = undefined
  }

  async #commitCalls(): Promise<true> {
    const { store, maxBatchSize, maxBatchAgeMs } = this.#options
    const writes: Write[] = []
    let count = 0
    for (const call of this.#calls) {
      if (writes.length >= GROUP_WRITES) break
      for (const write of call.writes) writes.push(write)
      count++
    }
    const seals = this.#due.delete('seal') || maxBatchAgeMs <= 0 || this.#stopped !== undefined
    const committed = await store.write(writes, seals ? 0 : maxBatchSize)
    if (store.hasOpenBatch) this.#after('seal', maxBatchAgeMs, () => this.#request('seal'))
    if (committed.nodes.length > 0) this.announce()
    await this.#publish(committed, true)
    this.#queuedWrites -= writes.length
    for (const call of this.#calls.splice(0, count)) call.resolve()
    return true
  }

  async #publish({ nodes, changes }: Committed, isOwn: boolean): Promise<void> {
    for (const { id, bytes } of nodes) this.#options.transport.stored?.(cidOfNode(id), bytes, { isOwn })
    if (changes.length > 0) await this.#options.onChange(changes)
  }

  async #correct(): Promise<void> {
    const { store } = this.#options
    if (!store.isCorrectionDue) return
    const committed = await store.correct()
    this.announce()
    await this.#publish(committed, true)
  }

  async #repair(): Promise<void> {
    const { store, logger } = this.#options
    await store.repair()
    logger.info('the crdt DAG has been checked', { missingNodes: store.dag.missing.size })
    this.#walker.resume()
  }
}

function checkWrite({ key, value, note = '' }: Write): void {
  const refuse = (why: string): never => {
    throw new ClusterError('BAD_REQUEST', { why })
  }
  if (key === '' || !key.isWellFormed() || Buffer.byteLength(key) > KEY_BYTES_MAX)
    refuse(`a key must be text of 1 to ${KEY_BYTES_MAX} bytes, not ${JSON.stringify(key.slice(0, 100))}`)
  if (value !== undefined && value.length > VALUE_BYTES_MAX)
    refuse(`the value of ${key} has ${value.length} bytes; the maximum is ${VALUE_BYTES_MAX}`)
  if (Buffer.byteLength(note) > NOTE_BYTES_MAX) refuse(`the note for ${key} exceeds ${NOTE_BYTES_MAX} bytes`)
}

import { type Clock, isClusterError, type Logger, type Timer } from '@cluster/interface'
import type { RaftConfig } from '../config.ts'
import type { NodeId, RaftStatus, Request, SnapshotMeta, SnapshotToSend } from '../core/types.ts'
import type {
  IncomingSnapshot,
  RaftStorage,
  RaftTransport,
  SnapshotSink,
  SnapshotSource,
  StateMachine,
} from '../ports.ts'

export interface SnapshotDeps {
  readonly id: NodeId
  readonly storage: RaftStorage
  readonly transport: RaftTransport
  readonly stateMachine: StateMachine
  readonly clock: Clock
  readonly logger: Logger
  /** Runs it between two calls of `apply`. */
  readonly call: (run: () => Promise<void>) => void
  /** Where the state machine is now. */
  readonly at: () => SnapshotMeta
  readonly onTaken: (meta: SnapshotMeta) => void
  readonly onUnreachable: (to: NodeId, id: number) => void
}

/**
 * When the log takes more than this share of its room in memory, a snapshot is taken at once. The entries that stay for
 * followers take half of the room at most. So at least a quarter of it is filled between two snapshots.
 */
const FULL_SHARE = 0.75

/** A new member waits so long at most for a fresh snapshot. That of a large state takes seconds. */
const FRESHEN_MS = 500

/** After a snapshot that has failed, as on a full disk, the next one is tried after this time. */
const RETRY_MS = 5_000

interface Tail {
  readonly tailEntries: number
  readonly tailBytes: number
}

type View = Awaited<ReturnType<StateMachine['snapshot']>>

/** Takes snapshots of the state machine, sends the newest to followers that are behind, and receives them. */
export class Snapshots {
  readonly #deps: SnapshotDeps
  readonly #config: RaftConfig
  readonly #abort = new AbortController()
  #taking: Promise<void> | undefined
  #lastIndex: number
  #lastTime: number
  #retryTime = 0
  /** Tries a snapshot again without waiting for new entries: a full log takes none, and an idle cluster writes none. */
  #retry: Timer | undefined
  #seen: { readonly applied: number; readonly tail: Tail } | undefined
  /** A snapshot that was received, until the core has decided whether to use it. */
  #received: { readonly meta: SnapshotMeta; readonly sink: SnapshotSink } | undefined
  #isReceiving = false
  #giveUp: () => void = () => undefined

  constructor(deps: SnapshotDeps, config: RaftConfig, lastIndex: number) {
    this.#deps = deps
    this.#config = config
    this.#lastIndex = lastIndex
    this.#lastTime = deps.clock.monotonic()
  }

  /** Called when entries were applied: takes a snapshot if one is due, and looks again when the next one may be. */
  consider(applied: number, tail: Tail): void {
    this.#seen = { applied, tail }
    const { snapshotThreshold, snapshotIntervalMs, tailEntriesMax, tailBytesMax } = this.#config
    if (this.#taking || this.#abort.signal.aborted || applied <= this.#lastIndex) return
    const now = this.#deps.clock.monotonic()
    const isEnough = applied - this.#lastIndex >= snapshotThreshold
    const waitMs = this.#lastTime + snapshotIntervalMs - now
    const isFilling =
      now >= this.#retryTime &&
      (tail.tailEntries > tailEntriesMax * FULL_SHARE || tail.tailBytes > tailBytesMax * FULL_SHARE)
    if (isFilling || (isEnough && waitMs <= 0)) void this.take()
    else if (isEnough) this.#retry ??= this.#lookAgain(waitMs)
  }

  /**
   * Takes a fresh snapshot for a server that is about to join, if it gets the state faster that way. To apply an entry
   * of the log takes about seven times as long as to send and read an item of a snapshot. Waits for `FRESHEN_MS` at
   * most.
   */
  async freshen(): Promise<void> {
    const since = this.#deps.at().index - this.#lastIndex
    if (this.#abort.signal.aborted || since < Math.max(this.#config.snapshotThreshold / 8, this.#lastIndex / 4)) return
    await new Promise<void>((resolve) => {
      const timer = this.#deps.clock.schedule(FRESHEN_MS, resolve)
      void this.take().then(() => {
        timer.cancel()
        resolve()
      })
    })
  }

  /** Resolves when the snapshot is on disk, or has failed, which is logged. The log goes on in both cases. */
  take(): Promise<void> {
    this.#taking ??= this.#take()
      .catch((err: unknown) => {
        this.#retryTime = this.#deps.clock.monotonic() + RETRY_MS
        this.#retry?.cancel()
        this.#retry = this.#lookAgain(RETRY_MS)
        if (!this.#abort.signal.aborted) this.#deps.logger.error('cannot take a snapshot', { err })
      })
      .finally(() => {
        this.#taking = undefined
        this.#lastTime = this.#deps.clock.monotonic()
        this.#considerAgain()
      })
    return this.#taking
  }

  #lookAgain(afterMs: number): Timer {
    return this.#deps.clock.schedule(afterMs, () => {
      this.#retry = undefined
      this.#considerAgain()
    })
  }

  #considerAgain(): void {
    if (this.#seen) this.consider(this.#seen.applied, this.#seen.tail)
  }

  send(wanted: SnapshotToSend): void {
    const { to, id } = wanted
    void this.#send(wanted).catch((err: unknown) => {
      this.#deps.logger.error('cannot send a snapshot', { to, err })
      this.#renewIfDamaged(err)
      this.#deps.onUnreachable(to, id)
    })
  }

  /** Writes a snapshot to disk. The core decides later whether to use it. Gives false if another one is under way. */
  async receive(request: SnapshotRequest, payload: IncomingSnapshot): Promise<boolean> {
    if (this.#isReceiving || this.#received || this.#abort.signal.aborted) return false
    this.#isReceiving = true
    try {
      const sink = await this.#deps.storage.createSnapshot(request.meta)
      try {
        await this.#copy(payload.read(), sink)
        this.#received = { meta: request.meta, sink }
        return true
      } catch (err) {
        await sink.abort()
        throw err
      }
    } catch (err) {
      // The sender does not learn the reason.
      if (isClusterError(err, 'DISK_FAILED')) this.#deps.logger.error('cannot store a snapshot of the leader', { err })
      throw err
    } finally {
      this.#isReceiving = false
    }
  }

  /** The core uses the snapshot that was received: finishes its file. */
  async accept(meta: SnapshotMeta): Promise<void> {
    const received = this.#received
    if (!received) throw new Error(`snapshot ${meta.index} was accepted, but not received`)
    this.#received = undefined
    await received.sink.commit()
    this.#lastIndex = Math.max(this.#lastIndex, meta.index)
  }

  /** The core does not use this snapshot. It may have decided to use another one, which still has to be finished. */
  async refuse({ meta }: SnapshotRequest): Promise<void> {
    if (this.#received?.meta === meta) await this.#discard()
  }

  /** Resolves when storage and state machine are not used any more. */
  async stop(): Promise<void> {
    this.#abort.abort()
    this.#giveUp()
    await this.#taking
    this.#retry?.cancel()
    await this.#discard().catch((err: unknown) => {
      this.#deps.logger.warn('cannot remove an unfinished snapshot', { err })
    })
  }

  async #discard(): Promise<void> {
    const received = this.#received
    this.#received = undefined
    await received?.sink.abort()
  }

  async #take(): Promise<void> {
    const { storage, logger } = this.#deps
    const { meta, view } = await this.#view()
    try {
      const sink = await storage.createSnapshot(meta)
      try {
        await this.#copy(view.read(), sink)
        await sink.commit()
      } catch (err) {
        await sink.abort()
        throw err
      }
    } finally {
      await view.close()
    }
    this.#lastIndex = meta.index
    logger.info('snapshot taken', { index: meta.index, term: meta.term })
    this.#deps.onTaken(meta)
  }

  #view(): Promise<{ meta: SnapshotMeta; view: View }> {
    const { call, at, stateMachine } = this.#deps
    const { promise, resolve, reject } = Promise.withResolvers<{ meta: SnapshotMeta; view: View }>()
    this.#giveUp = () => reject(new Error('the node stops'))
    call(async () => {
      const meta = at()
      const view = await stateMachine.snapshot().catch(reject)
      if (!view) return
      if (this.#abort.signal.aborted) await view.close()
      else resolve({ meta, view })
    })
    return promise
  }

  async #copy(data: AsyncIterable<Uint8Array>, sink: SnapshotSink): Promise<void> {
    for await (const chunk of data) {
      this.#abort.signal.throwIfAborted()
      await sink.write(chunk)
    }
  }

  async #send(wanted: SnapshotToSend): Promise<void> {
    const { storage, transport, logger } = this.#deps
    const source = await storage.newestSnapshot()
    if (!source) throw new Error('there is no snapshot')
    const { meta } = source
    logger.info('sending a snapshot', { to: wanted.to, index: meta.index, bytes: source.size })
    const request = { type: 'snapshot' as const, from: this.#deps.id, ...wanted, meta }
    const { size } = source
    const checked = { meta, size, read: () => this.#read(source), close: () => source.close() }
    transport.sendSnapshot(request, checked, { signal: this.#abort.signal })
  }

  async *#read(source: SnapshotSource): AsyncGenerator<Uint8Array> {
    try {
      yield* source.read()
    } catch (err) {
      this.#renewIfDamaged(err)
      throw err
    }
  }

  /** Takes a new snapshot in place of a damaged one. Otherwise no follower could get one until the next is due. */
  #renewIfDamaged(err: unknown): void {
    if (isClusterError(err, 'DATA_DAMAGED') && !this.#abort.signal.aborted) void this.take()
  }
}

export type SnapshotRequest = Extract<Request, { type: 'snapshot' }>

/**
 * Whether the sender of a snapshot is neither a member nor a leader that this server follows. Its snapshot is refused
 * before it is written to disk: it could fill the disk, or keep the snapshot of the leader from coming. A leader that
 * is no member by this log tells the name of the group, or was followed before it sends a snapshot. To a server without
 * a log a leader sends one only after it has let it in.
 */
export function isFromStranger({ from, group: told }: SnapshotRequest, status: RaftStatus): boolean {
  const { configuration, leader, group, memory } = status
  const { servers } = configuration
  if (memory === 'blank') return true
  if (leader === from || servers.length === 0 || memory === 'returning' || (group !== undefined && told === group))
    return false
  return !servers.some(({ id }) => id === from)
}

/** Whether the core could use the snapshot. If not, it is not written to disk. */
export const mayNeed = ({ term, meta }: SnapshotRequest, status: RaftStatus): boolean =>
  term >= status.term && meta.index > status.commit

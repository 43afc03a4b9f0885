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
  /** Runs `run` between two `apply` calls of the state machine. */
  readonly call: (run: () => Promise<void>) => void
  /** The state machine's current position in the log. */
  readonly at: () => SnapshotMeta
  readonly onTaken: (meta: SnapshotMeta) => void
  readonly onUnreachable: (to: NodeId, id: number) => void
}

/**
 * A snapshot is taken immediately when the in-memory log exceeds this fraction of its size limit. Compaction then
 * shrinks the log to at most half of the limit on entries and a quarter of that on bytes, so the log must grow by at
 * least a quarter of a limit before this triggers again.
 */
const FULL_SHARE = 0.75

/** Maximum time that a joining member waits for a fresh snapshot. A large state takes seconds to snapshot. */
const FRESHEN_MS = 500

/** Delay before retrying a failed snapshot, for example on a full disk. */
const RETRY_MS = 5_000

interface Tail {
  readonly tailEntries: number
  readonly tailBytes: number
}

type View = Awaited<ReturnType<StateMachine['snapshot']>>

/** Takes snapshots of the state machine, sends them to lagging followers, and receives them from the leader. */
export class Snapshots {
  readonly #deps: SnapshotDeps
  readonly #config: RaftConfig
  readonly #abort = new AbortController()
  #taking: Promise<void> | undefined
  #lastIndex: number
  #lastTime: number
  #retryTime = 0
  /**
   * The timer that checks again whether a snapshot is due. The check cannot rely on new entries, since none arrive
   * while the log is full or the cluster is idle.
   */
  #retry: Timer | undefined
  #seen: { readonly applied: number; readonly tail: Tail } | undefined
  /** A received snapshot, held until the core decides whether to install it. */
  #received: { readonly meta: SnapshotMeta; readonly sink: SnapshotSink } | undefined
  #isReceiving = false
  #cancelView: () => void = () => undefined

  constructor(deps: SnapshotDeps, config: RaftConfig, lastIndex: number) {
    this.#deps = deps
    this.#config = config
    this.#lastIndex = lastIndex
    this.#lastTime = deps.clock.monotonic()
  }

  /** Called after entries are applied. Takes a snapshot if one is due, or schedules a check for when it will be. */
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
    else if (isEnough) this.#retry ??= this.#scheduleCheck(waitMs)
  }

  /**
   * Takes a fresh snapshot for a joining server, if many entries were applied since the last snapshot. The server then
   * catches up faster, because replaying one entry takes about seven times as long as receiving one item of state in a
   * snapshot. Waits at most `FRESHEN_MS` for the snapshot.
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

  /** Resolves when the snapshot is durable or has failed. A failure is logged and does not affect the log. */
  take(): Promise<void> {
    this.#taking ??= this.#take()
      .catch((err: unknown) => {
        this.#retryTime = this.#deps.clock.monotonic() + RETRY_MS
        this.#retry?.cancel()
        this.#retry = this.#scheduleCheck(RETRY_MS)
        if (!this.#abort.signal.aborted) this.#deps.logger.error('cannot take a snapshot', { err })
      })
      .finally(() => {
        this.#taking = undefined
        this.#lastTime = this.#deps.clock.monotonic()
        this.#considerAgain()
      })
    return this.#taking
  }

  #scheduleCheck(afterMs: number): Timer {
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

  /**
   * Writes a received snapshot to disk, where it stays until the core decides whether to install it. Returns false if
   * another snapshot is already being received.
   */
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
      // Log a disk failure on this node, since the leader that sent the snapshot is not told why it failed.
      if (isClusterError(err, 'DISK_FAILED'))
        this.#deps.logger.error('cannot store the snapshot received from the leader', { err })
      throw err
    } finally {
      this.#isReceiving = false
    }
  }

  /** Commits the received snapshot's file, once the core has decided to install it. */
  async accept(meta: SnapshotMeta): Promise<void> {
    const received = this.#received
    if (!received) throw new Error(`cannot install snapshot ${meta.index}: its data was never received`)
    this.#received = undefined
    await received.sink.commit()
    this.#lastIndex = Math.max(this.#lastIndex, meta.index)
  }

  /**
   * Discards the received snapshot if it is the one that the core rejected. A different snapshot that is still waiting
   * to be committed is kept.
   */
  async refuse({ meta }: SnapshotRequest): Promise<void> {
    if (this.#received?.meta === meta) await this.#discard()
  }

  /** Resolves once the storage and state machine are no longer in use. */
  async stop(): Promise<void> {
    this.#abort.abort()
    this.#cancelView()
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
    this.#cancelView = () => reject(new Error('the node is stopping'))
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
    if (!source) throw new Error('this node has no snapshot to send')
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

  /**
   * Takes a new snapshot right away if the stored one is corrupt. Otherwise no follower could receive a snapshot until
   * the next one is due.
   */
  #renewIfDamaged(err: unknown): void {
    if (isClusterError(err, 'DATA_DAMAGED') && !this.#abort.signal.aborted) void this.take()
  }
}

export type SnapshotRequest = Extract<Request, { type: 'snapshot' }>

/**
 * Whether the sender of a snapshot is neither a member nor the current leader. Such snapshots are rejected before being
 * written, since they could fill the disk or delay the real leader's snapshot. A legitimate leader may be missing from
 * the local configuration. Its snapshot is still accepted if it sends the right group ID, or if this server already
 * follows it. A server without a log rejects all snapshots until a leader has admitted it.
 */
export function isFromNonMember({ from, group: reported }: SnapshotRequest, status: RaftStatus): boolean {
  const { configuration, leader, group, memory } = status
  const { servers } = configuration
  if (memory === 'blank') return true
  if (leader === from || servers.length === 0 || memory === 'returning' || (group !== undefined && reported === group))
    return false
  return !servers.some(({ id }) => id === from)
}

/** Whether the core might install the snapshot. If not, it is not written to disk. */
export const mayNeed = ({ term, meta }: SnapshotRequest, status: RaftStatus): boolean =>
  term >= status.term && meta.index > status.commit

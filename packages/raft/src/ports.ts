import type { AbortOptions } from '@cluster/interface'
import type {
  Entry,
  HardState,
  Index,
  Message,
  NodeId,
  RaftInitialState,
  Request,
  Response,
  SnapshotMeta,
} from './core/types.ts'

/** One atomic write: after a crash, either all of it is on disk or none. */
export interface StorageWrite {
  /** Entries from this index on are deleted before `entries` are written. */
  readonly truncateFrom: Index | undefined
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
}

export interface SnapshotSink {
  /**
   * Appends a chunk to the snapshot. Throws DISK_FAILED, after which the snapshot can only be aborted. That failure
   * does not affect the log.
   */
  write(chunk: Uint8Array): Promise<void>
  /** Resolves when the snapshot is durable and visible to `newestSnapshot`. */
  commit(): Promise<void>
  /** Deletes what was written. */
  abort(): Promise<void>
}

export interface SnapshotSource {
  readonly meta: SnapshotMeta
  /** Size in bytes. */
  readonly size: number
  read(): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

/** Stores the log, hard state and snapshots of one node. Calls to `write` must not overlap. */
export interface RaftStorage {
  /** The location of the log, for error messages. */
  readonly location?: string
  /** Loads the stored state. Discards a torn write at the end of the log; throws DATA_DAMAGED for other corruption. */
  open(): Promise<Omit<RaftInitialState, 'applied'>>
  /**
   * Writes atomically, and resolves once the write is durable. Throws DISK_FAILED, after which only `close` may be
   * called. The compaction and snapshot methods may be called while a write is in progress.
   *
   * Every field of the hard state must be stored and later returned by `open`. If a field is lost, the server may vote
   * when it must not. The suite in `@cluster/raft/testing` checks this.
   */
  write(write: StorageWrite): Promise<void>
  /** Deletes log segments whose entries are all below `index`. A durable snapshot must cover them. */
  compact(index: Index): Promise<void>
  createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink>
  /** The snapshot with the highest index. */
  newestSnapshot(): Promise<SnapshotSource | undefined>
  /** Empties the log after installing the leader's snapshot. The next entry is `meta.index + 1`. */
  resetTo(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void>
  close(): Promise<void>
}

/** The state machine's result for a command. Raft passes it to the proposer unchanged. */
export type ApplyResult = unknown

/**
 * The replicated state machine. It must be deterministic: the same entries yield the same state on all nodes. Report an
 * invalid command as a result, since an exception stops the node. The node makes one call at a time.
 */
export interface StateMachine {
  /** The last applied index. Non-zero at startup if the state machine has its own persistent storage. */
  appliedIndex(): Index
  /** Returns one result per entry, in order. All entries are commands. */
  apply(entries: readonly Entry[]): Promise<readonly ApplyResult[]>
  /** Advances the applied index past entries that are not commands. */
  skipTo(index: Index): void
  /** Returns a point-in-time view of the state. The node keeps calling `apply` while it reads that view. */
  snapshot(): Promise<{ read(): AsyncIterable<Uint8Array>; close(): Promise<void> }>
  /** Replaces the entire state. On failure, the old state must be kept. */
  restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void>
}

export interface IncomingSnapshot {
  /** Size in bytes. */
  readonly size: number
  /** Yields exactly `size` bytes or throws. Call it at most once; the transport discards unread bytes. */
  read(): AsyncIterable<Uint8Array>
}

/** Handles one request. On each stream, the transport sends responses in request order. */
export type RequestHandler = (request: Request, payload: IncomingSnapshot | undefined) => Promise<Response | undefined>

/** Carries messages between nodes. Unreachable peers are reported through `onUnreachable`, not by throwing. */
export interface RaftTransport {
  /** Sets the handler for inbound requests; call it before `start`. Returning `undefined` closes the stream. */
  onRequest(handler: RequestHandler): void
  /** Reports responses to this node's requests, each with the ID of its request. */
  onResponse(listener: (response: Response) => void): void
  /** Reports a request that will get no response. */
  onUnreachable(listener: (to: NodeId, id: number) => void): void
  /** The last connection to a peer closed. */
  onDisconnected(listener: (peer: NodeId) => void): void
  start(): Promise<void>
  /**
   * Queues a request. Each peer has a separate send queue; if that queue is full, the request is reported to
   * `onUnreachable`.
   */
  send(request: Exclude<Request, { type: 'snapshot' }>): void
  /** Streams a snapshot with backpressure. Always closes `source`. */
  sendSnapshot(request: Extract<Request, { type: 'snapshot' }>, source: SnapshotSource, options?: AbortOptions): void
  /** Stops the transport. No listener is called after the promise resolves. */
  stop(): Promise<void>
}

export type { Entry, HardState, Message, NodeId, SnapshotMeta }

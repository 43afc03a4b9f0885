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

/** One change of the files: after a crash all of it is there, or nothing. */
export interface StorageWrite {
  /** Entries from here on are deleted before `entries` are written. */
  readonly truncateFrom: Index | undefined
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
}

export interface SnapshotSink {
  /** Throws DISK_FAILED. Then the snapshot can only be aborted; the log is not affected. */
  write(chunk: Uint8Array): Promise<void>
  /** Resolves when the snapshot is on disk, and `newestSnapshot` finds it. */
  commit(): Promise<void>
  /** Deletes what was written. */
  abort(): Promise<void>
}

export interface SnapshotSource {
  readonly meta: SnapshotMeta
  /** Bytes. */
  readonly size: number
  read(): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

/** Log, hard state and snapshots of one node. One caller, one call of `write` at a time. */
export interface RaftStorage {
  /** Where the log is, for error messages. */
  readonly location?: string
  /** Reads everything. Removes what is left of an unfinished write at the end; throws DATA_DAMAGED for any other damage. */
  open(): Promise<Omit<RaftInitialState, 'applied'>>
  /**
   * Resolves when it is on disk; all of it is there after a crash, or nothing. Throws DISK_FAILED, after which only `close` may
   * be called. Calls of `compact` and of snapshots may overlap it.
   *
   * Every field of the hard state has to come back from `open`: a server that forgets one may vote when it must not. The suite
   * in `@cluster/raft/testing` checks it.
   */
  write(write: StorageWrite): Promise<void>
  /** Deletes files of the log whose entries are all below `index`. A snapshot on disk covers these. */
  compact(index: Index): Promise<void>
  createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink>
  /** The snapshot with the highest index. */
  newestSnapshot(): Promise<SnapshotSource | undefined>
  /** Empties the log, which goes on after `meta.index`, since a snapshot of the leader takes its place. */
  resetTo(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void>
  close(): Promise<void>
}

/** What the state machine returns for a command. Raft only passes it on to the caller that has proposed the command. */
export type ApplyResult = unknown

/**
 * The replicated state. The same entries have to give the same state on all nodes. A bad command is a result, not an
 * exception, which would stop the node. All calls come from the loop of the node, one at a time.
 */
export interface StateMachine {
  /** The state machine has applied everything up to here already, if it has a storage of its own. */
  appliedIndex(): Index
  /** Gives one result for each entry, in order. All entries are commands. */
  apply(entries: readonly Entry[]): Promise<readonly ApplyResult[]>
  /** Entries up to `index` are no commands: only the applied index changes. */
  skipTo(index: Index): void
  /** The state at this moment. `apply` goes on while it is read. */
  snapshot(): Promise<{ read(): AsyncIterable<Uint8Array>; close(): Promise<void> }>
  /** Replaces the whole state. If it fails, the old state stays. */
  restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void>
}

export interface IncomingSnapshot {
  /** Bytes. */
  readonly size: number
  /** Gives exactly `size` bytes, or throws. Called once, or not at all: the transport skips what is not read. */
  read(): AsyncIterable<Uint8Array>
}

/** Answers one request. The transport sends the answers of one stream in the order of the requests. */
export type RequestHandler = (request: Request, payload: IncomingSnapshot | undefined) => Promise<Response | undefined>

/** Carries messages between nodes. For a peer that is away it does not throw: it tells `onUnreachable`. */
export interface RaftTransport {
  /** Requests from others. `undefined` as the answer closes the stream. Must be set before `start`. */
  onRequest(handler: RequestHandler): void
  /** Answers to own requests, with the id of the request. */
  onResponse(listener: (response: Response) => void): void
  /** A request that will get no answer. */
  onUnreachable(listener: (to: NodeId, id: number) => void): void
  /** The last connection to a peer closed. */
  onDisconnected(listener: (peer: NodeId) => void): void
  start(): Promise<void>
  /** Queues a request. Each peer has a queue of its own; a request that does not fit is reported to `onUnreachable`. */
  send(request: Exclude<Request, { type: 'snapshot' }>): void
  /** Sends a snapshot as fast as the receiver takes it. Closes `source` in any case. */
  sendSnapshot(request: Extract<Request, { type: 'snapshot' }>, source: SnapshotSource, options?: AbortOptions): void
  /** Reports nothing any more once it resolves. */
  stop(): Promise<void>
}

export type { Entry, HardState, Message, NodeId, SnapshotMeta }

import type {
  AbortOptions,
  Block,
  CommittedWrite,
  ForwardedWrite,
  LogOptions,
  PeerAnswers,
  PeerCallers,
  PeerId,
  PeerInfo,
  Pin,
  PinInfo,
  StatusFilter,
} from '@cluster/interface'
import type { Answers, CallerOptions, Callers } from '@cluster/rpc'
import type { PeerMethods } from './methods.ts'
import type { Release } from './release.ts'
import type { ReportChunk, ReportRequest } from './replica-report.ts'
import type { BatchMessage } from './uploads.ts'

/**
 * Client for calls to other peers. It has the functions declared below, plus one for each `peerMethods` entry that has
 * an `as` name. Each call may throw PEER_UNREACHABLE, RPC_NOT_AUTHORIZED or the remote peer's error. A peer never calls
 * itself through this interface.
 */
export interface RemotePeers extends Callers<PeerMethods>, PeerCallers {
  /** Whether the peer may run the Go implementation. It makes no call, and is true until the peer is identified. */
  isGo(peer: PeerId): boolean
  /** Like `id`, but does not make the peer publish its metrics. */
  info(peer: PeerId, options?: AbortOptions): Promise<PeerInfo>
  /** The members, as the remote peer sees them. */
  peers(peer: PeerId, options?: AbortOptions): AsyncIterable<PeerInfo>
  statusAll(peer: PeerId, filter: StatusFilter, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  recoverAllLocal(peer: PeerId, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  replicaReport(peer: PeerId, request: ReportRequest, options?: AbortOptions): AsyncIterable<ReportChunk>
  /** Streams blocks with backpressure. Resolves when the remote peer's IPFS node has stored all of them. */
  blockStream(peer: PeerId, blocks: AsyncIterable<Block>, options?: AbortOptions): Promise<void>
  storeBatch(peer: PeerId, messages: AsyncIterable<BatchMessage>, options?: AbortOptions): Promise<void>
  /** Resolves to undefined, having written nothing, for a Go peer and for release 2.0.0. */
  write(peer: PeerId, write: ForwardedWrite, options?: AbortOptions): Promise<CommittedWrite | undefined>
  logPin(peer: PeerId, pin: Pin, options?: LogOptions): Promise<void>
  logUnpin(peer: PeerId, pin: Pin, options?: LogOptions): Promise<void>
  /** Resolves to undefined for a Go peer. */
  logEntries(peer: PeerId, entries: readonly Uint8Array[], options?: AbortOptions): Promise<number | undefined>
  logCommands(peer: PeerId, commands: readonly string[], options?: AbortOptions): Promise<CommittedWrite>
  /** The optional log commands and records that the peer can apply. */
  features(peer: PeerId, options?: AbortOptions): Promise<readonly string[]>
  /** What the peer runs. In a running peer, this and the next method read the record of `MemberReleases`. */
  releaseOf(peer: PeerId, options?: AbortOptions): Promise<Release>
  /** The latest version of the accounts that the peer supports. It is 0 for a Go peer. */
  accountsVersion(peer: PeerId, options?: AbortOptions): Promise<number>
}

/** The server side of the peer RPC. Authorization is checked before these methods are called. */
export interface LocalPeer extends Answers<PeerMethods>, PeerAnswers {
  info(options: CallerOptions): Promise<PeerInfo>
  peers(options: CallerOptions): AsyncIterable<PeerInfo>
  statusAll(filter: StatusFilter, options: CallerOptions): AsyncIterable<readonly PinInfo[]>
  recoverAllLocal(options: CallerOptions): AsyncIterable<readonly PinInfo[]>
  replicaReport(request: ReportRequest, options: CallerOptions): AsyncIterable<ReportChunk>
  blockStream(blocks: AsyncIterable<Block>, options: CallerOptions): Promise<void>
  storeBatch(messages: AsyncIterable<BatchMessage>, options: CallerOptions): Promise<void>
  write?(write: ForwardedWrite, options: CallerOptions): Promise<CommittedWrite>
  logPin(pin: Pin, options: CallerOptions & LogOptions): Promise<void>
  logUnpin(pin: Pin, options: CallerOptions & LogOptions): Promise<void>
  logEntries?(entries: readonly Uint8Array[], options: CallerOptions): Promise<number>
  logCommands?(commands: readonly string[], options: CallerOptions): Promise<CommittedWrite>
}

/** With `local`, a request is answered by this peer alone. */
export type LocalOption = { local?: boolean } & AbortOptions

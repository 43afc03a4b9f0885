import type {
  AbortOptions,
  Block,
  PeerId,
  PeerInfo,
  Pin,
  PinInfo,
  StatusFilter,
  WriteOptions,
} from '@cluster/interface'
import type { Answers, CallerOptions, Callers } from '@cluster/rpc'
import type { PeerMethods } from './methods.ts'
import type { ReportChunk, ReportRequest } from './replica-report.ts'

/**
 * What one peer asks of another: a function for each method of `peerMethods` that has a name, and those below. Each call
 * throws PEER_UNREACHABLE, RPC_NOT_AUTHORIZED or the error of the remote peer. A peer never calls itself through this port.
 */
export interface RemotePeers extends Callers<PeerMethods> {
  /** The members, as the remote peer sees them. */
  peers(peer: PeerId, options?: AbortOptions): AsyncIterable<PeerInfo>
  statusAll(peer: PeerId, filter: StatusFilter, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  recoverAllLocal(peer: PeerId, options?: AbortOptions): AsyncIterable<readonly PinInfo[]>
  replicaReport(peer: PeerId, request: ReportRequest, options?: AbortOptions): AsyncIterable<ReportChunk>
  /** Sends blocks as fast as the remote peer takes them. Resolves when its IPFS has stored all of them. */
  blockStream(peer: PeerId, blocks: AsyncIterable<Block>, options?: AbortOptions): Promise<void>
  logPin(peer: PeerId, pin: Pin, options?: LogOptions): Promise<void>
  logUnpin(peer: PeerId, pin: Pin, options?: LogOptions): Promise<void>
}

export interface LogOptions extends WriteOptions {
  /**
   * The last log entry that was known when this was decided. If the pin has been written since, the leader throws
   * PROPOSAL_DROPPED. A Go leader writes it all the same.
   */
  readonly decidedAt?: number | undefined
  /** The `traceparent` of the request that writes it. */
  readonly trace?: string | undefined
}

/** What this peer answers to others. Whether they may ask is checked before. */
export interface LocalPeer extends Answers<PeerMethods> {
  peers(options: CallerOptions): AsyncIterable<PeerInfo>
  statusAll(filter: StatusFilter, options: CallerOptions): AsyncIterable<readonly PinInfo[]>
  recoverAllLocal(options: CallerOptions): AsyncIterable<readonly PinInfo[]>
  replicaReport(request: ReportRequest, options: CallerOptions): AsyncIterable<ReportChunk>
  blockStream(blocks: AsyncIterable<Block>, options: CallerOptions): Promise<void>
  logPin(pin: Pin, options: CallerOptions & LogOptions): Promise<void>
  logUnpin(pin: Pin, options: CallerOptions & LogOptions): Promise<void>
}

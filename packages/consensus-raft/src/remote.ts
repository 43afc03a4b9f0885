import type {
  AbortOptions,
  CommittedWrite,
  ForwardedWrite,
  LogOptions,
  PeerId,
  PeerInfo,
  Pin,
  PinsetPoint,
} from '@cluster/interface'

/** The RPCs that the provider makes to other peers (docs/internals/go/rpc.md#methods). Each may throw PEER_UNREACHABLE. */
export interface RaftRemote {
  id(peer: PeerId, options?: AbortOptions): Promise<PeerInfo>
  clusterId(peer: PeerId, options?: AbortOptions): Promise<string | undefined>
  /** Asks any member to add a peer. */
  peerAdd(peer: PeerId, added: PeerId, options?: AbortOptions): Promise<unknown>
  comparePinset(peer: PeerId, ours: PinsetPoint, options?: AbortOptions): Promise<PinsetPoint>
  /** Resolves to undefined, having written nothing, if the leader is a Go peer or runs release 2.0.0. */
  write(leader: PeerId, write: ForwardedWrite, options?: AbortOptions): Promise<CommittedWrite | undefined>
  logPin(leader: PeerId, pin: Pin, options?: LogOptions): Promise<void>
  logUnpin(leader: PeerId, pin: Pin, options?: LogOptions): Promise<void>
  /** Resolves to the log index of the last entry, or to undefined if the leader is a Go peer. */
  logEntries(leader: PeerId, entries: readonly Uint8Array[], options?: AbortOptions): Promise<number | undefined>
  /** Without these two, the cluster cannot have accounts. */
  logCommands?(leader: PeerId, commands: readonly string[], options?: AbortOptions): Promise<CommittedWrite>
  /** The latest version of the accounts that a peer supports. It is 0 for a Go peer. */
  accountsVersion?(peer: PeerId, options?: AbortOptions): Promise<number>
  addPeer(leader: PeerId, added: PeerId, options?: AbortOptions): Promise<void>
  rmPeer(leader: PeerId, removed: PeerId, options?: AbortOptions): Promise<void>
  readIndex(leader: PeerId, options?: AbortOptions): Promise<number>
}

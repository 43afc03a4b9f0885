import type { MultiaddrText, PeerId } from './pin.ts'
import type { PeerAddresses } from './ports.ts'
import type { AbortOptions } from './runtime.ts'

/** What a consensus provider needs to find other peers and stay connected to them. */
export interface PeerNetwork {
  /** The peers that were in the peerstore file at startup, and so may have been in a cluster with this peer. */
  readonly knownPeers: readonly PeerId[]
  readonly book: PeerAddresses & {
    /** Limits the peerstore file to these peers. */
    setMembers(members: readonly PeerId[]): Promise<void>
  }
  readonly connections: {
    /** Sets the peers to stay connected to. */
    keep(peers: readonly PeerId[]): void
    /** Whether the peer is among those given to `keep`. */
    isKept?(peer: PeerId): boolean
    isConnected(peer: PeerId): boolean
    /** All connected peers, whether or not they are members. */
    connected?(): readonly PeerId[]
    /** Calls `listener` for each new connection, with the peer if known. Returns a function that removes it. */
    onConnect(listener: (peer?: PeerId) => void): () => void
    /** The error for each address in the last failed dial, or undefined if no dial has failed. */
    lastFailure(
      peer: PeerId,
    ): readonly { readonly address: MultiaddrText; readonly error: string; readonly fix?: string }[] | undefined
    /** Checks that a peer supports `protocol`, and returns its remote address. Throws PEER_UNREACHABLE. */
    probe(peer: PeerId, protocol: string, options?: AbortOptions): Promise<MultiaddrText>
  }
}

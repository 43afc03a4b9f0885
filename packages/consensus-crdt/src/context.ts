import type { AbortOptions, Clock, Logger, PeerId, PeerInfo, PeerNetwork, Random } from '@cluster/interface'
import type { Workers } from '@cluster/runtime'

/** What the provider uses of the context that `createPeer` passes to it. */
export interface CrdtContext {
  readonly self: PeerId
  readonly network: PeerNetwork
  readonly remote: {
    id(peer: PeerId, options?: AbortOptions): Promise<PeerInfo>
    peerAdd(through: PeerId, peer: PeerId, options?: AbortOptions): Promise<unknown>
  }
  readonly handshake: (peer: PeerId, message: string, options?: AbortOptions) => Promise<string>
  /** The runner of the peer, which reports the loops that fail. */
  readonly workers?: Workers
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

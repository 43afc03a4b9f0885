import type { PeerAdminState, PeerDrain, Rebalance } from './peer.ts'
import type { PeerId } from './pin.ts'
import type { ChangeOptions } from './runtime.ts'

export interface DrainOptions {
  /** Drains the peer even if too few peers are left for some pins. These pins stay with the peer. */
  readonly isForced?: boolean
  /** Only reports the plan: `pending` is the number of pins that others would get. */
  readonly isDryRun?: boolean
}

/** How operators take peers out of use for a while, and new ones into use. A cluster need not have this. */
export interface AdminApi {
  /**
   * Gives the pins of a peer to others. It stays a member and gets no new ones, until `peerUndrain`. Ends when others hold
   * them; after an interruption the next call goes on. Throws PEER_NEEDED, unless `isForced`.
   */
  peerDrain?(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]>
  peerUndrain?(peer: PeerId, options?: ChangeOptions): Promise<void>
  /** For `forMs` the peer may be away: its pins stay with it, and there is no alert. 0 ends the maintenance. */
  peerMaintenance?(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void>
  /** The peers that are drained or in maintenance. */
  adminStates?(): readonly PeerAdminState[]
  /** @deprecated Use `adminStates`. */
  upkeep?(): readonly PeerAdminState[]
  /**
   * Moves pins to peers that have few pins for their space. The first item is the plan; with `isDryRun` it is the only
   * item. After an interruption the next call goes on.
   */
  rebalance?(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]>
  /** No further pins are moved. Moves that have begun are completed. */
  rebalanceStop?(options?: ChangeOptions): Promise<void>
}

import type { PeerAdminState, PeerDrain, Rebalance } from './peer.ts'
import type { PeerId } from './pin.ts'
import type { ChangeOptions } from './runtime.ts'

export interface DrainOptions {
  /** Drains the peer even if too few peers remain for some pins. Those pins stay on the peer. */
  readonly isForced?: boolean
  /** Only reports the plan: `pending` is the number of pins that would move. */
  readonly isDryRun?: boolean
}

/** Administrative operations: drain, maintenance and rebalancing. Optional for implementations. */
export interface AdminApi {
  /**
   * Moves a peer's pins to other peers. The peer stays a member but gets no new allocations until `peerUndrain`.
   * Completes when the other peers hold the pins. If the drain is interrupted, the next call resumes it. Throws
   * PEER_NEEDED if too few peers would remain for some pins, unless `isForced` is set.
   */
  peerDrain?(peer: PeerId, options?: DrainOptions & ChangeOptions): AsyncIterable<readonly PeerDrain[]>
  peerUndrain?(peer: PeerId, options?: ChangeOptions): Promise<void>
  /** Lets the peer be offline for `forMs` without repinning or alerts. 0 ends the maintenance window. */
  peerMaintenance?(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void>
  /** The peers that are drained or in maintenance. */
  adminStates?(): readonly PeerAdminState[]
  /** @deprecated Use `adminStates`. */
  upkeep?(): readonly PeerAdminState[]
  /**
   * Moves pins to peers that hold few pins relative to their capacity. The first yielded item is the plan; with
   * `isDryRun`, nothing else is yielded. If the rebalance is interrupted, the next call resumes it.
   */
  rebalance?(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]>
  /** Stops a running rebalance. Pin moves that have already started are completed. */
  rebalanceStop?(options?: ChangeOptions): Promise<void>
}

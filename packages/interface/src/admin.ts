import type { Moves } from './moves.ts'
import type { PeerAdminState, PeerDrain, Rebalance } from './peer.ts'
import type { PeerId } from './pin.ts'
import type { AbortOptions, ChangeOptions } from './runtime.ts'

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
  /**
   * Starts a maintenance window of `forMs` milliseconds. If the peer is offline during that window, its pins are not
   * reallocated and no alerts are raised. A duration of 0 ends the window.
   */
  peerMaintenance?(peer: PeerId, forMs: number, options?: ChangeOptions): Promise<void>
  /** The peers that are drained or in maintenance. */
  adminStates?(): readonly PeerAdminState[]
  /**
   * Moves pins to the peers that hold few bytes relative to their capacity. The first item in the stream is the plan.
   * With `isDryRun`, it is the only item. If the rebalance is interrupted, the next call resumes it, and
   * keeps its rate unless `perSecond` is set.
   */
  rebalance?(options?: { isDryRun?: boolean; perSecond?: number } & ChangeOptions): AsyncIterable<readonly Rebalance[]>
  /** Stops a running rebalance. Pins that are already being moved still finish moving. */
  rebalanceStop?(options?: ChangeOptions): Promise<void>
  /** What the cluster is copying in the background, and what waits. */
  moves?(options?: AbortOptions): Promise<Moves>
  /** Starts no further background copies, not even repairs, until `movesResume`. */
  movesPause?(options?: ChangeOptions): Promise<void>
  movesResume?(options?: ChangeOptions): Promise<void>
  /** Limits the background copying of the whole cluster, or with undefined removes the limit. */
  movesLimit?(bytesPerSecond: number | undefined, options?: ChangeOptions): Promise<void>
}

import type {
  DrainOptions,
  Moves,
  NamedPeer,
  PeerAdminState,
  PeerCheck,
  PeerDrain,
  PeerId,
  PeerRemoval,
  Rebalance,
  ReplicaHealth,
} from '@cluster/interface'
import { peerNames } from './allocation-names.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import type { RouteCalls } from './route-calls.ts'

/**
 * Methods for taking peers out of service and for moving pins. Go peers only support `peerRemove`, and respond to the
 * other methods with 404 or 405. Cancelling a call does not stop the removal, drain or rebalance on the server. Repeat
 * the call to resume watching its progress.
 */
export interface AdminCalls {
  /**
   * The peers that a name or an ID prefix can refer to, for `findPeer`. Does not wait for unreachable peers. Rejects
   * with status 501 if the contacted peer is a Go peer.
   */
  peerNames(options?: CallOptions): Promise<readonly NamedPeer[]>
  /**
   * Removes `peer` from the cluster. Resolves once its pins are replicated on other peers and the removal is complete.
   */
  peerRemove(peer: PeerId, options?: CallOptions): Promise<void>
  /**
   * Removes a peer and reports progress. Unless `isForced` is set, a reachable peer is only removed once its pins are
   * replicated on other peers. The last item has `isRemoved` set.
   */
  peerRemoval(peer: PeerId, options?: { readonly isForced?: boolean } & CallOptions): AsyncIterable<PeerRemoval>
  /**
   * Moves a peer's pins to other peers and reports progress. The peer stays a member, but gets no new pins until
   * `peerUndrain`. In the last item, `pending` is 0.
   */
  peerDrain(peer: PeerId, options?: DrainOptions & CallOptions): AsyncIterable<PeerDrain>
  /** Makes a drained peer eligible for new pins again. Also cancels a pending removal. */
  peerUndrain(peer: PeerId, options?: CallOptions): Promise<void>
  /**
   * Lets the peer be offline for `duration`, such as `2h`, without its pins being reallocated or alerts being raised.
   */
  peerMaintenance(peer: PeerId, duration: string, options?: CallOptions): Promise<void>
  /** The peers that are drained, leaving or in maintenance. */
  adminStates(options?: CallOptions): AsyncIterable<PeerAdminState>
  /**
   * Moves pins to peers that have few bytes relative to their capacity, and reports progress. The first item describes
   * the planned distribution. Without `perSecond`, a running rebalance keeps its rate.
   */
  rebalance(
    options?: { readonly isDryRun?: boolean; readonly perSecond?: number } & CallOptions,
  ): AsyncIterable<Rebalance>
  /** Stops a running rebalance. Moves that have already started are completed. */
  rebalanceStop(options?: CallOptions): Promise<void>
  /** What the cluster is copying in the background, and what waits. The first call may take two seconds, for the rate. */
  moves(options?: CallOptions): Promise<Moves>
  /** Starts no further background copies, not even repairs, until `movesResume`. */
  movesPause(options?: CallOptions): Promise<void>
  movesResume(options?: CallOptions): Promise<void>
  /** Limits the background copying of the whole cluster, or with undefined removes the limit. */
  movesLimit(bytesPerSecond: number | undefined, options?: CallOptions): Promise<void>
  /** Checks whether a peer can safely be stopped now, and whether its disk can safely be wiped. */
  peerCheck(peer: PeerId, options?: CallOptions): Promise<PeerCheck>
  /**
   * Queries all peers to count under-replicated and unavailable pins. For the cached result of the last count, call
   * `ready` instead.
   */
  replicaHealth(options?: CallOptions): Promise<ReplicaHealth>
}

export const adminCalls = (exchange: Exchange, calls: RouteCalls) =>
  ({
    peerNames: (o) => peerNames(exchange, o),
    peerRemoval: calls.removal,
    peerDrain: calls.drain,
    peerUndrain: calls.undrain,
    peerMaintenance: (peer, duration, o) => calls.maintenance(peer, { ...o, duration }),
    rebalanceStop: calls.stopRebalance,
    movesPause: calls.pauseMoves,
    movesResume: calls.resumeMoves,
    movesLimit: (bytesPerSecond, o) =>
      bytesPerSecond === undefined ? calls.unlimitMoves(o) : calls.limitMoves({ ...o, bytesPerSecond }),
  }) satisfies Partial<AdminCalls>

import type {
  DrainOptions,
  PeerAdminState,
  PeerCheck,
  PeerDrain,
  PeerId,
  PeerRemoval,
  Rebalance,
  ReplicaHealth,
} from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { queryText } from './to-query.ts'

/**
 * Calls that take peers out of use and move pins. Except for `peerRemove`, a Go peer answers 404 or 405. A removal, a
 * drain and a rebalance go on in the cluster when their call is cancelled; calling again watches them again.
 */
export interface AdminCalls {
  /** Resolves when the peer is removed, which is after other peers hold its pins. */
  peerRemove(peer: PeerId, options?: CallOptions): Promise<void>
  /**
   * Removes a peer and reports the progress. If the peer can be reached, it is removed only when other peers hold its
   * pins, unless `isForced` is set. The last item has `isRemoved`.
   */
  peerRemoval(peer: PeerId, options?: { readonly isForced?: boolean } & CallOptions): AsyncIterable<PeerRemoval>
  /**
   * Moves the pins of a peer to others, and reports the progress. The peer stays a member and gets no new pins, until
   * `peerUndrain`. In the last item, `pending` is 0.
   */
  peerDrain(peer: PeerId, options?: DrainOptions & CallOptions): AsyncIterable<PeerDrain>
  /** Also cancels a pending removal. */
  peerUndrain(peer: PeerId, options?: CallOptions): Promise<void>
  /** For `duration`, such as `2h`, the peer may be away. Its pins stay with it, and there are no alerts. */
  peerMaintenance(peer: PeerId, duration: string, options?: CallOptions): Promise<void>
  endMaintenance(peer: PeerId, options?: CallOptions): Promise<void>
  /** The peers that are drained, leaving or in maintenance. */
  adminStates(options?: CallOptions): AsyncIterable<PeerAdminState>
  /** @deprecated Use `adminStates`. */
  upkeep(options?: CallOptions): AsyncIterable<PeerAdminState>
  /** Moves pins to peers that have few for their space, and reports the progress. The plan comes first. */
  rebalance(
    options?: { readonly isDryRun?: boolean; readonly perSecond?: number } & CallOptions,
  ): AsyncIterable<Rebalance>
  /** Ends a running rebalance. Moves that have begun are completed. */
  rebalanceStop(options?: CallOptions): Promise<void>
  /** Whether a peer can be stopped now, and whether its disk can be wiped. */
  peerCheck(peer: PeerId, options?: CallOptions): Promise<PeerCheck>
  /** Counts the under-replicated and the unavailable pins anew. `ready` has the latest counts, and asks nobody. */
  replicaHealth(options?: CallOptions): Promise<ReplicaHealth>
}

/** Uses the deprecated route, because earlier releases serve only that one. */
const adminStates = (exchange: Exchange, { signal }: CallOptions = {}): AsyncIterable<PeerAdminState> =>
  exchange.stream('upkeep', ROUTES.upkeep.answer.codec, { signal })

export const adminCalls = (exchange: Exchange): AdminCalls => ({
  peerRemove: (peer, o) => exchange.one('peerRemove', { ...o, params: { peer } }),
  peerRemoval: (peer, { isForced, signal } = {}) =>
    exchange.stream('removal', ROUTES.removal.answer.codec, {
      signal,
      params: { peer },
      query: queryText([['force', isForced || undefined]]),
    }),
  peerDrain: (peer, { isForced, isDryRun, signal } = {}) =>
    exchange.stream('drain', ROUTES.drain.answer.codec, {
      signal,
      params: { peer },
      query: queryText([
        ['force', isForced || undefined],
        ['dry-run', isDryRun || undefined],
      ]),
    }),
  peerUndrain: (peer, o) => exchange.one('undrain', { ...o, params: { peer } }),
  peerMaintenance: (peer, duration, o) =>
    exchange.one('maintenance', { ...o, params: { peer }, query: queryText([['for', duration]]) }),
  endMaintenance: (peer, o) => exchange.one('endMaintenance', { ...o, params: { peer } }),
  adminStates: (options) => adminStates(exchange, options),
  upkeep: (options) => adminStates(exchange, options),
  rebalanceStop: (o) => exchange.one('stopRebalance', { ...o }),
  rebalance: ({ isDryRun, perSecond, signal } = {}) =>
    exchange.stream('rebalance', ROUTES.rebalance.answer.codec, {
      signal,
      query: queryText([
        ['dry-run', isDryRun || undefined],
        ['rate', perSecond],
      ]),
    }),
  peerCheck: (peer, o) => exchange.one('peerCheck', { ...o, params: { peer } }),
  replicaHealth: (o) => exchange.one('replicaHealth', o),
})

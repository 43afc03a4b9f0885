import { type AbortOptions, type CidText, type Clock, type PeerId, TrackerStatus } from '@cluster/interface'
import { lacksMethod } from '@cluster/rpc'
import { nearestFirst, PEER_TIMEOUT_MS, within } from '@cluster/runtime'
import { mapInParallel } from '@cluster/runtime/parallel'
import { HOLDINGS, type Holding } from '../../common/rpc/holdings.ts'
import type { RemotePeers } from '../../common/rpc/remote-peers.ts'

/** Number of CIDs looked up concurrently. */
const CONCURRENCY = 4
/**
 * After a peer rejects the `Holdings` RPC, an older method is used for this long. Then `Holdings` is tried again, since
 * the peer may have been upgraded.
 */
const FALLBACK_TTL_MS = 600_000

export interface SourcesDeps {
  self: PeerId
  members: () => readonly PeerId[]
  remote: Pick<RemotePeers, 'holdings' | 'blockGet' | 'status'>
  clock: Clock
}

/** Which content the other members hold. */
export interface MemberHoldings {
  /** The members in the order in which to ask them. */
  members(): readonly PeerId[]
  /** Asks `peer` how much of each CID's DAG it has, and returns one answer per CID. Throws if the request times out. */
  holdings(peer: PeerId, cids: readonly CidText[], options: { signal: AbortSignal }): Promise<readonly Holding[]>
}

type Query = (peer: PeerId, cids: readonly CidText[], options: AbortOptions) => Promise<readonly Holding[]>

/** Queries which content other members hold, using the best RPC method that each one supports. */
export function sourcesOf({ self, members, remote, clock }: SourcesDeps): MemberHoldings {
  const isPinned = async (peer: PeerId, cid: CidText, options: AbortOptions) =>
    (await remote.status(peer, cid, options)).status === TrackerStatus.pinned
  const batched: Query = async (peer, cids, options) =>
    [...(await remote.holdings(peer, cids, options))].map((byte) => HOLDINGS[byte] ?? 'none')
  /**
   * Fallback for peers of releases before 1.0.0 (format 3), which lack the `Holdings` RPC: requests the root block of
   * each CID.
   */
  const byBlock: Query = (peer, cids, options) =>
    lookUp(cids, async (cid) => {
      if ((await remote.blockGet(peer, cid, options)).length === 0) return 'none'
      return (await isPinned(peer, cid, options)) ? 'pin' : 'root'
    })
  /**
   * Fallback for Go peers: requests the pin status of each CID. This finds only content that is allocated to the
   * queried peer.
   */
  const byStatus: Query = (peer, cids, options) =>
    lookUp(cids, async (cid) => ((await isPinned(peer, cid, options)) ? 'pin' : 'none'))
  const fallbacks = new Map<PeerId, { query: Query; until: number }>()

  const queryWithFallback: Query = async (peer, cids, options) => {
    for (const [known, { until }] of fallbacks) if (until <= clock.monotonic()) fallbacks.delete(known)
    const fallback = fallbacks.get(peer)
    if (fallback !== undefined) return fallback.query(peer, cids, options)
    try {
      return await batched(peer, cids, options)
    } catch (err) {
      if (!lacksMethod(err)) throw err
    }
    for (const query of [byBlock, byStatus]) {
      try {
        const holdings = await query(peer, cids, options)
        fallbacks.set(peer, { query, until: clock.monotonic() + FALLBACK_TTL_MS })
        return holdings
      } catch (err) {
        if (!lacksMethod(err)) throw err
      }
    }
    // The peer rejected every method, so it does not trust this peer.
    return []
  }
  let known: readonly PeerId[] = []
  let others: readonly PeerId[] = []
  return {
    members() {
      // This runs for every pin that is not local, so sort only when the members have changed.
      const current = members()
      if (current.length !== known.length || current.some((peer, i) => peer !== known[i])) {
        known = [...current]
        others = nearestFirst(current, self)
      }
      return others
    },
    holdings: (peer, cids, options) =>
      within(clock, PEER_TIMEOUT_MS, options, (to) => queryWithFallback(peer, cids, to)),
  }
}

/** Builds the reply to `PinTracker.Holdings`: one byte per CID, an index into `HOLDINGS`. */
export async function encodeHoldings(
  holding: (cid: CidText) => Promise<Holding>,
  cids: readonly CidText[],
): Promise<Uint8Array> {
  return Uint8Array.from(await lookUp(cids, holding), (each) => HOLDINGS.indexOf(each))
}

const lookUp = (cids: readonly CidText[], one: (cid: CidText) => Promise<Holding>): Promise<readonly Holding[]> =>
  mapInParallel(cids, CONCURRENCY, one)

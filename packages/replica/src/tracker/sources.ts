import type { CidText, Clock, PeerId } from '@cluster/interface'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { HOLDINGS, type Holding, holdingsOf, lookUpHoldings } from '@cluster/peer-kit/rpc'
import { nearestFirst, PEER_TIMEOUT_MS, within } from '@cluster/runtime'

export interface SourcesDeps {
  self: PeerId
  members: () => readonly PeerId[]
  remote: Pick<RemotePeers, 'holdings' | 'status'>
  clock: Clock
}

/** Which content the other members hold. */
export interface MemberHoldings {
  /** The members in the order in which to ask them. */
  members(): readonly PeerId[]
  /** Asks `peer` how much of each CID's DAG it has, and returns one answer per CID. Throws if the request times out. */
  holdings(peer: PeerId, cids: readonly CidText[], options: { signal: AbortSignal }): Promise<readonly Holding[]>
}

/** Queries which content other members hold. */
export function sourcesOf({ self, members, remote, clock }: SourcesDeps): MemberHoldings {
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
      within(clock, PEER_TIMEOUT_MS, options, (to) => holdingsOf(remote, peer, cids, to)),
  }
}

/** Builds the reply to `PinTracker.Holdings`: one byte per CID, an index into `HOLDINGS`. */
export async function encodeHoldings(
  holding: (cid: CidText) => Promise<Holding>,
  cids: readonly CidText[],
): Promise<Uint8Array> {
  return Uint8Array.from(await lookUpHoldings(cids, holding), (each) => HOLDINGS.indexOf(each))
}

import type { ConnectGraph, PeerId } from '@cluster/interface'

/** Two peers, and whether each of them reaches the other. */
export interface Link {
  readonly from: PeerId
  readonly to: PeerId
  readonly isSeen: boolean
  readonly isSeenBack: boolean
}

/** Returns one link for each pair of cluster peers. */
export function linksOf({ clusterLinks }: Pick<ConnectGraph, 'clusterLinks'>): readonly Link[] {
  const peers = [...clusterLinks.keys()].sort()
  const seen = new Map([...clusterLinks].map(([peer, others]) => [peer, new Set(others)]))
  const sees = (from: PeerId, to: PeerId) => seen.get(from)?.has(to) ?? false
  return peers.flatMap((from, i) =>
    peers.slice(i + 1).map((to) => ({ from, to, isSeen: sees(from, to), isSeenBack: sees(to, from) })),
  )
}

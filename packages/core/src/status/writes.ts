import { distinctReplicas, type PeerId, type PeerOverview, type WriteCapacity } from '@cluster/interface'
import type { ClusterSettings, ConsensusPolicy } from '@cluster/peer-kit'
import type { Holdings } from '../holdings/service.ts'
import type { Placement } from '../placement/index.ts'

export interface WritesDeps {
  readonly settings: Pick<ClusterSettings, 'replicationFactorMin' | 'replicationFactorMax'>
  readonly policy: Pick<ConsensusPolicy, 'distrusts' | 'needsQuorum'>
  readonly holdings: Pick<Holdings, 'reports' | 'verdicts'>
  readonly placement: Pick<Placement, 'bestCandidates'>
  readonly capacity: { isFull(peer: PeerId): boolean }
}

/** What an upload at the default replication factors needs, and how many of the `peers` could take it. */
export function writeCapacityOf(deps: WritesDeps, peers: readonly PeerOverview[]): WriteCapacity {
  const { settings, policy, holdings, placement, capacity } = deps
  const { replicationFactorMin, replicationFactorMax } = settings
  const { verdicts, reports } = holdings
  const shared = verdicts.sharedNodes()
  const nodesOf = (ids: readonly PeerId[]) => distinctReplicas(ids, (peer) => shared.get(peer)).length
  const up = peers.filter(({ error }) => error === '')
  const isEverywhere = replicationFactorMin < 0
  const everyPeer = verdicts.expectedPeers({ allocations: [] })
  const candidates = isEverywhere ? everyPeer : placement.bestCandidates(Math.max(1, peers.length))
  const eligible = up.flatMap(({ peer, ipfsError, state }) =>
    ipfsError === '' && state !== 'leaving' && !capacity.isFull(peer) && candidates.includes(peer) ? peer : [],
  )
  const isFollower = (peer: PeerId) => {
    const report = reports.get(peer)
    return report?.isReachable === true && report.kind === 'current' && report.role === 'none'
  }
  const writers = up.filter(({ peer }) => !policy.distrusts(peer) && !isFollower(peer)).length
  return {
    replicationFactorMin,
    replicationFactorMax,
    requiredReplicas: isEverywhere ? Math.max(1, Math.min(2, nodesOf(everyPeer))) : replicationFactorMin,
    eligiblePeers: nodesOf(eligible),
    ...(!policy.needsQuorum && { writers }),
  }
}

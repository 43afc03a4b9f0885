/** Applies `replicationOf` to the statuses of pins, with what only a peer knows: who is absent, and who is trusted. */

import {
  type GlobalPinInfo,
  isAllocatedTo,
  isEverywhere,
  type PeerId,
  type PeerSet,
  type Pin,
  type Replica,
  type Replication,
  replicaOf,
  replicationOf,
  type StateReader,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { minimumOf } from '../holdings/observed.ts'
import type { ReplicaObserver } from '../holdings/observer.ts'
import { needsReplicas } from '../holdings/suspects.ts'
import type { PeerNames } from '../membership/peers/index.ts'
import type { HealthMonitor } from './health.ts'

export interface ReplicationDeps {
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly replicas: ReplicaObserver
  readonly isConnected: (peer: PeerId) => boolean
}

type PeerReplica = Replica & { readonly peer: PeerId }

const knownPeers = ({ peerSet, policy }: ReplicationDeps): readonly PeerId[] => [
  ...peerSet.storagePeers(),
  ...(policy.sync.offlinePeers?.() ?? []),
]

function replicasOf(deps: ReplicationDeps, pin: Pin, { peerMap }: GlobalPinInfo, since?: UnixNanos): PeerReplica[] {
  const { policy, peerNames, replicas } = deps
  const on = (peer: PeerId): PeerReplica => {
    const status = peerMap.get(peer)
    if (status !== undefined) return { ...replicaOf(peer, status, since), peer }
    // Without a membership, a peer is connected before its first ping adds it to the peer set.
    const isAwaited = peerMap.size < 2 && deps.isConnected(peer) && !replicas.reports.get(peer)?.isRefused
    return { peer, name: peerNames.nameOf(peer) || peer, state: isAwaited ? 'queued' : 'unreachable' }
  }
  if (!isEverywhere(pin)) return pin.allocations.map(on)
  // Strangers come and go, so nothing waits for them.
  return knownPeers(deps)
    .map(on)
    .filter(({ peer, state }) => state === 'pinned' || !policy.distrusts(peer))
}

export function replicationByStatus(deps: ReplicationDeps, pin: Pin, info: GlobalPinInfo): Replication {
  const replication = replicationOf(minimumOf(pin), replicasOf(deps, pin, info, pin.timestamp))
  return replication.isStored ? replication : { ...replication, isStored: isStored(deps, pin, info) }
}

/** Also counts the replicas that unreachable peers have confirmed, and those that former peers keep while the pin moves. */
function isStored(deps: ReplicationDeps, pin: Pin, info: GlobalPinInfo): boolean {
  const all = replicasOf(deps, pin, info)
  const { reports, lastConfirmed } = deps.replicas
  for (const [peer, report] of reports)
    if (!isAllocatedTo(pin, peer) && report.stateOf(pin) === 'retained')
      all.push({ peer, name: peer, state: 'pinned', node: report.ipfsId })
  const isHeld = ({ peer, state }: PeerReplica) => state === 'unreachable' && lastConfirmed.held(peer, pin)
  return replicationOf(
    minimumOf(pin),
    all.map((each) => (isHeld(each) ? { ...each, state: 'pinned' } : each)),
  ).isStored
}

/** Whether a pin is replicated, also on its trusted peers alone. A stranger's word is no reason to delete anything. */
export function isReplicatedOnTrusted(deps: ReplicationDeps, pin: Pin, info: GlobalPinInfo): boolean {
  const all = replicasOf(deps, pin, info, pin.timestamp)
  const trusted = all.filter(({ peer }) => !deps.policy.distrusts(peer))
  const minimum = isEverywhere(pin) ? -1 : pin.replicationFactorMin
  if (replicationOf(minimum, all).status !== 'pinned') return false
  return trusted.length === 0 || replicationOf(Math.min(minimum, trusted.length), trusted).status === 'pinned'
}

/** Implements the option `withReplication` of `ClusterApi.statusAll`. Healthy pins are not read from the pinset. */
export async function* withReplication(
  deps: ReplicationDeps,
  health: HealthMonitor,
  lists: AsyncIterable<readonly GlobalPinInfo[]>,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const judged = async (info: GlobalPinInfo): Promise<GlobalPinInfo | []> => {
    const pin = await deps.state.get(info.cid)
    if (pin === undefined) return info
    return needsReplicas(pin) ? { ...info, replication: replicationByStatus(deps, pin, info) } : []
  }
  for await (const infos of lists) {
    const known = knownPeers(deps)
    const isHealthy = (info: GlobalPinInfo) =>
      !health.wasUnderReplicated(info) &&
      (isEverywhere(info) ? known : info.allocations).every(
        (peer) => info.peerMap.get(peer)?.status === TrackerStatus.pinned,
      )
    yield (await Promise.all(infos.map((info) => (isHealthy(info) ? info : judged(info))))).flat()
  }
}

import type { LocalPeer } from '../../common/rpc/remote-peers.ts'
import { localPeerOf } from '../local-peer.ts'
import { Tasks } from '../tasks.ts'
import type { CapacityParts } from './capacity.ts'
import type { CommonParts } from './common.ts'
import type { Features } from './features.ts'
import type { MembershipParts } from './membership.ts'
import type { ReplicationParts } from './replication.ts'
import type { ServiceParts } from './services/services.ts'
import type { StorageParts } from './storage.ts'

export interface FacadeInputs {
  readonly common: CommonParts
  readonly capacity: CapacityParts
  readonly membership: MembershipParts
  readonly storage: StorageParts
  readonly replication: ReplicationParts
  readonly services: ServiceParts
}

export function wireTasks(inputs: FacadeInputs): Tasks {
  const { self, clock, settings, logger, peerSet } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, monitor, peerNames } = inputs.membership
  const { gatedTracker, checker } = inputs.storage
  const { replicas, connectivity } = inputs.replication
  const { monitoring, historyMaintenance, placement, status, pins, accounts, reclaimer } = inputs.services
  return new Tasks({
    tracker: gatedTracker,
    self,
    settings,
    peerSet,
    capacity,
    adminStates,
    monitor,
    peerNames,
    checker,
    replicas,
    connectivity,
    monitoring,
    historyMaintenance,
    placement,
    status,
    pins,
    accounts,
    reclaimer,
    clock,
    logger,
  })
}

/** The API for other peers. */
export function wireLocalPeer(inputs: FacadeInputs, features: Features): LocalPeer {
  const { self, version, clock, host, consensus, credentials, releases, gatedPinset, policy, needs } = inputs.common
  const { capacity } = inputs.capacity
  const { links, backupGuard } = inputs.membership
  const { blockStore, gatedTracker, adoption, checker, watchedIpfs } = inputs.storage
  const { replicas } = inputs.replication
  const { peers, monitoring, placement, blocks } = inputs.services
  const { accounts, peersDeps, undoDeps, gcDeps } = inputs.services
  return localPeerOf(
    {
      state: gatedPinset,
      ipfs: watchedIpfs,
      tracker: gatedTracker,
      store: blockStore,
      orphans: adoption,
      self,
      version,
      policy,
      consensus,
      credentials,
      releases,
      nodes: backupGuard.nodes,
      needs,
      host,
      capacity,
      links,
      checker,
      replicas,
      peers,
      monitoring,
      placement,
      blocks,
      accounts,
      peersDeps,
      undoDeps,
      gcDeps,
      clock,
    },
    features,
  )
}

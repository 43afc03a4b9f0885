import type { Startable } from '@cluster/interface'
import type { LocalPeer } from '@cluster/peer-kit/rpc'
import { type Cluster, clusterOf } from '../cluster.ts'
import { localPeerOf } from '../local-peer.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import { Tasks } from '../tasks.ts'
import { type CapacityParts, wireCapacity } from './capacity.ts'
import { type CommonParts, type Opened, wireCommon } from './common.ts'
import { featuresOf } from './features.ts'
import { type MembershipParts, wireMembership } from './membership.ts'
import { type ReplicationParts, wireReplication } from './replication.ts'
import { type ServiceParts, wireServices } from './services/services.ts'
import { type StorageParts, wireStorage } from './storage.ts'

/** The parts of all groups. No two of them have the same name. */
export interface Parts
  extends CommonParts,
    CapacityParts,
    MembershipParts,
    StorageParts,
    ReplicationParts,
    ServiceParts {
  readonly tasks: Tasks
}

export interface WiredPeer {
  readonly parts: Parts
  readonly cluster: Cluster
  readonly local: LocalPeer
  /** Stops passing the changes of the pinset to the parts. */
  readonly unsubscribe: () => void
  /** The background tasks, in the order in which they start. */
  readonly background: readonly Startable[]
  /** What serves streams that must end before the session does. */
  readonly streams: readonly { stop(): unknown }[]
  /** What works even if the tasks never start, in the order in which it stops. */
  readonly rest: readonly { stop(): unknown }[]
}

/**
 * Builds the parts of a peer, and starts none. Each group takes the earlier groups that it names, and gives each of its
 * parts a list of dependencies. An earlier part reaches a later one only by an event.
 */
export async function wire(ports: PeerPorts, config: PeerSettings, opened: Opened): Promise<WiredPeer> {
  const common = wireCommon({ ports, config, opened })
  const capacity = await wireCapacity({ ports, config, common })
  const membership = wireMembership({ ports, config, common, capacity })
  const storage = wireStorage({ ports, config, common, capacity, membership })
  const replication = wireReplication({ ports, config, common, membership, storage })
  const stored = [
    membership.adminStates,
    membership.admissions,
    membership.peerNames,
    membership.backupGuard,
    common.steadyClock,
    common.replicationSetting,
    storage.verified,
    storage.checker,
    replication.holdings.lastConfirmed,
    replication.holdings.onceStored,
  ]
  for (const part of stored) await part.load()
  // Also a peer that never catches up must remember what has expired.
  common.steadyClock.saveWith(ports.workers)
  const services = wireServices({ ports, common, capacity, membership, storage, replication })
  const parts = { ...common, ...capacity, ...membership, ...storage, ...replication, ...services }
  const features = featuresOf(parts)
  const tasks = new Tasks({ ...parts, tracker: storage.gatedTracker })
  return {
    parts: { ...parts, tasks },
    cluster: clusterOf(parts, features, tasks),
    unsubscribe: followPinset(parts),
    local: localPeerOf(parts, features),
    background: [storage.adoption ?? [], storage.ungatedTracker, tasks].flat(),
    streams: [common.changes, services.accounts],
    rest: [
      membership.trustedNodes,
      membership.admissions,
      membership.backupGuard,
      services.publishing,
      storage.checker,
      storage.verified,
      replication.holdings.lastConfirmed,
      replication.holdings.onceStored,
      services.reclaimer,
      capacity.capacity,
      membership.monitor,
      membership.adminStates,
      common.steadyClock,
    ],
  }
}

function followPinset(parts: Omit<Parts, 'tasks'>): () => void {
  const { traced, pinset, capacity, blockStore, ungatedTracker, publishing } = parts
  return pinset.onChange((applied) => {
    parts.replicationSetting.apply(applied)
    traced?.forgetFormer(applied)
    capacity.apply(applied)
    publishing.apply(applied)
    ungatedTracker.apply(applied)
    blockStore.apply(applied)
  })
}

import { LastConfirmed } from '../../holdings/last-confirmed.ts'
import { ReplicaObserver } from '../../holdings/observer.ts'
import { Connectivity } from '../../membership/peers/index.ts'
import { BalancedAllocator } from '../../placement/allocator/balanced.ts'
import { InFlight } from '../../placement/allocator/in-flight.ts'
import type { AllocationDeps } from '../../placement/deps.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CommonParts } from './common.ts'
import type { MembershipParts } from './membership.ts'
import type { StorageParts } from './storage.ts'

export interface ReplicationInputs {
  readonly ports: Pick<PeerPorts, 'confirmations'>
  readonly config: Pick<PeerSettings, 'allocateBy'>
  readonly common: CommonParts
  readonly membership: MembershipParts
  readonly storage: StorageParts
}

export interface ReplicationParts extends Pick<AllocationDeps, 'inFlight' | 'metricsTimedOutAt' | 'awaitedOutages'> {
  readonly allocator: BalancedAllocator
  readonly replicas: ReplicaObserver
  readonly connectivity: Connectivity
}

/** The view of all peers' replicas and links, and the state from which pins are allocated. */
export function wireReplication(inputs: ReplicationInputs): ReplicationParts {
  const { self, clock, random, remote, host, isConnected, settings, logger } = inputs.common
  const { consensus, history, peerSet, pinset, gatedPinset, policy, rawIpfs } = inputs.common
  const { adminStates, identity, monitor } = inputs.membership
  const { reports, remoteReplicas, ungatedTracker, checker } = inputs.storage
  const allocator = new BalancedAllocator(inputs.config.allocateBy, random)
  const replicas = new ReplicaObserver({
    self,
    state: gatedPinset,
    log: pinset,
    ipfs: rawIpfs,
    tracker: ungatedTracker,
    policy,
    settings,
    peerSet,
    identity,
    adminStates,
    monitor,
    checker,
    allocator,
    reports,
    lastConfirmed: new LastConfirmed({ confirmations: inputs.ports.confirmations, logger }),
    remoteReplicas,
    remote,
    isConnected,
    clock,
  })
  const connectivity = new Connectivity({ self, settings, peerSet, consensus, monitor, replicas, host, clock })
  history.onEntersOrLeaves((cid, pin) => replicas.lastSeen.changed(cid, pin))
  history.onPin((pin, before) => replicas.lastConfirmed.written(pin, before))
  return {
    allocator,
    replicas,
    connectivity,
    inFlight: new InFlight(clock),
    metricsTimedOutAt: new Map(),
    awaitedOutages: new Map(),
  }
}

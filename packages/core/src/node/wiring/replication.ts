import { LastConfirmed } from '../../holdings/last-confirmed.ts'
import { OnceStored } from '../../holdings/once-stored.ts'
import { OwnHoldings } from '../../holdings/own-holdings.ts'
import { Holdings } from '../../holdings/service.ts'
import { hasContentToHandOver } from '../../holds/index.ts'
import { Connectivity } from '../../membership/peers/index.ts'
import { BalancedAllocator } from '../../placement/allocator/balanced.ts'
import { InFlight } from '../../placement/allocator/in-flight.ts'
import type { AllocationDeps } from '../../placement/deps.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CommonParts } from './common.ts'
import type { MembershipParts } from './membership.ts'
import type { StorageParts } from './storage.ts'

export interface ReplicationInputs {
  readonly ports: Pick<PeerPorts, 'files'>
  readonly config: Pick<PeerSettings, 'allocateBy'>
  readonly common: CommonParts
  readonly membership: MembershipParts
  readonly storage: StorageParts
}

export interface ReplicationParts extends Pick<AllocationDeps, 'inFlight' | 'metricsTimedOutAt' | 'awaitedOutages'> {
  readonly allocator: BalancedAllocator
  readonly ownHoldings: OwnHoldings
  readonly holdings: Holdings
  readonly connectivity: Connectivity
}

/** The view of all peers' replicas and links, and the state from which pins are allocated. */
export function wireReplication(inputs: ReplicationInputs): ReplicationParts {
  const { self, clock, random, remote, host, isConnected, isDisconnected, settings, logger } = inputs.common
  const { consensus, history, peerSet, pinset, gatedPinset, policy, needs, rawIpfs } = inputs.common
  const { adminStates, identity, links, monitor, peerNames } = inputs.membership
  const { reports, ungatedTracker, gatedTracker, checker, holds, adoption, watchedIpfs } = inputs.storage
  const allocator = new BalancedAllocator(inputs.config.allocateBy, random)
  const ownHoldings = new OwnHoldings({
    state: gatedPinset,
    ipfs: watchedIpfs,
    tracker: gatedTracker,
    checker,
    holds,
    orphans: adoption,
    links,
    hasContentToHandOver: (pin, options) => hasContentToHandOver({ ipfs: watchedIpfs, checker, needs }, pin, options),
    logger,
  })
  const holdings = new Holdings({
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
    peerNames,
    allocator,
    reports,
    lastConfirmed: new LastConfirmed({ files: inputs.ports.files, logger }),
    onceStored: new OnceStored({ files: inputs.ports.files, clock, logger }),
    own: ownHoldings,
    remote,
    isConnected,
    isDisconnected,
    clock,
    logger,
  })
  const connectivity = new Connectivity({ self, settings, peerSet, consensus, monitor, holdings, host, clock })
  history.onEntersOrLeaves((cid, pin) => holdings.lastSeen.changed(cid, pin))
  history.onPin((pin, before) => holdings.lastConfirmed.written(pin, before))
  history.onPin((pin, before) => holdings.onceStored.written(pin, before))
  return {
    allocator,
    ownHoldings,
    holdings,
    connectivity,
    inFlight: new InFlight(clock),
    metricsTimedOutAt: new Map(),
    awaitedOutages: new Map(),
  }
}

import type { PeerService } from '../../../membership/peers/index.ts'
import { Placement } from '../../../placement/index.ts'
import type { ServiceInputs } from './inputs.ts'

/** Allocates and moves pins. */
export function wirePlacement(inputs: ServiceInputs, peers: PeerService): Placement {
  const { self, clock, remote, addresses, isConnected, isDisconnected, settings, logger, consensus } = inputs.common
  const { history, peerSet, gatedPinset, changes, policy, needs, failureLog, host } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, admissions, monitor } = inputs.membership
  const { blockStore, gatedTracker, watchedIpfs } = inputs.storage
  const { allocator, holdings, connectivity, inFlight, metricsTimedOutAt, awaitedOutages } = inputs.replication
  return new Placement({
    // To allocate a pin:
    self,
    settings,
    peerSet,
    adminStates,
    connectivity,
    allocator,
    inFlight,
    monitor,
    capacity,
    holdings,
    metricsTimedOutAt,
    awaitedOutages,
    remote,
    isConnected,
    isDisconnected,
    clock,
    logger,
    // To move one, also:
    state: gatedPinset,
    ipfs: watchedIpfs,
    policy,
    consensus,
    needs,
    // To remove a peer, also:
    tracker: gatedTracker,
    peers,
    admissions,
    host,
    addresses,
    history,
    changes,
    failureLog,
    workers: inputs.common.workers,
    uploadsFinished: (options) => blockStore.uploadsFinished(options),
  })
}

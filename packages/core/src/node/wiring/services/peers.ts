import { MonitorService } from '../../../membership/monitor/index.ts'
import type { PeersDeps } from '../../../membership/peers/deps.ts'
import { PeerService } from '../../../membership/peers/index.ts'
import { skippedTasksOf } from '../../../membership/peers/liveness.ts'
import { appointeeOf } from '../../../placement/reconciler/coordinator.ts'
import type { ServiceInputs } from './inputs.ts'

export interface PeerParts {
  readonly peers: PeerService
  readonly peersDeps: PeersDeps
  readonly monitoring: MonitorService
}

/** The services that report on the members and their metrics. */
export function wirePeers(inputs: ServiceInputs): PeerParts {
  const { self, version, clock, remote, addresses, host } = inputs.common
  const { isConnected, settings, logger, consensus, peerSet, policy } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, admissions, identity, informers, monitor, peerNames, backupGuard } = inputs.membership
  const { gatedTracker, watchedIpfs } = inputs.storage
  const { holdings, connectivity } = inputs.replication
  const peersDeps: PeersDeps = {
    self,
    version,
    ipfs: watchedIpfs,
    policy,
    identity,
    peerSet,
    holdings,
    consensus,
    adminStates,
    admissions,
    peerNames,
    backupGuard,
    monitor,
    addresses,
    host,
    remote,
    isConnected,
    clock,
    logger,
  }
  const peers = new PeerService(peersDeps)
  const monitoring = new MonitorService({
    self,
    ipfs: watchedIpfs,
    tracker: gatedTracker,
    consensus,
    policy,
    peerSet,
    adminStates,
    identity,
    capacity,
    informers,
    monitor,
    remote,
    isConnected,
    pingIntervalMs: settings.monitorPingIntervalMs,
    leavesToOthers: () => skippedTasksOf(policy),
    isInSync: () => holdings.reporter.isInSync,
    linksReport: () => ({
      ...connectivity.report(),
      coordinator: appointeeOf({ self, holdings, policy, consensus, connectivity }),
    }),
    workers: inputs.common.workers,
    clock,
    logger,
  })
  return { peers, peersDeps, monitoring }
}

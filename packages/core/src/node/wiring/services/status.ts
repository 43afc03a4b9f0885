import type { AccountServiceDeps } from '@cluster/account-service'
import { StatusService } from '../../../status/index.ts'
import type { StatusDeps } from '../../../status/service.ts'
import { SlowPeers } from '../../../status/slow-peers.ts'
import type { ServiceInputs } from './inputs.ts'

export function wireStatus(
  inputs: ServiceInputs,
  {
    monitoring,
    placement,
    following,
  }: Pick<StatusDeps, 'monitoring' | 'placement'> & Pick<AccountServiceDeps, 'following'>,
): StatusService {
  const { self, version, clock, remote, host, settings } = inputs.common
  const { logger, consensus, history, peerSet, gatedPinset, policy, failureLog } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, identity, monitor, peerNames, backupGuard } = inputs.membership
  const { holds, gatedTracker, adoption, checker, watchedIpfs } = inputs.storage
  const { allocator, holdings, connectivity } = inputs.replication
  return new StatusService({
    self,
    version,
    state: gatedPinset,
    ipfs: watchedIpfs,
    tracker: gatedTracker,
    holds,
    settings,
    policy,
    consensus,
    history,
    peerSet,
    capacity,
    identity,
    adminStates,
    monitor,
    peerNames,
    backupGuard,
    checker,
    adoption,
    allocator,
    holdings,
    connectivity,
    monitoring,
    placement,
    following,
    healthFacts: inputs.ports.healthFacts,
    slowPeers: new SlowPeers(clock),
    host,
    remote,
    failureLog,
    workers: inputs.common.workers,
    clock,
    logger,
  })
}

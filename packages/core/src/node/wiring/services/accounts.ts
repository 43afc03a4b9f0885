import type { AccountServiceDeps } from '../../../accounts/deps.ts'
import { AccountService } from '../../../accounts/index.ts'
import { claimHandlers } from '../../../claims/index.ts'
import type { MembershipParts } from '../membership.ts'
import type { ServiceInputs } from './inputs.ts'

export function wireAccounts(
  inputs: ServiceInputs,
  {
    placement,
    status,
    pins,
    sites,
    following,
  }: Pick<AccountServiceDeps, 'placement' | 'status' | 'pins' | 'sites' | 'following'>,
): AccountService {
  const { self, version, clock, random, remote, isConnected, settings, logger, consensus, history } = inputs.common
  const { credentials, peerSet, gate, pinset, gatedPinset, view, changes, policy, steadyClock } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, monitor, peerNames, backupGuard } = inputs.membership
  const { reader, sender, gatedTracker, watchedIpfs } = inputs.storage
  const deps: AccountServiceDeps & Pick<MembershipParts, 'backupGuard'> = {
    self,
    version,
    state: gatedPinset,
    ipfs: watchedIpfs,
    tracker: gatedTracker,
    pinset,
    view,
    changes,
    settings,
    policy,
    consensus,
    peerSet,
    history,
    credentials,
    capacity,
    adminStates,
    monitor,
    peerNames,
    backupGuard,
    isConnected,
    replicas: inputs.replication.replicas,
    sender,
    reader,
    placement,
    status,
    pins,
    sites,
    following,
    claims: (caller) => claimHandlers(deps, caller),
    whenReadable: (options) => gate.pass(options),
    remote,
    random,
    workers: inputs.common.workers,
    clock,
    steadyClock,
    logger,
  }
  return new AccountService(deps)
}

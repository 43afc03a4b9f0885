import { type DefaultsDeps, PinService, type PinsDeps, ReplicationDefaults } from '../../../claims/index.ts'
import type { ServiceInputs } from './inputs.ts'

export interface PinParts {
  readonly pins: PinService
  readonly pinsDeps: PinsDeps
}

export function wirePins(
  inputs: ServiceInputs,
  { placement, status, undo }: Pick<PinsDeps, 'placement' | 'status' | 'undo'>,
): PinParts {
  const { self, clock, remote, settings, logger, consensus, history } = inputs.common
  const { peerSet, gatedPinset, view, changes, policy, steadyClock, accessClock } = inputs.common
  const { capacity } = inputs.capacity
  const { monitor, peerNames, backupGuard, admissions } = inputs.membership
  const { reader, watchedIpfs } = inputs.storage
  const deps: PinsDeps = {
    admissions,
    backupGuard,
    pinsetBackups: inputs.ports.pinsetBackups ?? (async () => []),
    self,
    state: gatedPinset,
    ipfs: watchedIpfs,
    view,
    changes,
    settings,
    policy,
    consensus,
    peerSet,
    history,
    capacity,
    removalThrottle: inputs.capacity.operations.throttles.removals,
    peerNames,
    reader,
    holdings: inputs.replication.holdings,
    monitor,
    placement,
    status,
    undo,
    remote,
    clock,
    steadyClock,
    accessClock,
    logger,
  }
  return { pins: new PinService(deps), pinsDeps: deps }
}

export function wireDefaults(
  inputs: ServiceInputs,
  { bulk, administrator, status, placement }: Pick<DefaultsDeps, 'bulk' | 'administrator' | 'status' | 'placement'>,
): ReplicationDefaults {
  const { self, clock, remote, logger, consensus, history, policy, isRestart, replicationSetting } = inputs.common
  return new ReplicationDefaults({
    bulk,
    records: { self, consensus, policy, history, isRestart, clock, logger },
    administrator,
    setting: replicationSetting,
    status,
    placement,
    capacity: inputs.capacity.capacity,
    ipfs: inputs.storage.watchedIpfs,
    remote,
  })
}

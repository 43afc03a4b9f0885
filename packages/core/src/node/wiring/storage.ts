import { createStorage, type ReplicaStorage } from '@cluster/replica'
import { ReplicaGuard } from '../../holdings/guard.ts'
import { nearestOf } from '../../holdings/nearest.ts'
import { Probe } from '../../holdings/probe.ts'
import { LatestReports } from '../../holdings/report.ts'
import { Downloads, HoldRegistry, type PinHoldsDeps, pinHolds, ReplicaRetention } from '../../holds/index.ts'
import { trackerBehind } from '../gated-tracker.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CapacityParts } from './capacity.ts'
import type { CommonParts } from './common.ts'
import type { MembershipParts } from './membership.ts'

export interface StorageInputs {
  readonly ports: Pick<PeerPorts, 'logger' | 'ledger' | 'verified' | 'adoption' | 'files'>
  readonly config: Pick<PeerSettings, 'tracker'>
  readonly common: CommonParts
  readonly capacity: CapacityParts
  readonly membership: MembershipParts
}

export interface StorageParts extends ReplicaStorage {
  readonly holds: HoldRegistry
  readonly downloads: Downloads
  readonly reports: LatestReports
}

/** The blocks and pins of this peer's IPFS node, and the holds and holdings that it asks before it drops a replica. */
export function wireStorage(inputs: StorageInputs): StorageParts {
  const { ports } = inputs
  const { self, clock, random, remote, isConnected, settings, logger, workers, consensus, history } = inputs.common
  const { peerSet, members, others, gate, pinset, gatedPinset, view, policy, needs, failureLog } = inputs.common
  const { operations, autoGc, guardedIpfs, removal } = inputs.capacity
  const { adminStates, identity, monitor, links, backupGuard } = inputs.membership
  const holds = new HoldRegistry(inputs.common.rawIpfs)
  const probe = new Probe({ self, remote, clock })
  const ipfs = { ...guardedIpfs, unpin: removal.unpin }
  const storage = createStorage({
    ...inputs.capacity,
    self,
    stores: ports,
    files: ports.files,
    config: inputs.config.tracker,
    settings,
    ipfs: inputs.common.rawIpfs,
    history,
    consensus,
    policy,
    needs,
    gatedPinset,
    view,
    gated: (tracker) => trackerBehind(gate, tracker),
    holds,
    retentionOf: ({ ledger, blockStore }) =>
      new ReplicaRetention({ holds, state: pinset, ipfs, store: blockStore, ledger, autoGc, policy }),
    holdings: { members: nearestOf(members, self), holdings: (...args) => probe.holdings(...args) },
    fetchRefusal: (cid) => backupGuard.fetchRefusal(cid),
    isLeaving: () => adminStates.has('leave', self) || !members().includes(self),
    peerSet,
    members,
    others,
    isConnected,
    identity,
    monitor,
    links,
    remote,
    failureLog,
    workers,
    random,
    clock,
    logger,
    trackerLogger: ports.logger.child('pintracker'),
  })
  const { ledger, adoption, ungatedTracker } = storage
  const reports = new LatestReports()
  const handover = handoverOf(inputs, probe, reports)
  const deps = { self, ledger, needs, grace: history.grace, orphans: adoption, operations, policy, ipfs, handover }
  for (const source of pinHolds(deps)) holds.register(source)
  links.onConnected(() => ungatedTracker.restartSearches())
  ungatedTracker.events.on('ipfsBack', () => links.connectNow())
  return { ...storage, holds, downloads: new Downloads(clock), reports }
}

/** A handover counts only the replicas of other peers, so its guard needs no tracker. */
function handoverOf(inputs: StorageInputs, probe: Probe, reports: LatestReports): PinHoldsDeps['handover'] {
  const { self, clock, others, policy } = inputs.common
  const { adminStates, identity } = inputs.membership
  const guard = new ReplicaGuard({ self, members: others, probe, reports, identity, adminStates, policy, clock })
  return (pin, options) => guard.confirm(pin, { ...options, dropping: [self] })
}

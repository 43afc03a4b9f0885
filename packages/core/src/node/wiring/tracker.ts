import { dagSizesOn } from '@cluster/peer-kit/rpc'
import type { ControlledTracker } from '@cluster/replica'
import { Adoption, removedCids, StatePinTracker, searchRefusal } from '@cluster/replica'
import { ReplicaGuard } from '../../holdings/guard.ts'
import { nearestOf } from '../../holdings/nearest.ts'
import { Probe } from '../../holdings/probe.ts'
import { LatestReports } from '../../holdings/report.ts'
import { type PinHoldsDeps, pinHolds, ReplicaRetention } from '../../holds/index.ts'
import { trackerBehind } from '../gated-tracker.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { BlockParts } from './blocks.ts'
import type { CapacityParts } from './capacity.ts'
import type { CommonParts } from './common.ts'
import type { MembershipParts } from './membership.ts'

export interface TrackerInputs {
  readonly ports: Pick<PeerPorts, 'logger' | 'adoption'>
  readonly config: Pick<PeerSettings, 'tracker'>
  readonly common: CommonParts
  readonly capacity: CapacityParts
  readonly membership: MembershipParts
}

export interface TrackerParts {
  readonly reports: LatestReports
  readonly ungatedTracker: StatePinTracker
  /** The tracker as users and other peers ask it: it waits until this peer has caught up. */
  readonly gatedTracker: ControlledTracker
  readonly adoption: Adoption | undefined
}

/** The tracker, and the parts that it asks before it searches for content or drops a replica. */
export function wireTracker(inputs: TrackerInputs, blocks: BlockParts): TrackerParts {
  const { ports, config } = inputs
  const { self, clock, remote, consensus, history, members } = inputs.common
  const { others, gate, pinset, view, policy, needs, rawIpfs } = inputs.common
  const { operations, autoGc, guardedIpfs, removal } = inputs.capacity
  const { identity, links } = inputs.membership
  const { holds, ledger, reader, blockStore } = blocks
  const probe = new Probe({ self, remote, clock })
  const ipfs = { ...guardedIpfs, unpin: removal.unpin }
  const retention = new ReplicaRetention({ holds, state: pinset, ipfs, store: blockStore, ledger, autoGc, policy })
  const logger = ports.logger.child('pintracker')
  // Without a log, the other peers are unknown at the start.
  const isOnlyMember = () => !policy.startsUnsynced && others().length === 0
  // The disk may have lost a write, or the directory may be an old copy, and no other peer would bring that write back.
  const mayHaveLostWrites = () => policy.commitsAlone || isOnlyMember()
  const ungatedTracker = new StatePinTracker(operations, {
    self,
    identity,
    state: pinset,
    ipfs: guardedIpfs,
    ledger,
    retention,
    grace: history.grace,
    needs,
    searchRefusal: (cid) => searchRefusal({ state: pinset, consensus, policy }, cid),
    policy,
    removedCids: async () => (mayHaveLostWrites() ? removedCids({ history, ledger, view }, {}) : undefined),
    sources: {
      members: nearestOf(members, self),
      holdings: (...args) => probe.holdings(...args),
      sizes: (...args) => dagSizesOn(remote, ...args),
      connect: (peer, options) => links.connectTo(peer, options),
      copiesOf: (pin) => reader.copiesOf(pin),
      forPinning: (...args) => reader.forPinning(...args),
      fetchDags: (...args) => blockStore.fetchDags(...args),
    },
    config: config.tracker,
    clock,
    logger,
  })
  const adoption =
    ports.adoption &&
    new Adoption({
      self,
      store: ports.adoption,
      state: pinset,
      ipfs: rawIpfs,
      tracker: ungatedTracker,
      ledger,
      grace: history.grace,
      others,
      policy,
      remote,
      mayHaveLostWrites,
      clusterId: () => consensus.status().cluster,
      keepsUnnamedPins: config.tracker.keepsUnnamedPins ?? false,
      goStoppedAt: config.tracker.goStoppedAt,
      clock,
      logger,
    })
  const reports = new LatestReports()
  const handover = handoverOf(inputs, probe, reports)
  const holding = { self, ledger, needs, grace: history.grace, orphans: adoption, operations, policy, ipfs, handover }
  for (const source of pinHolds(holding)) holds.register(source)
  return { reports, ungatedTracker, gatedTracker: trackerBehind(gate, ungatedTracker), adoption }
}

/** A handover counts only the replicas of other peers, so its guard needs no tracker. */
function handoverOf(inputs: TrackerInputs, probe: Probe, reports: LatestReports): PinHoldsDeps['handover'] {
  const { self, clock, others, policy } = inputs.common
  const { adminStates, identity } = inputs.membership
  const guard = new ReplicaGuard({ self, members: others, probe, reports, identity, adminStates, policy, clock })
  return (pin, options) => guard.confirm(pin, { ...options, dropping: [self] })
}

import { sourcesOf } from '../../membership/peers/index.ts'
import { ReplicaGuard } from '../../replication/replicas/guard.ts'
import { RemoteReplicas } from '../../replication/replicas/remote-replicas.ts'
import { LatestReports } from '../../replication/replicas/report.ts'
import { ReplicaRetention } from '../../replication/retention/index.ts'
import { Adoption } from '../../storage/adoption/adoption.ts'
import { BlockReader, BlockSender, BlockStore, ReplicaChecker, VerifiedBlocks } from '../../storage/blocks/index.ts'
import { removedCids } from '../../storage/history/removed-cids.ts'
import { SearchPolicy } from '../../storage/search/policy.ts'
import { Ledger } from '../../storage/tracker/ledger.ts'
import { StatePinTracker } from '../../storage/tracker/pin-tracker.ts'
import { gatedTracker } from '../gated-tracker.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { WithMembership } from './membership.ts'

/** Adds the blocks and pins of this peer's IPFS node, and their checks. */
export function wireStorage(ports: PeerPorts, config: PeerSettings, earlier: WithMembership) {
  const parts = wireTracker(ports, config, wireBlocks(ports, earlier))
  const { ungatedTracker, reader, links } = parts
  const checker = new ReplicaChecker({
    ...parts,
    store: ports.scrub,
    ipfs: ports.ipfs,
    trackerEvents: ungatedTracker.events,
  })
  reader.onLocalMiss((block) => checker.reportBadBlock(block))
  links.onConnected(() => ungatedTracker.restartSearches())
  ungatedTracker.events.on('ipfsBack', () => links.connectNow())
  return { ...parts, checker }
}

export type WithStorage = ReturnType<typeof wireStorage>

function wireBlocks(ports: PeerPorts, earlier: WithMembership) {
  const { self, members, adminStates, capacity, ipfs } = earlier
  const ledger = new Ledger(ports.ledger, earlier.consensus.pinset)
  const verified = new VerifiedBlocks({ ...earlier, ipfs: ports.ipfs, store: ports.verified })
  const store = new BlockStore({
    ...earlier,
    ledger,
    verified,
    state: earlier.pinset,
    ipfs: { ...ports.ipfs, blockPut: ipfs.blockPut },
    isLeaving: () => adminStates.has('leave', self) || !members().includes(self),
    logger: ports.logger.child('pintracker'),
  })
  const reader = new BlockReader({
    ...earlier,
    ipfs: ports.ipfs,
    fetchBlock: (cid, options) => capacity.fetchBlock(cid, options),
  })
  return { ...earlier, ledger, verified, store, reader, sender: new BlockSender({ ...earlier, store }) }
}

/** Adds the tracker, and the parts that it asks before it searches for content or drops a replica. */
function wireTracker(ports: PeerPorts, config: PeerSettings, earlier: ReturnType<typeof wireBlocks>) {
  const { self, others, policy, links, reader } = earlier
  const reports = new LatestReports()
  const remoteReplicas = new RemoteReplicas({ ...earlier, logger: ports.logger })
  // A handover counts only the replicas of other peers, so its guard needs no tracker.
  const guard = new ReplicaGuard({ ...earlier, members: others, probe: remoteReplicas, reports })
  const ungated = {
    ...earlier,
    state: earlier.pinset,
    grace: earlier.history,
    logger: ports.logger.child('pintracker'),
  }
  const retention = new ReplicaRetention({
    ...ungated,
    handover: (pin, options) => guard.confirm(pin, { ...options, dropping: [self] }),
  })
  // Without a log, the other peers are unknown at the start.
  const isOnlyMember = () => !policy.startsUnsynced && others().length === 0
  // The disk may have lost a write, or the directory may be an old copy, and no other peer would bring that write back.
  const mayHaveLostWrites = () => policy.commitsAlone || isOnlyMember()
  const holders = sourcesOf(earlier)
  const search = new SearchPolicy(ungated)
  const ungatedTracker = new StatePinTracker(earlier.operations, {
    ...ungated,
    retention,
    search,
    removedCids: async () => (mayHaveLostWrites() ? removedCids(earlier, {}) : undefined),
    sources: {
      members: holders.members,
      holdings: holders.holdings,
      connect: (peer, options) => links.connectTo(peer, options),
      copiesOf: (pin) => reader.copiesOf(pin),
    },
    config: config.tracker,
  })
  const adoption =
    ports.adoption &&
    new Adoption({
      ...ungated,
      mayHaveLostWrites,
      store: ports.adoption,
      ipfs: ports.ipfs,
      tracker: ungatedTracker,
      clusterId: () => earlier.consensus.status().cluster,
      keepsUnnamedPins: config.tracker.keepsUnnamedPins ?? false,
      goStoppedAt: config.tracker.goStoppedAt,
    })
  const tracker = gatedTracker(ungatedTracker, earlier.gate)
  return { ...earlier, reports, remoteReplicas, search, ungatedTracker, tracker, adoption, orphans: adoption }
}

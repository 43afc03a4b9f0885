import { informersOf, ttlsOf } from '../../membership/monitor/informer/informers.ts'
import { PubSubMonitor } from '../../membership/monitor/monitor.ts'
import { AdminStates, InvitationService, OwnIdentity, pingLifetimeMs } from '../../membership/peers/index.ts'
import { PeerNames } from '../../membership/peers/peer-names.ts'
import { SwarmLinks } from '../../membership/peers/swarms.ts'
import { TrustedNodes } from '../../membership/peers/trusted-nodes.ts'
import { mayLearnOfAccounts } from '../../services/accounts/index.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { WithCapacity } from './capacity.ts'

/** Adds what this peer knows of the others, and what it measures for them. */
export function wireMembership(ports: PeerPorts, config: PeerSettings, earlier: WithCapacity) {
  const { settings, consensus, credentials, adminRecords, peerSet, capacity, operations } = earlier
  const adminStates = new AdminStates({
    ...earlier,
    records: adminRecords,
    store: ports.upkeep ?? ports.adminStates,
    isProvisional: () => mayLearnOfAccounts(consensus, credentials),
  })
  const identity = new OwnIdentity(settings.peername, earlier.ipfs, earlier.clock, earlier.logger)
  const informers = informersOf(config, {
    ...earlier,
    ipfs: ports.ipfs,
    freeBytes: ports.freeBytes,
    tracker: { pinQueueSize: () => operations.queue.pins },
    onSpace: (space) => capacity.measured(space),
    isReadOnly: () => capacity.own.isReadOnly,
    logger: ports.logger.child('diskinfo'),
  })
  const monitor = new PubSubMonitor({
    ...earlier,
    store: earlier.metricStore,
    pubsub: ports.pubsubOf(earlier.others, earlier.policy),
    codec: ports.metricCodec,
    checkIntervalMs: config.monitorCheckIntervalMs,
    ttlMs: ttlsOf(informers, pingLifetimeMs(settings.monitorPingIntervalMs)),
    isRetired: (peer) => adminRecords.isRetired(peer),
    isExcused: (peer) => adminStates.isExcused(peer),
    logger: ports.logger.child('monitor'),
  })
  const parts = { ...earlier, adminStates, identity, informers, monitor }
  const peerNames = new PeerNames({ ...parts, ownName: settings.peername, store: ports.peerNames })
  const links = new SwarmLinks({
    ...parts,
    isTrusted: (peer) => peerSet.isTrusted(peer),
    intervalMs: config.connectSwarmsIntervalMs,
    hasStalledPins: () => operations.hasStalledPins,
    logger: ports.logger.child('ipfshttp'),
  })
  const trustedNodes = new TrustedNodes({ ...parts, peerNames, ipfs: ports.ipfs, connections: ports.connections })
  return { ...parts, peerNames, links, trustedNodes, invitations: new InvitationService(parts) }
}

export type WithMembership = ReturnType<typeof wireMembership>

import { mayLearnOfAccounts } from '@cluster/account-service'
import type { Informer } from '@cluster/interface'
import { formerPin } from '@cluster/replica'
import { informersOf, ttlsOf } from '../../membership/monitor/informer/informers.ts'
import { PubSubMonitor } from '../../membership/monitor/monitor.ts'
import { BackupGuard } from '../../membership/peers/backup-guard.ts'
import {
  AdminStates,
  Admissions,
  InvitationService,
  OwnIdentity,
  pingLifetimeMs,
} from '../../membership/peers/index.ts'
import { PeerNames } from '../../membership/peers/peer-names.ts'
import { SwarmLinks } from '../../membership/peers/swarms.ts'
import { TrustedNodes } from '../../membership/peers/trusted-nodes.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import type { CapacityParts } from './capacity.ts'
import type { CommonParts } from './common.ts'

export interface MembershipInputs {
  readonly ports: Pick<
    PeerPorts,
    | 'logger'
    | 'workers'
    | 'files'
    | 'adminStates'
    | 'freeBytes'
    | 'pubsubOf'
    | 'metricCodec'
    | 'connections'
    | 'admissionFile'
    | 'secretId'
    | 'isInvited'
  >
  readonly config: Pick<
    PeerSettings,
    'disk' | 'tags' | 'pinQueue' | 'monitorCheckIntervalMs' | 'connectSwarmsIntervalMs'
  >
  readonly common: CommonParts
  readonly capacity: CapacityParts
}

interface MonitorParts {
  readonly informers: readonly Informer[]
  readonly monitor: PubSubMonitor
}

export interface MembershipParts extends MonitorParts {
  readonly adminStates: AdminStates
  readonly admissions: Admissions
  readonly identity: OwnIdentity
  readonly peerNames: PeerNames
  readonly links: SwarmLinks
  readonly trustedNodes: TrustedNodes
  readonly invitations: InvitationService
  readonly backupGuard: BackupGuard
}

/** What this peer knows of the others, and what it measures for them. */
export function wireMembership(inputs: MembershipInputs): MembershipParts {
  const { ports, config } = inputs
  const { self, clock, remote, addresses, host, isConnected, settings, logger } = inputs.common
  const { consensus, adminRecords, credentials, peerSet, members, policy, rawIpfs } = inputs.common
  const { operations, guardedIpfs } = inputs.capacity
  const adminStates = new AdminStates({
    records: adminRecords,
    store: ports.adminStates,
    files: ports.files,
    isProvisional: () => mayLearnOfAccounts(consensus, credentials),
    members,
    policy,
    clock,
    logger,
  })
  const identity = new OwnIdentity(settings.peername, guardedIpfs, clock, logger)
  const { informers, monitor } = wireMonitor(inputs, adminStates)
  const peerNames = new PeerNames({
    self,
    ownName: settings.peername,
    files: ports.files,
    peerSet,
    policy,
    adminStates,
    monitor,
    clock,
    logger,
  })
  const links = new SwarmLinks({
    self,
    ipfs: guardedIpfs,
    monitor,
    members,
    addresses,
    isTrusted: (peer) => peerSet.isTrusted(peer),
    intervalMs: config.connectSwarmsIntervalMs,
    hasStalledPins: () => operations.hasStalledPins,
    workers: inputs.common.workers,
    clock,
    logger: ports.logger.child('ipfshttp'),
  })
  const trustedNodes = new TrustedNodes({
    self,
    ipfs: rawIpfs,
    peerSet,
    policy,
    monitor,
    peerNames,
    remote,
    connections: ports.connections,
    workers: ports.workers,
    isConnected,
    clock,
    logger,
  })
  const invitations = new InvitationService({ self, policy, host, peerSet, remote, consensus, clock })
  const backupGuard = wireBackupGuard(inputs, peerNames)
  const admissions = wireAdmissions(inputs)
  return {
    adminStates,
    admissions,
    identity,
    informers,
    monitor,
    peerNames,
    links,
    trustedNodes,
    invitations,
    backupGuard,
  }
}

function wireAdmissions({ ports, common }: MembershipInputs): Admissions {
  const { self, clock, remote, isConnected, logger, consensus, policy } = common
  const { connections, workers, files, secretId = '', isInvited } = ports
  const file = ports.admissionFile ?? { files, name: 'admissions.json' }
  return new Admissions({
    self,
    consensus,
    policy,
    remote,
    file,
    secretId,
    isInvited,
    connections,
    isConnected,
    workers,
    clock,
    logger,
  })
}

function wireBackupGuard({ ports, common }: MembershipInputs, peerNames: PeerNames): BackupGuard {
  const { self, clock, remote, isConnected, logger, consensus, policy, rawIpfs: ipfs, isRestart } = common
  const { connections, files } = ports
  return new BackupGuard({
    self,
    consensus,
    policy,
    ipfs,
    remote,
    peerNames,
    async *formerPins(options) {
      for await (const entries of common.history.entries(options)) yield entries.map((entry) => formerPin(entry))
    },
    files,
    isRestart,
    isConnected,
    connections,
    connected: () => connections?.connected?.() ?? [],
    clock,
    logger,
  })
}

function wireMonitor(inputs: MembershipInputs, adminStates: AdminStates): MonitorParts {
  const { ports, config } = inputs
  const { self, clock, isConnected, settings, metricStore } = inputs.common
  const { adminRecords, members, others, policy, rawIpfs } = inputs.common
  const { operations, capacity } = inputs.capacity
  const informers = informersOf(config, {
    self,
    ipfs: rawIpfs,
    freeBytes: ports.freeBytes,
    tracker: { pinQueueSize: () => operations.queue.pins },
    onSpace: (space) => capacity.measured(space),
    isReadOnly: () => capacity.own.isReadOnly,
    clock,
    logger: ports.logger.child('diskinfo'),
  })
  const monitor = new PubSubMonitor({
    self,
    members,
    policy,
    isConnected,
    store: metricStore,
    pubsub: ports.pubsubOf(others, policy),
    codec: ports.metricCodec,
    checkIntervalMs: config.monitorCheckIntervalMs,
    ttlMs: ttlsOf(informers, pingLifetimeMs(settings.monitorPingIntervalMs)),
    isRetired: (peer) => adminRecords.isRetired(peer),
    isExcused: (peer) => adminStates.isExcused(peer),
    workers: ports.workers,
    clock,
    logger: ports.logger.child('monitor'),
  })
  return { informers, monitor }
}

import { type CredentialPolicy, pinNeedsOf } from '@cluster/account-service'
import type { AbortOptions, ConsensusSession, Logger, PeerId, PeerSet, PinsetView } from '@cluster/interface'
import type { PartSettings } from '@cluster/peer-kit'
import { type ConsensusPolicy, defaultHistorySettings, policyOf } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { MemberReleases } from '@cluster/peer-kit/rpc'
import { FailureLog } from '@cluster/peer-kit/rpc'
import { ChangeFeed } from '@cluster/pinset'
import type { History, PinNeeds, TracedPins } from '@cluster/replica'
import type { Workers } from '@cluster/runtime'
import { SteadyClock } from '../../claims/expiry/steady-clock.ts'
import { ReplicationSetting } from '../../claims/index.ts'
import type { MetricStore } from '../../membership/monitor/metric-store.ts'
import type { AdminRecords } from '../../membership/peers/index.ts'
import { GatedState } from '../gated-state.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import { ReadGate } from '../read-gate.ts'

/** How long a read request waits for a freshly started peer to catch up. After this time, the request is rejected. */
const READ_WAIT_MS = 5_000

/** The consensus session, and the parts that had to exist before it. */
export interface Opened {
  readonly consensus: ConsensusSession
  readonly history: History
  readonly metricStore: MetricStore
  readonly adminRecords: AdminRecords
  readonly traced: TracedPins | undefined
  readonly credentials: CredentialPolicy
  readonly releases: MemberReleases
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
}

export interface CommonInputs {
  readonly ports: Shared & Pick<PeerPorts, 'ipfs' | 'logger' | 'workers' | 'files' | 'connections'>
  readonly config: Pick<PeerSettings, 'cluster'>
  readonly opened: Opened
}

type Shared = Pick<PeerPorts, 'self' | 'version' | 'clock' | 'random' | 'remote' | 'addresses' | 'host' | 'isConnected'>

export interface CommonParts extends Opened, Shared {
  /** Changes when the peer is configured, or the cluster sets its default replication. */
  readonly settings: PartSettings
  readonly replicationSetting: ReplicationSetting
  /** Logs as `cluster`. */
  readonly logger: Logger
  /** The workers that run once this peer has caught up. Those that must run earlier are added to `ports.workers`. */
  readonly workers: Workers
  readonly policy: ConsensusPolicy
  readonly peerSet: PeerSet
  readonly members: () => readonly PeerId[]
  readonly others: () => readonly PeerId[]
  /** Whether this peer keeps a connection to another, but has none right now. */
  readonly isDisconnected: (peer: PeerId) => boolean
  readonly gate: ReadGate
  /** The pinset as this peer has applied it, which may be outdated after a start. */
  readonly pinset: ConsensusSession['pinset']
  /** The pinset as users and other peers read it: it waits until this peer has caught up. */
  readonly gatedPinset: GatedState
  /** Opens a point-in-time view of the pinset, and waits like `gatedPinset`. */
  readonly view: (options: AbortOptions) => Promise<PinsetView>
  readonly changes: ChangeFeed
  readonly needs: PinNeeds
  readonly failureLog: FailureLog
  readonly steadyClock: SteadyClock
  /** The time by which links, tokens and all other access end. */
  readonly accessClock: Pick<SteadyClock, 'now'>
  /** The time by which grace periods end. */
  readonly graceClock: Pick<SteadyClock, 'now'>
  /** IPFS without the checks of `guardedIpfs` and `watchedIpfs`. */
  readonly rawIpfs: IpfsPort
}

/** The ports that all groups share, the consensus policy, and the pinset. */
export function wireCommon({ ports, config, opened }: CommonInputs): CommonParts {
  const { self, version, clock, random, remote, addresses, host, isConnected } = ports
  const { consensus } = opened
  const { pinset, peers: peerSet } = consensus
  const members = () => peerSet.storagePeers()
  // The settings are copied, since `configure` mutates this object.
  const settings = { ...config.cluster }
  const logger = ports.logger.child('cluster')
  const steadyClock = new SteadyClock(clock, logger, ports.files)
  const workers = ports.workers.group()
  const divergence = () => consensus.divergence()
  const gate = new ReadGate({ membership: consensus.readiness, clock, waitMs: READ_WAIT_MS, divergence })
  const catchUp = (options: AbortOptions) =>
    consensus.readBarrier?.(options) ?? consensus.readiness.whenCaughtUp(options)
  const policy = policyOf({ self, consensus, settings, clock })
  return {
    ...opened,
    self,
    version,
    clock,
    random,
    remote,
    addresses,
    host,
    isConnected,
    isDisconnected: (peer) => peer !== self && !isConnected(peer) && (ports.connections?.isKept?.(peer) ?? true),
    settings,
    replicationSetting: new ReplicationSetting({ settings, state: pinset, logger }),
    logger,
    workers,
    peerSet,
    members,
    gate,
    pinset,
    gatedPinset: new GatedState(pinset, gate),
    view: (options: AbortOptions) => gate.pass(options).then(() => pinset.view()),
    changes: new ChangeFeed({ state: pinset, catchUp, isFilling: () => policy.isInFirstSync() }),
    others: () => members().filter((peer) => peer !== self),
    policy,
    needs: pinNeedsOf(consensus),
    failureLog: new FailureLog(logger),
    steadyClock,
    accessClock: steadyClock.access,
    graceClock: steadyClock.forPeriodsOf((settings.history ?? defaultHistorySettings).gracePeriodMs),
    rawIpfs: ports.ipfs,
  }
}

import type { AbortOptions, ConsensusSession } from '@cluster/interface'
import { ChangeFeed } from '@cluster/pinset'
import { policyOf } from '../../common/consensus-policy.ts'
import { FailureLog } from '../../common/rpc/failure-log.ts'
import type { MetricStore } from '../../membership/monitor/metric-store.ts'
import type { AdminRecords } from '../../membership/peers/index.ts'
import { type CredentialPolicy, pinNeedsOf } from '../../services/accounts/index.ts'
import { SteadyClock } from '../../services/pins/expiry/steady-clock.ts'
import type { History } from '../../storage/history/history.ts'
import type { TracedPins } from '../../storage/tracker/traced-pins.ts'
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
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
}

/** The ports that all groups share, the consensus policy, and the pinset. */
export function wireCommon(ports: PeerPorts, config: PeerSettings, opened: Opened) {
  const { self, version, clock, random, remote, addresses, host, isConnected } = ports
  const { consensus } = opened
  const { pinset, peers: peerSet } = consensus
  const members = () => peerSet.storagePeers()
  // The settings are copied, since `configure` mutates this object.
  const settings = { ...config.cluster }
  const logger = ports.logger.child('cluster')
  const divergence = () => consensus.divergence()
  const gate = new ReadGate({ membership: consensus.readiness, clock, waitMs: READ_WAIT_MS, divergence })
  const catchUp = (options: AbortOptions) =>
    consensus.readBarrier?.(options) ?? consensus.readiness.whenCaughtUp(options)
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
    settings,
    logger,
    peerSet,
    members,
    divergence,
    gate,
    pinset,
    /** The pinset as users and other peers read it: unlike `pinset`, it waits until this peer has caught up. */
    state: new GatedState(pinset, gate),
    view: (options: AbortOptions) => gate.pass(options).then(() => pinset.view()),
    changes: new ChangeFeed({ state: pinset, catchUp }),
    others: () => members().filter((peer) => peer !== self),
    policy: policyOf({ self, consensus, settings, clock }),
    needs: pinNeedsOf(consensus),
    failureLog: new FailureLog(logger),
    steadyClock: new SteadyClock(clock, logger, ports.trustedTime),
  }
}

export type WithCommon = ReturnType<typeof wireCommon>

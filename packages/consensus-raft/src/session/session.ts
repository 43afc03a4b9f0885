import type { Clock, ConsensusSession, Logger, PeerId, Random, SessionHooks, Tracing } from '@cluster/interface'
import type { StateStores } from '@cluster/pinset'
import {
  type Configuration,
  quorumRefusal,
  RaftNode,
  type RaftStorage,
  type RaftTransport,
  type Request,
} from '@cluster/raft'
import type { Workers } from '@cluster/runtime'
import type { ConsensusSettings } from '../config/section.ts'
import { PinState } from '../log/pin-state.ts'
import { withTraces } from '../log/traces.ts'
import { MembershipPoller } from '../membership/poller.ts'
import type { OwnView } from '../membership/verdict.ts'
import type { RaftRemote } from '../remote.ts'
import { lastWriteIn } from '../storage/own-log.ts'
import { Absence } from './absence.ts'
import { CommitWatch } from './commit-watch.ts'
import { Freshness } from './freshness.ts'
import { Membership } from './membership.ts'
import { PinsetComparison } from './pinset-comparison.ts'
import { Quarantine, type QuarantineStore } from './quarantine.ts'
import { RaftConsensus, type RaftConsensusDeps } from './raft-consensus.ts'
import { TransportGate } from './transport-gate.ts'
import { VoterPolicy, type VoterPolicyPorts } from './voter-policy.ts'

export interface RaftSessionDeps {
  self: PeerId
  clock: Clock
  random: Random
  logger: Logger
  /** The runner of the peer, which reports the loops that fail. */
  workers?: Workers
  raftStorage: RaftStorage
  raftTransport: RaftTransport
  /** Decides whether a message from another peer is passed to raft. By default, all messages are. */
  admits?: (request: Request) => boolean
  stateStores: StateStores
  quarantine?: QuarantineStore | undefined
  /** The peers that a recovery left out. Their pinsets are compared too. */
  leftOut?: readonly PeerId[]
  remote: RaftRemote
  /** Without these, every member votes. */
  voterPorts?: VoterPolicyPorts | undefined
  isConnected: (peer: PeerId) => boolean
  /** The cluster ID, if this peer knows it. */
  clusterId: () => string | undefined
  /** The tracing backend. If it is omitted, nothing is traced. */
  tracing?: Tracing | undefined
  /** Called on the leader with the latency of each write, in milliseconds until it was committed and applied. */
  onCommit?: ((ms: number) => void) | undefined
}

export interface RaftSessionSettings extends ConsensusSettings {
  /** How often a peer whose removal may have been committed asks the remaining voters. */
  peerWatchIntervalMs: number
}

export interface RaftSession extends ConsensusSession {
  readonly pinset: PinState
  readonly raft: RaftNode
  readonly membership: Membership
  readonly consensus: RaftConsensus
  readonly policy: VoterPolicy | undefined
}

/**
 * Opens the pinset and the raft log. If the log is empty and `bootstrap` is given, this creates a cluster of those
 * servers without asking any of them, which is unsafe after the loss of a disk. `RaftProvider` makes that decision
 * safely. Throws DATA_DAMAGED, DISK_FAILED, WRONG_CLUSTER.
 */
export async function openRaftSession(
  deps: RaftSessionDeps,
  settings: RaftSessionSettings,
  { journal, stopWork, onTrace, requireCredentials, prepareAccountsUpgrade, tags = () => ({}) }: SessionHooks,
  bootstrap?: Configuration,
): Promise<RaftSession> {
  const { self, clock, random, logger } = deps
  const state = await PinState.open({ clock, logger: logger.child('dsstate'), stores: deps.stateStores, journal })
  void state.buildIndex()
  const raftGate = new TransportGate(deps.raftTransport)
  const watch = new CommitWatch(raftGate.transport, deps.admits)
  const stateMachine = onTrace ? withTraces(state, onTrace) : state
  const raft = new RaftNode(
    { storage: deps.raftStorage, transport: watch.transport, stateMachine, clock, random, logger },
    { ...settings.raft, id: self },
  )
  try {
    if (bootstrap !== undefined) await raft.bootstrap(bootstrap)
    await raft.start()
  } catch (err) {
    // Rethrow the original error. Errors while stopping are ignored, since not everything has started.
    await raft.stop().catch(() => undefined)
    await state.close()
    throw err
  }

  const raftLogger = logger.child('raft')
  const policy =
    deps.voterPorts && new VoterPolicy({ ...settings, ...deps.voterPorts, raft, tags, clock, logger: raftLogger })
  const membership = new Membership({ ...deps, raft, watch, voting: policy && { policy, clock }, logger: raftLogger })
  const comparison = new PinsetComparison({
    ...deps,
    members: () => membership.peers(),
    voters: () => membership.voters(),
    raft,
    state,
    logger: logger.child('cluster'),
  })
  const quarantine = new Quarantine({ ...deps, state, raft, raftGate, membership, comparison, stopWork })
  return sessionOf({ ...deps, requireCredentials, prepareAccountsUpgrade }, settings, {
    raft,
    state,
    watch,
    membership,
    quarantine,
    comparison,
    policy,
  })
}

export function ownViewOf({ membership, raft, pinset: state }: RaftSession): OwnView {
  const index = state.appliedIndex()
  const digest = state.digestAt(index)
  const pinset = digest === undefined ? undefined : { index, digest }
  const members = membership.peers()
  const nonVoters = members.filter((id) => !membership.voters().includes(id))
  const lastWrite = lastWriteIn(raft.entriesAfter(index))
  return { self: raft.id, members, nonVoters, clusterId: raft.status().group, pinset, lastWrite }
}

interface Components {
  readonly raft: RaftNode
  readonly state: PinState
  readonly watch: CommitWatch
  readonly membership: Membership
  readonly quarantine: Quarantine
  readonly comparison: PinsetComparison
  readonly policy: VoterPolicy | undefined
}

function sessionOf(
  deps: RaftSessionDeps & Pick<RaftConsensusDeps, 'requireCredentials' | 'prepareAccountsUpgrade'>,
  settings: RaftSessionSettings,
  components: Components,
): RaftSession {
  const { raft, state, watch, membership, quarantine, comparison, policy } = components
  const { self, clock, logger } = deps
  const freshness = new Freshness({ raft, watch, clock, leaseMs: settings.raft.leaderLeaseMs })
  const consensus = new RaftConsensus({
    ...deps,
    ...settings,
    waitForLeaderMs: settings.writeTimeoutMs ?? settings.waitForLeaderMs,
    raftSettings: settings.raft,
    raft,
    membership,
    state,
    policy,
    logger: logger.child('raft'),
  })
  const readBarrier: RaftConsensus['readBarrier'] = (options) => consensus.readBarrier(options)
  const absence = new Absence({ raft, membership, watch, freshness, readBarrier, clock })
  const poller = new MembershipPoller({ ...deps, logger: logger.child('cluster') })
  const removal = poller.watchSuccessors(membership, settings.peerWatchIntervalMs)
  return {
    raft,
    membership,
    consensus,
    policy,
    pinset: state,
    peers: {
      storagePeers: () => membership.peers(),
      voters: () => membership.voters(),
      isTrusted: (peer) => membership.isMember(peer),
      add: (peer, options) => consensus.addPeer(peer, options),
      remove: (peer, options) => consensus.rmPeer(peer, options),
      removalRefusal: (peer, isReachable) => quorumRefusal(membership.voters(), peer, isReachable),
    },
    readiness: membership,
    service: { ...consensus.asLeader, comparePinset: async (theirs, { from }) => comparison.answer(from, theirs) },
    logPin: (pin, options) => consensus.logPin(pin, options),
    logUnpin: (pin, options) => consensus.logUnpin(pin, options),
    logBatch: (writes, options) => consensus.logBatch(writes, options),
    conditionalWrites: consensus,
    accountLog: {
      rows: state.rows,
      onRows: (listener) => state.onRows(listener),
      commit: (commands, options) => consensus.logCommands(commands, options),
      commitIf: (condition, commands, options) => consensus.logCommandsIf(condition, commands, options),
    },
    readBarrier,
    applyMissed: (options) => absence.applyMissed(options),
    status: () => ({
      ...membership.status(),
      cluster: deps.clusterId(),
      // A quarantined peer is out of raft, and knows nothing about the quorum.
      ...(policy &&
        !quarantine.divergence &&
        membership.voters().length > 0 && { quorum: policy.quorum(membership.voters(), deps.isConnected) }),
      ...(comparison.differences.length > 0 && { differsFrom: comparison.differences }),
      ...(quarantine.divergence && { ready: false, diverged: quarantine.divergence }),
    }),
    stateAge: () => freshness.now(),
    divergence: () => quarantine.divergence,
    alerts: () => comparison.alerts,
    async start() {
      await removal.start()
      await quarantine.start()
      // Compare again once the peer has caught up, since the first comparison may have found nothing in common.
      membership.onReady(() => void comparison.start())
    },
    whenReady: (options) => membership.whenReady(options),
    onFatal(listener) {
      raft.onFatal(listener)
      state.onDamage(listener)
    },
    onRemoved: (listener) => membership.onRemoved(() => listener(() => !membership.isMember(self))),
    async stop() {
      await Promise.all([quarantine.stop(), comparison.stop()])
      await removal.stop()
      consensus.stop()
      freshness.stop()
      await Promise.all([policy?.stop(), raft.stop()])
    },
    close: () => state.close(),
  }
}

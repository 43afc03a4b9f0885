import { type AbortOptions, type Clock, ClusterError, isOneOf, type Logger, type PeerId } from '@cluster/interface'
import {
  HealthTracker,
  nextVoterChange,
  type ProposeOptions,
  type RaftChange,
  type RaftConfigInput,
  type RaftNode,
  raftConfig,
  type VoterChange,
  type VotersInput,
} from '@cluster/raft'
import { type Loop, Workers } from '@cluster/runtime'
import { DEFAULT_VOTER_TIMEOUT_MS } from '../config/section.ts'
import type { VoterPolicy } from './voter-policy.ts'

export interface AutopilotDeps {
  readonly raft: RaftNode
  /** Without a policy, every member gets a vote. */
  readonly policy?: VoterPolicy | undefined
  readonly raftSettings?: Omit<RaftConfigInput, 'id'> | undefined
  readonly voterTimeoutMs?: number | undefined
  readonly workers?: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/** After a change of the peerset, the leader checks on every tick for this long, so that a join is fast. */
const EAGER_MS = 2_000
/** A follower has nothing to do until it is elected. */
const FOLLOWER_INTERVAL_MS = 3_600_000
/** After these errors the situation has changed, and the next check decides again. */
const OUTDATED = [
  'NOT_LEADER',
  'STOPPED',
  'MEMBERSHIP_CHANGE_PENDING',
  'NOT_A_MEMBER',
  'PROPOSAL_DROPPED',
  'UNKNOWN_OUTCOME',
  'QUORUM_NEEDED',
  'BUSY',
] as const

const MESSAGES: Readonly<Record<VoterChange['reason'], string>> = {
  'needs-vote': 'a peer has caught up and is now a voter',
  vacancy: 'a peer has caught up and is now a voter',
  replacement: 'a peer is now a voter, to replace another one',
  spread: 'a peer is now a voter, to spread the voters over more tag values',
  failed: 'a voter that stayed down or behind has been replaced, and is now a non-voter',
  'never-votes': 'a peer with never_vote is now a non-voter',
  surplus: 'a peer is now a non-voter, because there were more voters than max_voters',
}

/**
 * While this peer is the leader, promotes and demotes members as `nextVoterChange` decides. The decision depends only on
 * the current state, so the next leader completes a join or a replacement that this one has started.
 */
export class Autopilot {
  readonly #deps: AutopilotDeps
  readonly #health: HealthTracker
  readonly #loop: Loop
  readonly #subscriptions = new DisposableStack()
  #seen: RaftChange | undefined
  #changedAt = 0
  #handovers = 0

  constructor(deps: AutopilotDeps) {
    this.#deps = deps
    const { raft, policy, clock, workers = new Workers(deps), voterTimeoutMs = DEFAULT_VOTER_TIMEOUT_MS } = deps
    const { tickMs, electionTimeoutMs } = raftConfig.parse({ ...deps.raftSettings, id: raft.id })
    const electionTicks = Math.ceil(electionTimeoutMs / tickMs)
    this.#health = new HealthTracker({
      electionTicks,
      lagTimeout: electionTimeoutMs,
      replacementTimeout: voterTimeoutMs,
    })
    const intervalMs = () => {
      if (!raft.isLeader) return FOLLOWER_INTERVAL_MS
      return clock.monotonic() - this.#changedAt < EAGER_MS ? tickMs : electionTimeoutMs
    }
    const run = async (signal: AbortSignal) => {
      // The loop is triggered from listeners, which must not call back into raft or the policy.
      await undefined
      return (await this.#check({ signal })) ? tickMs : undefined
    }
    this.#loop = workers.add({ name: 'choosing the voters', logger: deps.logger, intervalMs, run })
    this.#subscriptions.defer(raft.onChange((change) => this.#onChange(change)))
    if (policy) this.#subscriptions.defer(policy.onChange(() => this.#loop.trigger()))
    this.#loop.trigger()
  }

  stop(): void {
    this.#subscriptions.dispose()
    void this.#loop.stop()
  }

  /** Removes a member. If that is the only voter, a non-voter gets a vote first. Rejects like `RaftNode.removeMember`. */
  async remove(peer: PeerId, options: ProposeOptions): Promise<void> {
    const { raft } = this.#deps
    const { servers } = raft.status().configuration
    const others = servers.filter(({ id }) => id !== peer)
    if (others.length === 0 || others.some(({ suffrage }) => suffrage === 'voter'))
      return raft.removeMember(peer, options)
    // Suspend the checks, which would take the successor's vote away again.
    this.#handovers++
    try {
      const input = this.#observe()
      const change = input && nextVoterChange({ ...input, maxVoters: 2 })
      if (change?.type !== 'add-voter') throw new ClusterError('QUORUM_NEEDED', { peer, voters: 0, unreachable: [] })
      await this.#apply(change, options)
      await raft.removeMember(peer, options)
    } finally {
      this.#handovers--
    }
  }

  #onChange(change: RaftChange): void {
    const seen = this.#seen
    this.#seen = change
    if (change.role !== 'leader' || (seen?.role === 'leader' && seen.configuration === change.configuration)) return
    this.#changedAt = this.#deps.clock.monotonic()
    this.#loop.trigger()
  }

  /** Returns undefined while the voters' replies, which may bring a newer limit, are outstanding. */
  #observe(): VotersInput | undefined {
    const { raft, policy, clock } = this.#deps
    const health = this.#health.observe(raft.status(), clock.monotonic())
    if (policy !== undefined) return policy.assess(health)
    const members = health.map((member) => ({ ...member, votes: 'always', tags: {} }) as const)
    return { leader: raft.id, maxVoters: Number.POSITIVE_INFINITY, members }
  }

  /** Returns whether a change was due. */
  async #check(options: AbortOptions): Promise<boolean> {
    if (!this.#deps.raft.isLeader || this.#handovers > 0) return false
    const input = this.#observe()
    const change = input && nextVoterChange(input)
    if (change === undefined) return false
    try {
      await this.#apply(change, options)
    } catch (err) {
      if (!isOneOf(err, OUTDATED)) throw err
      this.#deps.logger.debug('a change of the voters is postponed', { ...change, err })
    }
    return true
  }

  async #apply({ type, id, reason }: VoterChange, options: AbortOptions): Promise<void> {
    const { raft, logger } = this.#deps
    if (type === 'transfer') {
      logger.info('transferring the leadership, because this peer has never_vote', { to: id })
      return raft.transferLeadership(id)
    }
    await raft.changeVoter({ type, id }, options)
    logger.info(MESSAGES[reason], { peer: id })
  }
}

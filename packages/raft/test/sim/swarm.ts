import { SeededRandom } from '@cluster/testkit'
import type { RaftCoreConfig } from '../../src/core/types.ts'

/**
 * The parameters of one simulation (swarm testing). Times are in thousandths of a tick; rates are probabilities per
 * tick.
 */
export interface Swarm {
  /** The size of each Raft group in the simulation. Most simulations have only one group. */
  readonly groups: readonly { readonly voters: number; readonly spares: number }[]
  /** Probability that a fault targets the leader rather than a random node. */
  readonly leaderFaultRate: number
  readonly core: Omit<RaftCoreConfig, 'id' | 'random'>
  readonly driftMax: number
  readonly latencyMax: number
  readonly lossRate: number
  readonly duplicateRate: number
  /** Probability that a delivered message is also reported as lost. */
  readonly falseReportRate: number
  readonly partitionRate: number
  readonly partitionTicksMax: number
  readonly crashRate: number
  readonly downTicksMax: number
  readonly pauseRate: number
  readonly pauseTicksMax: number
  /**
   * Probability that a node notices a disconnect immediately. This also applies to disconnects that are reported
   * falsely.
   */
  readonly disconnectRate: number
  readonly diskLatencyMax: number
  readonly slowDiskRate: number
  readonly diskFullRate: number
  readonly lostDiskRate: number
  readonly oldDiskRate: number
  readonly hungDiskRate: number
  readonly hungTicksMax: number
  /**
   * How long an initial peer waits at startup for replies from all servers. After that time, replies from a quorum are
   * enough to bootstrap the group.
   */
  readonly graceTicks: number
  readonly applyLatencyMax: number
  readonly proposalRate: number
  readonly batchMax: number
  readonly readRate: number
  readonly membershipRate: number
  /**
   * If true, membership changes imitate a real operator and real cluster peers. If false, any change that Raft allows
   * may be proposed.
   */
  readonly hasOperator: boolean
  /** If set, leaders choose this many voters. Otherwise they promote every non-voter. Needs `hasOperator`. */
  readonly maxVoters?: number
  /**
   * Probability that a new leader is immediately asked to change the membership, and is cut off from other nodes just
   * before or after that change.
   */
  readonly eagerRate: number
  readonly transferRate: number
  readonly compactEntries: number
  readonly keepEntries: number
}

/**
 * Derives all parameters from the seed. Most simulations disable some kinds of fault, which could otherwise mask the
 * effects of the remaining kinds.
 */
export function drawSwarm(seed: number): Swarm {
  const random = new SeededRandom(seed)
  // Simulations with an even seed stress disk loss and recovery. Those with an odd seed do not, which lets them find
  // other bugs faster.
  const isRough = seed % 2 === 0
  const sometimes = (chance: number, max: number) => (random.chance(chance) ? random.next() * max : 0)
  const electionTicks = random.int(4, 10)
  const leaseTicks = random.int(Math.max(3, Math.floor(electionTicks / 2)), electionTicks)
  const tailEntriesMax = random.int(20, 120)
  const hasNeighbours = random.chance(isRough ? 0.2 : 0.1)
  const membershipRate = hasNeighbours ? 0.1 + random.next() / 5 : sometimes(0.6, random.pick([0.1, 0.5]))
  const swarm: Swarm = {
    groups: [
      { voters: random.pick([1, 2, 3, 3, 3, 4, 4, 5, 5]), spares: random.int(0, 3) },
      ...(hasNeighbours ? [{ voters: random.int(1, 3), spares: 0 }] : []),
    ],
    leaderFaultRate: sometimes(0.7, 1),
    core: {
      electionTicks,
      leaseTicks,
      heartbeatTicks: random.int(1, Math.min(2, leaseTicks - 1)),
      appendEntriesMax: random.int(1, 8),
      appendBytesMax: random.int(100, 4000),
      inflightMax: random.int(1, 4),
      tailBytesMax: 10_000,
      tailEntriesMax,
      // For every third seed, an election raises the term by one rather than by a random amount, as with Go peers.
      // Candidates then compete in the same term more often.
      ...(seed % 3 === 0 && { termSpread: 1 }),
    },
    driftMax: sometimes(0.5, 0.3),
    latencyMax: random.pick([100, 500, 1500, 4000]),
    lossRate: sometimes(0.5, 0.2),
    duplicateRate: sometimes(0.3, 0.1),
    falseReportRate: sometimes(0.2, 0.1),
    partitionRate: sometimes(0.6, 0.05),
    partitionTicksMax: random.int(10, 80),
    crashRate: sometimes(0.7, 0.08),
    downTicksMax: random.int(1, 40),
    pauseRate: sometimes(0.5, 0.08),
    pauseTicksMax: random.int(5, 40),
    disconnectRate: sometimes(0.5, 1),
    diskLatencyMax: random.pick([0, 200, 1000, 3000]),
    slowDiskRate: sometimes(0.3, 0.1),
    diskFullRate: sometimes(0.2, 0.01),
    lostDiskRate: isRough ? sometimes(0.7, 0.05) : sometimes(0.3, 0.03),
    oldDiskRate: isRough ? sometimes(0.6, 0.3) : sometimes(0.25, 0.15),
    hungDiskRate: isRough ? sometimes(0.4, 0.05) : sometimes(0.2, 0.03),
    hungTicksMax: random.int(5, 60),
    graceTicks: random.int(10, 100),
    applyLatencyMax: random.pick([0, 0, 300, 3000]),
    proposalRate: 0.1 + random.next() * 0.9,
    batchMax: random.int(1, 6),
    readRate: sometimes(0.7, 1),
    membershipRate,
    hasOperator: hasNeighbours || membershipRate === 0 || random.chance(0.35),
    eagerRate: sometimes(0.3, 1),
    transferRate: sometimes(0.4, 0.05),
    compactEntries: random.int(10, tailEntriesMax),
    keepEntries: random.int(0, 12),
  }
  if (seed % 11 !== 0) return swarm
  // More initial members than votes, so that there are non-voters from the start.
  const groups = [{ voters: random.int(4, 7), spares: random.int(0, 1) }, ...swarm.groups.slice(1)]
  const maxVoters = random.pick([1, 2, 3, 3, 3, 5])
  return { ...swarm, groups, maxVoters, hasOperator: true, membershipRate: membershipRate / 5, downTicksMax: 60 }
}

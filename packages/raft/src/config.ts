import type { Random } from '@cluster/interface'
import * as z from 'zod'
import type { RaftCoreConfig } from './core/types.ts'

const positive = (about: string, by: number) => z.int().positive().default(by).describe(about)

/** How a node behaves. Times in milliseconds. All but `id` have defaults. */
export const raftConfig = z
  .strictObject({
    id: z.string().min(1).describe('this node, as in the configuration of the group; never changes'),
    group: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .optional()
      .describe('the identity of the group, where the storage is from a release that did not keep it'),
    tickMs: positive('the grain of all times below; a smaller one costs CPU, a larger one makes them coarse', 50),
    electionTimeoutMs: positive(
      'silence of the leader after which a follower asks for votes, drawn anew from one to two times this',
      1_000,
    ),
    heartbeatIntervalMs: positive('how often a leader shows that it lives; well below the election timeout', 100),
    leaderLeaseMs: positive('a leader without a majority for so long steps down; at most the election timeout', 500),
    snapshotThreshold: positive('entries since the last snapshot after which another is taken', 8_192),
    snapshotIntervalMs: positive('time between snapshots, unless the log in memory becomes half full', 120_000),
    trailingEntries: z
      .int()
      .nonnegative()
      .default(10_240)
      .describe('entries kept behind a snapshot, for followers that lag; others get the snapshot'),
    appendEntriesMax: positive('entries in one message; Go peers send 64 and take any number', 1_024),
    appendBytesMax: positive('bytes of entries in one message, if it is more than one entry', 1 << 20),
    entryBytesMax: positive('bytes of one entry; a transport must carry it in one message', 8 << 20),
    inflightMax: positive('append messages to one follower that wait for an answer', 16),
    tailEntriesMax: positive(
      'entries in memory; writes beyond are refused with BUSY until a snapshot makes room',
      250_000,
    ),
    tailBytesMax: positive('bytes of entries in memory, likewise', 128 << 20),
    proposalsMax: positive('proposals that wait for their outcome; more are refused with BUSY', 16_384),
    inboxMax: positive('messages that wait to be looked at; further requests are dropped, as a network may', 4_096),
  })
  .check(({ value, issues }) => {
    const { tickMs, electionTimeoutMs, heartbeatIntervalMs, leaderLeaseMs } = value
    if (tickMs <= heartbeatIntervalMs && heartbeatIntervalMs < leaderLeaseMs && leaderLeaseMs <= electionTimeoutMs)
      return
    issues.push({
      code: 'custom',
      input: value,
      path: ['heartbeatIntervalMs'],
      message: 'needs tickMs <= heartbeatIntervalMs < leaderLeaseMs <= electionTimeoutMs',
    })
  })

export type RaftConfigInput = z.input<typeof raftConfig>
export type RaftConfig = z.output<typeof raftConfig>

/** Times in ticks. */
export function coreConfig(config: RaftConfig, random: Random): RaftCoreConfig {
  const { id, tickMs, appendEntriesMax, appendBytesMax, inflightMax, tailBytesMax, tailEntriesMax } = config
  const ticks = (ms: number) => Math.max(1, Math.round(ms / tickMs))
  return {
    id,
    electionTicks: ticks(config.electionTimeoutMs),
    heartbeatTicks: ticks(config.heartbeatIntervalMs),
    leaseTicks: ticks(config.leaderLeaseMs),
    appendEntriesMax,
    appendBytesMax,
    inflightMax,
    tailBytesMax,
    tailEntriesMax,
    random: () => random.next(),
  }
}

import type { Random } from '@cluster/interface'
import * as z from 'zod'
import type { RaftCoreConfig } from './core/types.ts'

const positive = (about: string, by: number) => z.int().positive().default(by).describe(about)

/** Node settings. Times are in milliseconds. All but `id` have defaults. */
export const raftConfig = z
  .strictObject({
    id: z.string().min(1).describe('ID of this node in the group configuration; must never change'),
    // Only release 0.0.0 did not store the ID.
    group: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .optional()
      .describe(
        'ID of the Raft group; needed only if the storage was written by an older release that did not store the ID',
      ),
    tickMs: positive('timer resolution; smaller values cost CPU, larger ones make timeouts coarse', 50),
    electionTimeoutMs: positive(
      'time without leader contact before a follower starts an election; randomized to 1-2 times this value',
      1_000,
    ),
    heartbeatIntervalMs: positive('interval between heartbeats; keep it well below the election timeout', 100),
    leaderLeaseMs: positive(
      'time without responses from a quorum before a leader steps down; must not exceed the election timeout',
      500,
    ),
    snapshotThreshold: positive('number of new entries that triggers a snapshot', 8_192),
    snapshotIntervalMs: positive('minimum time between snapshots, unless the in-memory log is filling up', 120_000),
    trailingEntries: z
      .int()
      .nonnegative()
      .default(10_240)
      .describe(
        'number of log entries kept after compaction; a follower that needs older entries is sent a snapshot instead',
      ),
    appendEntriesMax: positive('maximum log entries per message; Go peers send up to 64 and accept any number', 1_024),
    appendBytesMax: positive(
      'maximum bytes of log entries per message; an entry larger than this is sent on its own',
      1 << 20,
    ),
    entryBytesMax: positive('maximum size of an entry; must fit in one transport message', 8 << 20),
    inflightMax: positive('maximum in-flight append messages per follower', 16),
    tailEntriesMax: positive(
      'maximum entries in memory; further writes fail with BUSY until the log is compacted',
      250_000,
    ),
    tailBytesMax: positive(
      'maximum bytes of log entries in memory; further writes fail with BUSY until the log is compacted',
      64 << 20,
    ),
    proposalsMax: positive('maximum pending proposals; further ones fail with BUSY', 16_384),
    inboxMax: positive(
      'maximum received messages waiting to be processed; further requests from other nodes are dropped',
      4_096,
    ),
  })
  .check(({ value, issues }) => {
    const { tickMs, electionTimeoutMs, heartbeatIntervalMs, leaderLeaseMs } = value
    if (tickMs <= heartbeatIntervalMs && heartbeatIntervalMs < leaderLeaseMs && leaderLeaseMs <= electionTimeoutMs)
      return
    issues.push({
      code: 'custom',
      input: value,
      path: ['heartbeatIntervalMs'],
      message: 'must satisfy tickMs <= heartbeatIntervalMs < leaderLeaseMs <= electionTimeoutMs',
    })
  })

export type RaftConfigInput = z.input<typeof raftConfig>
export type RaftConfig = z.output<typeof raftConfig>

/** Builds the core's config, converting milliseconds to ticks. */
export function coreConfig(config: RaftConfig, random: Random): RaftCoreConfig {
  const { id, tickMs, appendEntriesMax, appendBytesMax, inflightMax, tailBytesMax, tailEntriesMax } = config
  const ticks = (ms: number) => Math.max(1, Math.round(ms / tickMs))
  return {
    id,
    electionTicks: ticks(config.electionTimeoutMs),
    heartbeatTicks: ticks(config.heartbeatIntervalMs),
    nonVoterSilenceTicks: ticks(config.electionTimeoutMs / 2),
    leaseTicks: ticks(config.leaderLeaseMs),
    appendEntriesMax,
    appendBytesMax,
    inflightMax,
    tailBytesMax,
    tailEntriesMax,
    random: () => random.next(),
  }
}

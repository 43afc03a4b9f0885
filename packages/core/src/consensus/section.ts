import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { about, defaultOf, durationAtLeast, refuseKey, wholeNumber, withoutEffect } from '@cluster/interface/settings'
import { type RaftConfigInput, raftConfig } from '@cluster/raft'
import * as z from 'zod'
import { peerIdKey } from './peer-id-key.ts'

export interface ConsensusSettings {
  raft: Omit<RaftConfigInput, 'id'>
  /** How long a write waits for a leader; 0 means for ever. */
  waitForLeaderMs: number
  retryDelayMs: number
  commitRetries: number
}

export const defaultConsensusSettings: ConsensusSettings = {
  raft: {},
  waitForLeaderMs: 15_000,
  retryDelayMs: 200,
  commitRetries: 1,
}

/** The longest tick. Raft counts time in ticks, so the shortest configured time should be several ticks long. */
const TICK_MS_MAX = 50
/**
 * The lease of a leader is this many times `leader_lease_timeout`. On a long line that loses packets, answers to
 * heartbeats are often half a second late while content is sent. The leader must not step down if all followers are
 * late at once.
 */
const LEASES = 2
/**
 * The number of heartbeats that a leader sends within its lease. A follower waits for its leader at least as long. Each
 * heartbeat wakes all peers, which is most of what an idle cluster does.
 */
const HEARTBEATS_PER_LEASE = 5

/** hashicorp/raft refuses shorter ones. */
const timeout = durationAtLeast(5, 'is too low: 5ms at least')

const node = raftConfig.shape
const electionTimeout = timeout.prefault(formatGoDuration(defaultOf(node.electionTimeoutMs)))

const keys = z.strictObject({
  data_folder: about(
    z.string().meta({ hidden: true }).prefault(''),
    'Folder of the log and of the pinset, relative to the configuration folder.',
    'Empty: `raft`.',
  ),
  init_peerset: about(
    z.array(peerIdKey).prefault([]),
    'The peers that found the cluster: their ids, or addresses that end in one. The list is the same on all of them.',
    'It counts at the very first start only.',
    'Empty: this peer founds a cluster of its own, or joins one with `--bootstrap`.',
  ),
  wait_for_leader_timeout: about(
    goDuration.prefault(formatGoDuration(defaultConsensusSettings.waitForLeaderMs)),
    'How long a first start waits for a majority, a join for a member, and a write for a leader, before they fail.',
    'Longer: more time for peers that start late. Shorter: users hear sooner that there is no leader.',
    '`0s`: as long as it takes.',
  ),
  network_timeout: withoutEffect(
    positiveDuration.prefault('10s'),
    'a message of raft is given up after 10 seconds without an answer',
  ),
  commit_retries: about(
    wholeNumber.prefault(0),
    'How often a write is sent again after the leader has answered with an error that this peer does not know, such as one of Go.',
    'After a lost connection or a change of the leader it is sent again in any case, until `wait_for_leader_timeout` is over.',
  ),
  commit_retry_delay: about(
    goDuration.prefault(formatGoDuration(defaultConsensusSettings.retryDelayMs)),
    'Pause before a write is sent again, unless another leader is known before.',
    'Longer: the write takes longer. Shorter: more requests to a leader that is in trouble.',
  ),
  backups_rotate: about(
    z.int().positive({ error: 'should be larger than 0' }).prefault(6),
    'How many replaced states are kept, as `raft.old.0` (the latest), `raft.old.1` and so on.',
    'More: more space on the disk. Fewer: the oldest are deleted earlier.',
  ),
  datastore_namespace: withoutEffect(
    z.string().meta({ hidden: true }).prefault('/r'),
    'the pinset has a folder of its own',
  ),
  heartbeat_timeout: about(
    electionTimeout,
    'Silence of the leader after which the others elect a new one.',
    'Longer: nothing can be pinned for longer after the leader has failed.',
    'Shorter: pauses of the network or of a busy machine lead to elections, in which nothing can be pinned.',
  ),
  election_timeout: withoutEffect(
    electionTimeout,
    '`heartbeat_timeout` counts for elections, too, and must not be longer than this',
    'heartbeat_timeout',
  ),
  commit_timeout: withoutEffect(
    durationAtLeast(1, 'is too low: 1ms at least').prefault('50ms'),
    'the leader tells the others of a commit with its next entries, or after a short, fixed time',
  ),
  max_append_entries: about(
    z.int().min(1).max(1024).prefault(defaultOf(node.appendEntriesMax)),
    'Most entries of the log in one message of the leader.',
    'Fewer: a peer that was away needs more messages to catch up.',
  ),
  trailing_logs: about(
    wholeNumber.prefault(defaultOf(node.trailingEntries)),
    'Entries of the log that are kept behind a snapshot. A peer that lacks older ones gets the whole pinset.',
    'More: a peer can be away for longer before that, but each peer needs more memory and disk. At most 125000 count.',
  ),
  snapshot_interval: about(
    timeout.prefault(formatGoDuration(defaultOf(node.snapshotIntervalMs))),
    'Least time between two snapshots of the pinset, unless the log needs too much memory.',
    'Longer: the log grows larger, and takes longer to read at a start. Shorter: the pinset is written more often.',
  ),
  snapshot_threshold: about(
    wholeNumber.prefault(defaultOf(node.snapshotThreshold)),
    'Least number of new entries of the log between two snapshots.',
    'More: the log grows larger, and takes longer to read at a start. Fewer: the pinset is written more often.',
  ),
  leader_lease_timeout: about(
    timeout.prefault('500ms'),
    'A leader that hears from no majority for twice this time, or for `heartbeat_timeout` if that is shorter, steps down.',
    'It must not be longer than `heartbeat_timeout`.',
    'Longer: a leader that is cut off notices it later. Shorter: more heartbeats, and a short fault of the network ends its term.',
  ),
})

/** The section `consensus.raft` of service.json. */
export const raftSection = about(
  keys.superRefine((section, ctx) => {
    if (section.leader_lease_timeout > section.heartbeat_timeout)
      refuseKey(ctx, 'leader_lease_timeout', 'must not be longer than heartbeat_timeout')
    if (section.election_timeout < section.heartbeat_timeout)
      refuseKey(ctx, 'election_timeout', 'must not be shorter than heartbeat_timeout')
  }),
  'Who founds the cluster, and how the peers agree on the pinset.',
)

export const raftInit = { commit_retries: defaultConsensusSettings.commitRetries } satisfies z.input<typeof raftSection>

export function consensusSettingsOf(section: z.output<typeof raftSection>): ConsensusSettings {
  const leaderLeaseMs = Math.round(Math.min(LEASES * section.leader_lease_timeout, section.heartbeat_timeout))
  const heartbeatIntervalMs = Math.max(1, Math.round(leaderLeaseMs / HEARTBEATS_PER_LEASE))
  return {
    raft: {
      tickMs: Math.max(1, Math.min(TICK_MS_MAX, heartbeatIntervalMs)),
      electionTimeoutMs: Math.round(section.heartbeat_timeout),
      heartbeatIntervalMs,
      leaderLeaseMs,
      snapshotThreshold: Math.max(1, section.snapshot_threshold),
      snapshotIntervalMs: Math.round(section.snapshot_interval),
      trailingEntries: section.trailing_logs,
      appendEntriesMax: section.max_append_entries,
    },
    waitForLeaderMs: section.wait_for_leader_timeout,
    retryDelayMs: section.commit_retry_delay,
    commitRetries: section.commit_retries,
  }
}

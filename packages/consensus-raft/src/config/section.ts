import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { about, defaultOf, durationAtLeast, refuseKey, wholeNumber, withoutEffect } from '@cluster/interface/settings'
import { type RaftConfigInput, raftConfig } from '@cluster/raft'
import * as z from 'zod'
import { peerIdKey } from './peer-id-key.ts'

export interface ConsensusSettings {
  raft: Omit<RaftConfigInput, 'id'>
  /** How long a write waits for a leader, and a new peer for the others; 0 waits forever. */
  waitForLeaderMs: number
  /** Replaces `waitForLeaderMs` for writes and consistent reads. */
  writeTimeoutMs?: number | undefined
  retryDelayMs: number
  /** Maximum number of backups of the raft directory. */
  backupsRotate?: number
  /** Sets the cluster's limit on voters; 0 is no limit. If omitted, a new cluster gets 5, and an existing one keeps its own. */
  maxVoters?: number | undefined
  /** Asks the leader never to make this peer a voter. */
  neverVote?: boolean
  /** How long a voter may be down before a non-voter replaces it. */
  voterTimeoutMs?: number
}

export const DEFAULT_MAX_VOTERS = 5
export const DEFAULT_VOTER_TIMEOUT_MS = 30_000
export const DEFAULT_BACKUPS_ROTATE = 6

export const defaultConsensusSettings: ConsensusSettings = {
  raft: {},
  waitForLeaderMs: 15_000,
  retryDelayMs: 200,
}

/** Maximum tick length. Raft counts time in ticks, so the shortest configured duration should span several ticks. */
const TICK_MS_MAX = 50
/**
 * The leader lease is this multiple of `leader_lease_timeout`. On a slow, lossy link, replies to heartbeats are often
 * half a second late during a content transfer. The longer lease keeps the leader from stepping down when all followers
 * are late at once.
 */
const LEASE_FACTOR = 2
/**
 * The number of heartbeats per leader lease. A follower's election timeout is at least as long as the lease. The number
 * is low because heartbeats wake all peers, and cause most of an idle cluster's work.
 */
const HEARTBEATS_PER_LEASE = 5

/** hashicorp/raft rejects shorter timeouts. */
const timeout = durationAtLeast(5, 'is too low: 5ms at least')

const node = raftConfig.shape
const electionTimeout = timeout.prefault(formatGoDuration(defaultOf(node.electionTimeoutMs)))

const keys = z.strictObject({
  data_folder: about(
    z.string().meta({ hidden: true }).prefault(''),
    'Directory for the raft log and the pinset, relative to the configuration directory.',
    'If empty, `raft` is used.',
  ),
  init_peerset: about(
    z.array(peerIdKey).prefault([]),
    'The initial peers of the cluster: peer IDs, or multiaddresses that end in one. Use the same list on all of them.',
    'Only used on the first start.',
    'If the list is empty, this peer starts a new cluster, or joins one with `--bootstrap`.',
  ),
  max_voters: about(
    wholeNumber.meta({ hidden: true }).optional(),
    'Maximum number of peers that vote. The others store pins and serve the APIs, but writes do not depend on them.',
    'The limit belongs to the cluster: change it on any one peer and restart that peer, and the latest change applies to all.',
    `If no peer sets it, a new cluster has ${DEFAULT_MAX_VOTERS} voters, and in a cluster from Go every peer votes.`,
    'More voters tolerate more failures at once, but each write waits for more disks. `0`: no limit.',
  ),
  never_vote: about(
    z.boolean().meta({ hidden: true }).prefault(false),
    'Asks the leader not to give this peer a vote, for example because it is often offline or has a slow link.',
  ),
  voter_timeout: about(
    positiveDuration.meta({ hidden: true }).prefault(formatGoDuration(DEFAULT_VOTER_TIMEOUT_MS)),
    'How long a voter may be down or behind before the leader gives its vote to a non-voter, which must have been healthy for a third of this time.',
    'With a longer timeout, the cluster tolerates fewer failures for longer. With a shorter one, a restart moves a vote.',
  ),
  wait_for_leader_timeout: about(
    goDuration.prefault(formatGoDuration(defaultConsensusSettings.waitForLeaderMs)),
    'How long a new peer waits for a quorum on its first start, or for a reply from a member when it joins. Also the default of `write_timeout`.',
    'A longer timeout leaves more time for peers that start late. With a shorter one, requests fail sooner when there is no leader.',
    '`0s`: no timeout.',
  ),
  write_timeout: about(
    goDuration.meta({ hidden: true }).optional(),
    'How long a write or a consistent read waits for a leader. If unset, `wait_for_leader_timeout` applies.',
    'A longer timeout outlasts longer elections. With a shorter one, requests fail sooner when there is no quorum.',
    '`0s`: no timeout.',
  ),
  network_timeout: withoutEffect(positiveDuration.prefault('10s'), 'raft requests always time out after 10 seconds'),
  commit_retries: withoutEffect(
    wholeNumber.prefault(0),
    'a write that was certainly not applied is retried until `write_timeout` expires, and no other is retried',
  ),
  commit_retry_delay: about(
    goDuration.prefault(formatGoDuration(defaultConsensusSettings.retryDelayMs)),
    'Delay before a write is retried, unless a new leader is elected sooner.',
    'With a longer delay, a retried write takes longer. With a shorter one, an overloaded leader gets more requests.',
  ),
  backups_rotate: about(
    z.int().positive({ error: 'should be larger than 0' }).prefault(DEFAULT_BACKUPS_ROTATE),
    'Number of old raft directories to keep when the current one is replaced, for example by `state cleanup`. They are named `raft.old.0` (the latest), `raft.old.1` and so on.',
    'A higher number needs more disk space. With a lower one, they are deleted sooner.',
  ),
  datastore_namespace: withoutEffect(
    z.string().meta({ hidden: true }).prefault('/r'),
    'the pinset has its own directory',
  ),
  heartbeat_timeout: about(
    electionTimeout,
    'How long a voter waits without contact from the leader before it starts an election.',
    'With a longer timeout, failover takes longer, and nothing can be pinned meanwhile.',
    'With a shorter one, network delays or a busy machine trigger elections, during which nothing can be pinned.',
  ),
  election_timeout: withoutEffect(
    electionTimeout,
    '`heartbeat_timeout` is also the election timeout, and must not be longer than this',
    'heartbeat_timeout',
  ),
  commit_timeout: withoutEffect(
    durationAtLeast(1, 'is too low: 1ms at least').prefault('50ms'),
    'the leader announces a commit with its next entries, or after a short fixed delay',
  ),
  max_append_entries: about(
    z.int().min(1).max(1024).prefault(defaultOf(node.appendEntriesMax)),
    'Maximum number of log entries in one AppendEntries request.',
    'With a lower limit, a lagging peer needs more requests to catch up.',
  ),
  trailing_logs: about(
    wholeNumber.prefault(defaultOf(node.trailingEntries)),
    'Number of log entries kept after a snapshot. A peer that lags further behind receives the whole pinset.',
    'With a higher number, a peer can be offline longer and still catch up from the log, but every peer needs more memory and disk space. The value is capped at 125000.',
  ),
  snapshot_interval: about(
    timeout.prefault(formatGoDuration(defaultOf(node.snapshotIntervalMs))),
    'Minimum time between two snapshots of the pinset, unless the log needs too much memory.',
    'With a longer interval, the log grows larger and takes longer to read at startup. With a shorter one, the pinset is written more often.',
  ),
  snapshot_threshold: about(
    wholeNumber.prefault(defaultOf(node.snapshotThreshold)),
    'Minimum number of new log entries between two snapshots.',
    'With a higher number, the log grows larger and takes longer to read at startup. With a lower one, the pinset is written more often.',
  ),
  leader_lease_timeout: about(
    timeout.prefault('500ms'),
    'A leader steps down if it cannot reach a quorum for twice this time, or for `heartbeat_timeout` if that is shorter.',
    'It must not be longer than `heartbeat_timeout`.',
    'With a longer timeout, a partitioned leader steps down later. With a shorter one, more heartbeats are sent, and a brief network fault forces an election.',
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
  'The initial peerset, and the raft settings with which peers agree on the pinset.',
)

export const raftInit = { commit_retries: 1 } satisfies z.input<typeof raftSection>

export function consensusSettingsOf(section: z.output<typeof raftSection>): ConsensusSettings {
  const leaderLeaseMs = Math.round(Math.min(LEASE_FACTOR * section.leader_lease_timeout, section.heartbeat_timeout))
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
    writeTimeoutMs: section.write_timeout,
    retryDelayMs: section.commit_retry_delay,
    backupsRotate: section.backups_rotate,
    maxVoters: section.max_voters,
    neverVote: section.never_vote,
    voterTimeoutMs: section.voter_timeout,
  }
}

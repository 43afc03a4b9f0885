import { defaultSettings } from '@cluster/core'
import { formatGoDuration, goDuration, positiveDuration } from '@cluster/interface'
import { raftConfig } from '@cluster/raft'
import { z } from 'zod'
import { about, defaultOf, durationAtLeast, peerId, text, wholeNumber, withoutEffect } from '../fields.ts'

/** hashicorp/raft refuses shorter ones. */
const timeout = durationAtLeast(5, 'is too low: 5ms at least')

const node = raftConfig.shape
const electionTimeout = timeout.prefault(formatGoDuration(defaultOf(node.electionTimeoutMs)))

const keys = z.strictObject({
  data_folder: about(
    text.meta({ hidden: true }).prefault(''),
    'Folder of the log and of the pinset, relative to the configuration folder.',
    'Empty: `raft`.',
  ),
  init_peerset: about(
    z.array(peerId).prefault([]),
    'The peers that found the cluster: their ids, or addresses that end in one. The list is the same on all of them.',
    'It counts at the very first start only.',
    'Empty: this peer founds a cluster of its own, or joins one with `--bootstrap`.',
  ),
  wait_for_leader_timeout: about(
    goDuration.prefault(formatGoDuration(defaultSettings.waitForLeaderMs)),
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
    goDuration.prefault(formatGoDuration(defaultSettings.retryDelayMs)),
    'Pause before a write is sent again, unless another leader is known before.',
    'Longer: the write takes longer. Shorter: more requests to a leader that is in trouble.',
  ),
  backups_rotate: about(
    z.int().positive({ error: 'should be larger than 0' }).prefault(6),
    'How many replaced states are kept, as `raft.old.0` (the latest), `raft.old.1` and so on.',
    'More: more space on the disk. Fewer: the oldest are deleted earlier.',
  ),
  datastore_namespace: withoutEffect(text.meta({ hidden: true }).prefault('/r'), 'the pinset has a folder of its own'),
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

export const raft = about(
  keys.superRefine((config, ctx) => {
    const problem = (key: keyof typeof config, message: string) =>
      ctx.addIssue({ code: 'custom', path: [key], message, input: config[key] })
    if (config.leader_lease_timeout > config.heartbeat_timeout) {
      problem('leader_lease_timeout', 'must not be longer than heartbeat_timeout')
    }
    if (config.election_timeout < config.heartbeat_timeout) {
      problem('election_timeout', 'must not be shorter than heartbeat_timeout')
    }
  }),
  'Who founds the cluster, and how the peers agree on the pinset.',
)

export const raftInit = { commit_retries: defaultSettings.commitRetries } satisfies z.input<typeof raft>

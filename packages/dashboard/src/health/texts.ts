import { count } from '../format.ts'

export const verdictTexts = {
  healthy: 'Cluster is healthy',
  healthyDetail: (peers: number) =>
    `${count(peers, 'peer is', 'peers are')} online, and every pin has enough replicas.`,
  inMaintenance: (peers: number) => `${count(peers, 'peer is', 'peers are')} in maintenance.`,
  counting: 'Counting replicas…',
  countingDetail: 'This peer does not know yet whether every pin has enough replicas.',
  busy: (replicas: number) => `${count(replicas, 'replica is', 'replicas are')} being pinned.`,
  attention: (n: number) => count(n, 'issue needs attention', 'issues need attention'),
} as const

export const quorumTexts = {
  votersUp: (up: number, all: number) => `${up} of ${count(all, 'voter', 'voters')} up.`,
  writesSurvive: (n: number) => `Writes survive ${count(n, 'more voter failure', 'more voter failures')}.`,
  writesStopped: 'There is no leader, so the cluster accepts no writes.',
} as const

interface AlertFinding {
  readonly level: 'bad' | 'warn'
  readonly title: (peer: string) => string
  readonly isAboutPeer?: true
}

/** The alerts that are findings. An alert's `value` is the fix. */
export const ALERT_FINDINGS = new Map<string, AlertFinding>([
  ['repairs_held', { level: 'bad', title: () => 'Repairs are on hold: too many peers are down' }],
  ['moves_paused', { level: 'warn', title: () => 'Background copying is paused' }],
  [
    'partial_partition',
    { level: 'warn', title: (peer) => `${peer} has a broken link to another peer`, isAboutPeer: true },
  ],
  ['ipfs_read_only', { level: 'warn', title: (peer) => `IPFS on ${peer} cannot write`, isAboutPeer: true }],
  ['state_disk_low', { level: 'warn', title: (peer) => `The state disk of ${peer} is nearly full`, isAboutPeer: true }],
  ['pinset_lost', { level: 'warn', title: (peer) => `Most pins of ${peer} are not in the pinset`, isAboutPeer: true }],
  ['corrupt_blocks', { level: 'warn', title: (peer) => `${peer} has lost blocks`, isAboutPeer: true }],
  ['scrub_behind', { level: 'warn', title: (peer) => `The scrub of ${peer} is behind`, isAboutPeer: true }],
])

export const findingTexts = {
  peerUnreachable: (name: string) => `${name} is unreachable`,
  peersUnreachable: (n: number) => `${n} peers are unreachable`,
  peersUnreachableFix: 'Check that these peers are running, and the network between them and this peer.',
  peerUnreachableFix:
    'Check that the peer is running and reachable. If it is permanently lost, remove it with `ipfs-cluster-ctl peers rm`, so that other peers take over its pins.',
  notSynced: (name: string) => `${name} is not synced`,
  waitingFix: 'The peer has heard from no trusted peer yet. Start one, and check `trusted_peers` and `cluster_name`.',
  syncingFix: 'The peer is fetching the pinset. Until it has finished, it unpins nothing.',
  noLeader: 'No leader: the cluster cannot accept writes',
  noLeaderFix: (needed: number, all: number) =>
    `A quorum of ${needed} of ${all} voters must be running and able to reach each other.`,
  splitBrain: (name: string) => `The pinset of ${name} has diverged`,
  splitBrainFix: 'The cluster has a split brain. See docs/operations/split-brain.md for how to merge the pinsets.',
  notReady: (name: string) => `${name} is not ready`,
  notReadyFix: 'The peer should catch up automatically. If this persists, its logs show what it is waiting for.',
  ipfs: (name: string) => `IPFS on ${name} is unreachable`,
  ipfsFix: 'Start the IPFS daemon. Pinning resumes automatically.',
  underReplicated: (n: number) => `${count(n, 'pin is', 'pins are')} under-replicated`,
  underReplicatedFix:
    'The cluster repairs these pins when it can. If this persists, start the missing peers or add a peer.',
  unavailable: (n: number) => `${count(n, 'pin is', 'pins are')} unavailable`,
  unavailableFix:
    'No reachable peer holds the content. If the content is still being fetched, wait. Otherwise start a peer that had the content, or add the content again.',
  failed: (n: number) => `${count(n, 'replica', 'replicas')} failed to pin`,
  failedFix: 'Failed pins are retried automatically. Open a pin to see its error.',
  pending: (age: string) => `A pin has been pending for ${age}`,
  pendingFix: 'The content of the pin may not be available on the network. Open the pin to see what it is waiting for.',
  full: (name: string) => `${name} is full`,
  space: (name: string, free: string) => `${name} has only ${free} free`,
  spaceFix: 'Add disk space or a peer, or unpin content and run garbage collection. A full peer gets no new pins.',
  fewVoters: (n: number) => `With ${count(n, 'voter', 'voters')}, one failure stops all writes`,
  fewVotersFix: 'Add a peer: three voters tolerate one failure.',
} as const

import { ClusterError, divergedError, FEWER_COPIES, millisOf } from '@cluster/interface'
import { differingSettings, noFailureTolerated, noLeader, peersDown } from './cluster-tests.ts'
import { count, isNearlyFull, listOf } from './facts.ts'
import { type ConditionRule, onAlert, onEachPeer } from './rule.ts'

const HOUR_MS = 3_600_000

const lostPins = (name: string): string => `Most pins of ${name} are not in the pinset`
const orphaned = onAlert('pinset_lost', lostPins)

const lowOnSpace = onEachPeer(({ name, state, usedBytes: used, freeBytes: free }) => {
  if (state === 'full') return `${name} is full`
  if (used === undefined || free === undefined) return undefined
  return isNearlyFull(used, free) && `${name} has only ${(100n * free) / (used + free)}% of its space left`
})

const TABLE = {
  ClusterWithoutLeader: {
    severity: 'critical',
    scope: 'cluster',
    meaning: 'There is no leader, so pins cannot be added or removed. IPFS keeps serving the content.',
    fix: 'Start the voters that `ipfs-cluster-ctl health` lists as unreachable. If they are lost for good, follow docs/operations/majority-lost.md.',
    test: noLeader,
  },
  ClusterPeerDown: {
    severity: 'warning',
    scope: 'cluster',
    meaning: 'A peer does not respond, and is not in maintenance.',
    fix: 'Check that the peer is running and reachable. If it is lost for good, remove it with `ipfs-cluster-ctl peers rm`, so that other peers take over its pins: see docs/operations/dead-machine.md.',
    test: peersDown,
  },
  ClusterNoFailureTolerated: {
    severity: 'warning',
    scope: 'cluster',
    delayMinutes: 15,
    meaning: 'Writes will stop if one more voter, or the relay between the voters, fails.',
    fix: 'Stop no other voter. Start those that are down, or add a peer: see docs/operations/voters.md.',
    test: noFailureTolerated,
  },
  ClusterPartialPartition: {
    severity: 'warning',
    scope: 'cluster',
    meaning: 'Two peers are up, but cannot reach each other.',
    fix: 'Run `ipfs-cluster-service doctor` on one of them, and repair the firewall, route or address.',
    ...onAlert('partial_partition', (name) => `${name} has a broken link to another peer`),
  },
  ClusterSettingsDiffer: {
    severity: 'warning',
    scope: 'cluster',
    meaning: 'Peers disagree on a shared setting, such as the API users or the default replication factors.',
    fix: 'Give each setting the same value in the service.json or `CLUSTER_*` variables of every peer. A password and its hash count as the same value. Then run `ipfs-cluster-ctl config reload` on each changed peer, and restart it if that says so. `ipfs-cluster-ctl replication set` overrides the replication factors, and names the peers that still need its value in their service.json.',
    test: differingSettings,
  },
  ClusterPeerNotReady: {
    severity: 'warning',
    delayMinutes: 30,
    meaning: 'A peer is still joining, catching up or waiting for a leader, or has diverged.',
    fix: 'If this persists, `ipfs-cluster-service status` on that peer shows what it is waiting for.',
    ...onEachPeer(
      ({ name, status, state }) => status && !status.ready && state !== 'maintenance' && `${name} is not ready`,
    ),
  },
  ClusterPeerBehind: {
    severity: 'warning',
    delayMinutes: 10,
    meaning: 'A peer is over 10,000 log entries behind, and serves an outdated pinset.',
    fix: 'If the number shrinks, wait. Otherwise give the peer a faster disk.',
    ...onEachPeer(({ name, status }) => {
      const entries = status ? status.commitIndex - status.appliedIndex : 0
      return entries > 10_000 && `${name} is ${count(entries, 'log entry', 'log entries')} behind`
    }),
  },
  ClusterPinsetDiverged: {
    severity: 'critical',
    alert: 'two_histories',
    meaning: 'Peers have different pinsets.',
    fix: 'Delete no data, and follow docs/operations/split-brain.md.',
    ...onEachPeer(({ name, status }) => {
      if (status?.diverged)
        return [{ summary: `The pinset of ${name} has diverged`, fix: divergedError(status.diverged).message }]
      return (
        status?.differsFrom?.slice(0, 1).map(({ peer: other, index }) => {
          const { message, fix } = new ClusterError('PINSETS_DIFFER', { peer: name, other, index })
          return { summary: message, fix }
        }) ?? []
      )
    }),
  },
  ClusterPinsetLost: {
    severity: 'warning',
    scope: 'peer',
    meaning:
      'The pinset lacks pins that a peer had, as after all peers have lost their state, or after an older pinset was restored.',
    fix: 'Run the command that `ipfs-cluster-ctl health` prints. It restores a pinset backup, or else imports a list of CIDs.',
    ...orphaned,
    test(facts, now) {
      const restorable = facts.peers.flatMap(({ peer, peername, restoreAdvice: fix }) =>
        fix === undefined
          ? []
          : { summary: `A pinset backup of ${peername || peer} has pins that the pinset lacks`, peer, fix },
      )
      // A backup also has the names, which a list of orphans lacks.
      return restorable.length > 0 ? restorable : orphaned.test(facts, now)
    },
  },
  ClusterPeerNotSynced: {
    severity: 'warning',
    delayMinutes: 30,
    meaning: 'A crdt peer lacks writes of other peers, and unpins nothing until it has them.',
    fix: 'If this persists, start the peer that made the missing writes. If that one is lost for good, stop the unsynced peer, and give the writes up with `ipfs-cluster-service state crdt mark-clean`.',
    ...onEachPeer(({ name, status, state, isLagging = false }) => {
      if (!status?.sync || status.sync.state === 'synced' || state === 'maintenance') return false
      if (status.ready && !isLagging) return false
      const summary = `${name} is not synced`
      const fix =
        'The peer has heard from no trusted peer yet. Start one, and check the secret, `trusted_peers` and `cluster_name`. If its address is not in the peerstore, pass it with `--bootstrap`.'
      return status.sync.state === 'waiting' ? [{ summary, fix }] : summary
    }),
  },
  ClusterPeerNotTrusted: {
    severity: 'warning',
    meaning: 'A crdt peer accepts writes that the other peers ignore.',
    fix: 'Write through a trusted peer. Or add this one to `trusted_peers` on the others and restart them, which also applies its earlier writes.',
    ...onEachPeer(
      ({ name, status }) =>
        status?.sync?.isDistrusted === true && `The other peers do not trust ${name}, so its writes reach nobody`,
    ),
  },
  ClusterIpfsDown: {
    severity: 'warning',
    meaning: 'The IPFS node of a peer does not respond.',
    fix: 'Start the IPFS daemon, or correct `node_multiaddress`. Pinning resumes by itself.',
    ...onEachPeer(
      ({ name, ipfsError, state }) =>
        ipfsError !== '' && state !== 'maintenance' && `IPFS on ${name} is unreachable: ${ipfsError}`,
    ),
  },
  ClusterIpfsReadOnly: {
    severity: 'critical',
    scope: 'peer',
    meaning: 'A peer cannot write to its IPFS repository, often because of disk errors.',
    fix: 'Check `dmesg`. If the disk is failing, drain the peer. Otherwise remount it read-write. No restart is needed.',
    ...onAlert('ipfs_read_only', (name) => `IPFS on ${name} cannot write`),
  },
  ClusterIpfsShared: {
    severity: 'warning',
    scope: 'cluster',
    meaning: 'Two peers use the same IPFS node or node key, so their replicas count once.',
    fix: 'Give each peer an IPFS node of its own.',
    ...onAlert('shared_ipfs', (name) => `${name} shares its IPFS node with another peer`),
  },
  ClusterCannotAllocate: {
    severity: 'warning',
    scope: 'cluster',
    meaning:
      'Too few peers are eligible for the default replication factor. If that is -1, no peer can take a pin with a factor of its own.',
    fix: 'Fix the peers that are refused, add peers, or lower the default with `ipfs-cluster-ctl replication set`. A peer needs free space, and each tag that `allocate_by` lists.',
    test: ({ allocationError: summary }) => (summary === undefined ? [] : [{ summary }]),
  },
  ClusterPinsUnavailable: {
    severity: 'critical',
    scope: 'cluster',
    // The time to reboot the only peer that has a pin.
    delayMinutes: 15,
    alert: 'pins_unavailable',
    meaning:
      'Some pins have no confirmed replica. New pins that make progress do not count, nor do pins that a running peer has yet to check.',
    fix: 'No reachable peer holds the pins that `ipfs-cluster-ctl status --unavailable` lists. Start a peer that had them, or see why they stall: `ipfs-cluster-ctl pin explain CID`.',
    test(facts) {
      const { replicas, peers } = facts
      const found = pinsThatAre('unavailable', replicas && replicas.unavailable - (replicas.unfetched ?? 0))
      const areAllUp = peers.every(({ error, ipfsError }) => error + ipfsError === '') && peersDown(facts)?.length === 0
      const fix =
        'All peers are up, but none has an intact replica of the pins that `ipfs-cluster-ctl status --unavailable` lists. `ipfs-cluster-ctl pin explain CID` says why. If the content is lost, add it again.'
      return areAllUp && !facts.hasUncountedPeers ? found?.map((each) => ({ ...each, fix })) : found
    },
  },
  ClusterPinsScarce: {
    severity: 'warning',
    scope: 'cluster',
    // The time to replace the replicas of a failed peer.
    delayMinutes: 30,
    alert: 'too_few_copies',
    meaning: 'Some pins have fewer replicas than their minimum. New pins that make progress do not count.',
    fix: 'The cluster repairs the pins that `ipfs-cluster-ctl status --under-replicated` lists. If this persists, start the missing peers, or add peers or space. With `disable_repinning`, run `ipfs-cluster-ctl recover`.',
    test({ replicas }) {
      if (replicas === undefined) return undefined
      const { underReplicated, unavailable, unfetched, unchecked = 0 } = replicas
      // The count includes the unavailable pins, which have their own condition unless they were never fetched.
      if (underReplicated > unavailable + unchecked) return pinsThatAre('under-replicated', underReplicated)
      const wait =
        'Wait until the peers have started and worked off their queues. If this persists, `ipfs-cluster-ctl pin explain CID` says why.'
      if (unchecked > 0) return pinsThatAre('not checked yet', unchecked)?.map((each) => ({ ...each, fix: wait }))
      const fix =
        '`ipfs-cluster-ctl status --unavailable` lists the pins, and `ipfs-cluster-ctl pin explain CID` says why one stalls.'
      return pinsThatAre('not fetched yet', unfetched ?? 0)?.map((each) => ({ ...each, fix }))
    },
  },
  ClusterPinsFail: {
    severity: 'warning',
    delayMinutes: 60,
    meaning: 'Pins keep failing on a peer.',
    fix: '`ipfs-cluster-ctl status --filter error` shows the errors. The pins are retried automatically, or at once by `ipfs-cluster-ctl recover`.',
    ...onEachPeer(
      ({ name, work }) =>
        work && work.failed > 0 && `${count(work.failed, 'replica', 'replicas')} failed to pin on ${name}`,
    ),
  },
  ClusterPinsWait: {
    severity: 'warning',
    delayMinutes: 60,
    meaning:
      'A peer has pending pins that are over six hours old. This is normal for a new peer, and during a rebalance.',
    fix: 'If the list of `ipfs-cluster-ctl status --filter queued,pinning` shrinks, wait. Otherwise `ipfs-cluster-ctl pin explain CID` gives the cause and fix.',
    ...onEachPeer(({ name, work }, now) => {
      const hours = work?.oldest === undefined ? 0 : Math.floor((now - millisOf(work.oldest)) / HOUR_MS)
      return work && hours >= 6 && `A pin that is ${hours} hours old is pending on ${name}`
    }),
  },
  ClusterFollowFailing: {
    severity: 'warning',
    meaning: 'A named pin keeps failing to follow its IPNS name or DNSLink.',
    fix: 'Check that the name is published, and that the leader can resolve it. To stop following, run `ipfs-cluster-ctl pin set NAME CID`.',
    ...onEachPeer(({ following }) =>
      (following?.failures ?? []).map(({ name, path, error }) => ({
        summary: `${JSON.stringify(name)} cannot follow ${path}: ${error}`,
        instance: name,
      })),
    ),
  },
  ClusterRepairsHeld: {
    severity: 'critical',
    scope: 'cluster',
    meaning: 'Pins lack replicas, but too many peers are down for automatic repairs.',
    fix: 'Look for a common cause, such as power or the network. If the peers are gone and the others have room, run `ipfs-cluster-ctl recover`.',
    ...onAlert('repairs_held', 'Repairs are on hold: too many peers are down'),
  },
  ClusterMovesPaused: {
    severity: 'warning',
    scope: 'cluster',
    delayMinutes: 60,
    meaning: 'An operator has paused all copying, including repairs.',
    fix: 'Run `ipfs-cluster-ctl moves resume`. If the copying slows the cluster down, limit it: see docs/operations/failures.md#watching-and-limiting-the-copying.',
    ...onAlert('moves_paused', 'Background copying is paused'),
  },
  ClusterDiskSpaceLow: {
    severity: 'warning',
    meaning: 'An IPFS node is full, or has less than 10% of its space left. A full peer gets no new pins.',
    fix: 'If `df` shows free space, raise the storage limit of IPFS. Otherwise add disk space or a peer, or unpin content and run `ipfs-cluster-ctl ipfs gc`.',
    scope: 'peer',
    test(facts, now) {
      const found = lowOnSpace.test(facts, now)
      if (!facts.isEverywhere || facts.peers.length < 2) return found
      const fix = `Raise the storage limit of IPFS, add disk space, or unpin content and run \`ipfs-cluster-ctl ipfs gc\`. By default ${FEWER_COPIES}.`
      return found?.map((each) => ({ ...each, fix }))
    },
  },
  ClusterStateDiskFull: {
    severity: 'critical',
    alert: 'state_disk_low',
    meaning: "The disk with a peer's pinset is nearly full. The peer refuses new pins, and stops if the disk runs out.",
    fix: 'Delete unrelated files, or enlarge the disk. If IPFS shares it, unpin content and run `ipfs-cluster-ctl ipfs gc`. No restart is needed.',
    ...onEachPeer(
      ({ name, stateShortage }) => stateShortage !== undefined && `${name} refuses new pins: ${stateShortage}`,
    ),
  },
  ClusterBlocksCorrupt: {
    severity: 'warning',
    scope: 'peer',
    meaning:
      'A peer has found missing or corrupt blocks in the last 24 hours, and repairs those of which another peer has a copy.',
    fix: "Check `dmesg` and the disk's SMART data. If the disk is failing, drain the peer: see docs/operations/failures.md#draining-a-peer.",
    ...onAlert('corrupt_blocks', (name) => `${name} has lost blocks`),
  },
  ClusterScrubBehind: {
    severity: 'warning',
    scope: 'peer',
    delayMinutes: 60,
    meaning: 'A peer cannot read all its content within `scrub_interval`, or IPFS failed to read some pins.',
    fix: 'Raise `scrub_bytes_per_second` or `scrub_interval`, and reload the configuration. The log names any unreadable pins.',
    ...onAlert('scrub_behind', (name) => `The scrub of ${name} is behind`),
  },
  ClusterScrubsOff: {
    severity: 'info',
    scope: 'cluster',
    meaning: 'A peer verifies only samples of its blocks.',
    fix: 'Set `cluster.scrub_interval` to `720h`, and reload the configuration.',
    test({ peers }) {
      const names = peers.flatMap(({ peer, peername, scrub }) => (scrub?.intervalMs === 0 ? peername || peer : []))
      return names.length === 0
        ? []
        : [{ summary: `Scrubs are off on ${listOf(names)}, so corrupt blocks can go unnoticed` }]
    },
  },
  ClusterBackupFailing: {
    severity: 'warning',
    meaning: 'The last scheduled pinset backup could not be written or pinned.',
    fix: 'Make `backup_folder` writable, or free space in it, and the peer retries within ten minutes. If only pinning failed, the next backup clears this.',
    ...onEachPeer(
      ({ name, backup }) => backup?.error !== undefined && `The last backup on ${name} failed: ${backup.error}`,
    ),
  },
  ClusterBackupTooOld: {
    severity: 'warning',
    delayMinutes: 30,
    meaning: 'The newest scheduled pinset backup is older than 1.5 times `backup_interval`.',
    fix: 'A peer makes pinset backups only while it is ready. Meanwhile, make one by hand: see docs/operations/backup.md#creating-a-pinset-backup.',
    ...onEachPeer(({ name, backup }, now) => {
      if (backup?.lastSuccessMs === undefined) return backup !== undefined && `There is no backup on ${name}`
      const isOverdue = now - backup.lastSuccessMs > 1.5 * backup.intervalMs
      return isOverdue && `The newest backup on ${name} is from ${new Date(backup.lastSuccessMs).toISOString()}`
    }),
  },
  ClusterSavesRefused: {
    severity: 'warning',
    scope: 'cluster',
    delayMinutes: 15,
    meaning:
      'The cluster has backups or buckets, but refuses to add to them, since an IPFS node serves strangers or is unknown.',
    fix: 'Run `ipfs-cluster-ctl save`, whose error names the peers and the fix. See docs/operations/security.md#who-can-read-your-content.',
    test: ({ refusesSaves }) =>
      refusesSaves ? [{ summary: 'New backups are refused, because an IPFS node may serve strangers' }] : [],
  },
  ClusterSaveOverdue: {
    severity: 'warning',
    scope: 'cluster',
    meaning:
      'A backup with `save --every` has missed a run, or its last two runs were incomplete or did not get their replicas.',
    fix: 'Run `ipfs-cluster-ctl save` on that machine, and check its schedule. If the backup has ended, run `save --every 0` there, or remove it with `ipfs-cluster-ctl pin rm NAME`, adding `--account` for that of an account.',
    test: ({ stoppedBackups }) => stoppedBackups,
  },
  ClusterCertificateExpiring: {
    severity: 'warning',
    meaning: 'The TLS certificate of an API expires within two weeks, or has expired.',
    fix: 'Renew it, and run `ipfs-cluster-ctl config reload` on that peer.',
    ...onEachPeer(({ name, certificates = [] }, now) =>
      certificates
        .filter(({ expiresMs }) => expiresMs - now < 14 * 24 * HOUR_MS)
        .map(({ api, expiresMs }) => ({
          summary: `The certificate of ${api} on ${name} is valid until ${new Date(expiresMs).toISOString()}`,
          instance: api,
        })),
    ),
  },
  ClusterWebhookDisabled: {
    severity: 'warning',
    meaning: 'A webhook endpoint has responded with status 410, so a peer only queues its events.',
    fix: 'Remove the endpoint from `cluster.webhooks`, or run `ipfs-cluster-ctl config reload` on that peer to enable it again.',
    ...onEachPeer(({ name, disabledWebhooks = [] }) =>
      disabledWebhooks.map((instance) => ({
        summary: `The webhook endpoint ${instance} is disabled on ${name}, because it responded with status 410`,
        instance,
      })),
    ),
  },
  ClusterWorkerFailing: {
    severity: 'warning',
    delayMinutes: 15,
    meaning:
      'A background task of a peer, such as expiring pins or collecting garbage, has failed three times in a row.',
    fix: 'Remove the cause that the error names; the task is retried by itself. The log of that peer has the first error in full. If the cause is unclear, restart the peer, and report a bug.',
    ...onEachPeer(({ name, status, ipfsError, stateShortage, failingWorkers = [] }) => {
      // Workers fail in many ways in these states, which have conditions of their own.
      const lacksLeader = !status?.sync && status?.leader === undefined
      if (!status?.ready || lacksLeader || ipfsError !== '' || stateShortage !== undefined) return undefined
      return failingWorkers.map(({ name: instance, runs, sinceMs, lastError }) => ({
        summary: `The task "${instance}" has failed ${runs} times on ${name} since ${new Date(sinceMs).toISOString()}: ${lastError}`,
        instance,
      }))
    }),
  },
} satisfies Record<string, ConditionRule>

function pinsThatAre(what: string, pins: number | undefined): ReturnType<ConditionRule['test']> {
  if (pins === undefined) return undefined
  return pins === 0 ? [] : [{ summary: `${count(pins, 'pin is', 'pins are')} ${what}` }]
}

export type ConditionName = keyof typeof TABLE

/**
 * Everything that can be wrong with a running cluster. Peers evaluate this table for `health`, the dashboard, `doctor`,
 * webhooks and metrics, and `pnpm run docs` generates the Prometheus rules and the runbook from it.
 */
export const CONDITIONS: Readonly<Record<ConditionName, ConditionRule>> = TABLE

import type { IpfsFacts, Peer, PeerFacts } from '@cluster/core'
import { type Clock, millisOf, type PeerId } from '@cluster/interface'
import type { Condition, Conditions } from './alerts.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

type Rule = Pick<Condition, 'severity' | 'forMs'> & { readonly isShared?: true }

/**
 * The names, severities and thresholds are those of docs/operations/monitoring/alerts.yaml. `forMs` is set for
 * conditions that are normal for a while.
 */
export const RULES = {
  ClusterPeerDown: { severity: 'warning', isShared: true },
  ClusterWithoutLeader: { severity: 'critical', isShared: true },
  ClusterNoFailureTolerated: { severity: 'warning', isShared: true, forMs: 15 * MINUTE },
  ClusterPinsUnavailable: { severity: 'critical', isShared: true, forMs: 15 * MINUTE },
  ClusterPinsScarce: { severity: 'warning', isShared: true, forMs: 30 * MINUTE },
  ClusterPartialPartition: { severity: 'warning', isShared: true },
  ClusterRepairsHeld: { severity: 'critical', isShared: true },
  ClusterMovesPaused: { severity: 'warning', isShared: true, forMs: HOUR },
  ClusterPeerNotReady: { severity: 'warning', forMs: 30 * MINUTE },
  ClusterPinsetDiverged: { severity: 'critical' },
  ClusterPeerNotSynced: { severity: 'warning', forMs: 30 * MINUTE },
  ClusterIpfsDown: { severity: 'warning' },
  ClusterPinsFail: { severity: 'warning', forMs: HOUR },
  ClusterPinsWait: { severity: 'warning', forMs: HOUR },
  ClusterDiskSpaceLow: { severity: 'warning' },
  ClusterStateDiskFull: { severity: 'critical' },
  ClusterIpfsReadOnly: { severity: 'critical' },
  ClusterBlocksCorrupt: { severity: 'warning' },
  ClusterScrubBehind: { severity: 'warning', forMs: HOUR },
  ClusterBackupFailing: { severity: 'warning' },
  ClusterBackupTooOld: { severity: 'warning', forMs: 30 * MINUTE },
  ClusterCertificateExpiring: { severity: 'warning' },
} as const satisfies Record<string, Rule>
type Name = keyof typeof RULES

const RULE_OF_ALERT = new Map<string, Name>([
  ['partial_partition', 'ClusterPartialPartition'],
  ['repairs_held', 'ClusterRepairsHeld'],
  ['moves_paused', 'ClusterMovesPaused'],
  ['ipfs_read_only', 'ClusterIpfsReadOnly'],
  ['corrupt_blocks', 'ClusterBlocksCorrupt'],
  ['scrub_behind', 'ClusterScrubBehind'],
])

/** What a peer knows about itself. Only a program that makes backups or serves TLS has the optional methods. */
export interface Facts extends Pick<PeerFacts, 'ipfs' | 'stateDisk'> {
  backup?(): Promise<{ intervalMs: number; lastSuccessMs: number | undefined; error: string | undefined } | undefined>
  certificates?(): readonly { readonly api: string; readonly expiresMs: number }[]
}

export interface ConditionsDeps {
  readonly self: PeerId
  readonly peername: string
  readonly cluster: Pick<Peer['cluster'], 'peerStatus' | 'unreachablePeers' | 'adminStates' | 'work' | 'alerts'>
  readonly facts: Facts
  memberCount(): number
  /** Whether a peer still belongs to the cluster, and has no valid ping. */
  isSilent(peer: PeerId): boolean
  /** When the webhooks started, in Unix milliseconds. */
  readonly startedAt: number
  readonly clock: Clock
}

class Findings {
  readonly present: Condition[] = []
  readonly unknown = new Set<string>()

  add(name: Name, summary: string, about: Pick<Condition, 'peer' | 'instance'> = {}): void {
    const runbook = `docs/operations/runbook.md#${name.toLowerCase()}`
    this.present.push({ name, summary, runbook, isShared: false, ...RULES[name], ...about })
  }

  markUnknown(...names: Name[]): void {
    for (const name of names) this.unknown.add(name)
  }
}

/** Lists the failures that this peer sees. It calls no other peer. */
export async function conditionsOf(deps: ConditionsDeps): Promise<Conditions> {
  const found = new Findings()
  const states = deps.cluster.adminStates()
  const inMaintenance = new Set(states.flatMap(({ peer, maintenanceUntil }) => (maintenanceUntil ? peer : [])))
  await ofPeer(deps, found, inMaintenance.has(deps.self))
  ofCluster(deps, found, inMaintenance)
  for (const { name, peer, value } of deps.cluster.alerts()) {
    const rule = RULE_OF_ALERT.get(name)
    if (rule === undefined) continue
    if ('isShared' in RULES[rule]) found.add(rule, `${value}.`, name === 'partial_partition' ? { peer } : {})
    else if (peer === deps.self) found.add(rule, `${deps.peername}: ${value}.`, { peer })
  }
  const isRetired = (peer: PeerId) => states.some((state) => state.peer === peer && state.isDrained)
  // After a restart, a crdt peer does not know of a peer that is down. So only a ping ends that alert.
  const isDown = (peer: PeerId) => deps.isSilent(peer) && !inMaintenance.has(peer) && !isRetired(peer)
  return {
    present: found.present,
    isUnknown: ({ name, peer }) =>
      found.unknown.has(name) || (name === 'ClusterPeerDown' && peer !== undefined && isDown(peer)),
  }
}

function ofCluster(
  { cluster, memberCount }: ConditionsDeps,
  found: Findings,
  inMaintenance: ReadonlySet<PeerId>,
): void {
  const { ready, leader, quorum, sync, replicas, diverged } = cluster.peerStatus()
  const down = cluster.unreachablePeers().filter((peer) => !inMaintenance.has(peer))
  for (const peer of down) found.add('ClusterPeerDown', `Peer ${peer} sends no pings.`, { peer })
  // A peer that has not been ready yet exchanges no pings, so it sees nobody as down.
  if (!ready && down.length === 0) found.markUnknown('ClusterPeerDown')
  // A diverged peer has left the log, so it cannot tell whether the others have a leader.
  if (sync === undefined && leader === undefined && diverged === undefined)
    found.add('ClusterWithoutLeader', 'The cluster has no leader. Writes fail until a quorum of peers is up.')
  const isPlanned = inMaintenance.size > 0 && down.length === 0
  if (leader === undefined) found.markUnknown('ClusterNoFailureTolerated')
  else if (quorum?.failureTolerance === 0 && memberCount() >= 3 && !isPlanned)
    found.add('ClusterNoFailureTolerated', 'If one more voter fails, writes stop.')
  if (replicas === undefined) found.markUnknown('ClusterPinsUnavailable', 'ClusterPinsScarce')
  if (replicas?.unavailable)
    found.add('ClusterPinsUnavailable', `Pins without a confirmed replica: ${replicas.unavailable}.`)
  if (replicas?.underReplicated) found.add('ClusterPinsScarce', `Under-replicated pins: ${replicas.underReplicated}.`)
}

async function ofPeer(deps: ConditionsDeps, found: Findings, isInMaintenance: boolean): Promise<void> {
  const { self, peername, cluster, facts, clock } = deps
  const [{ error, storage }, disk, backup, work] = await Promise.all([
    facts.ipfs(),
    facts.stateDisk(),
    facts.backup?.(),
    // This reads the disk, whose failure must not silence the other alerts.
    cluster.work().catch(() => undefined),
  ])
  const { ready, sync, diverged, differsFrom } = cluster.peerStatus()
  const now = clock.now()
  const add = (name: Name, what: string, instance?: string) =>
    found.add(name, `${peername}: ${what}`, { peer: self, instance })
  if (!ready && !isInMaintenance) add('ClusterPeerNotReady', 'the peer is running, but not ready.')
  if (diverged ?? differsFrom) add('ClusterPinsetDiverged', 'the pinset differs from that of other peers.')
  if (sync !== undefined && sync.state !== 'synced') add('ClusterPeerNotSynced', 'writes of other peers are missing.')
  if (error !== undefined && !isInMaintenance) add('ClusterIpfsDown', `IPFS is unreachable: ${error}`)
  ofDisks({ storage, disk }, found, add)
  if (!ready || work === undefined) found.markUnknown('ClusterPinsFail', 'ClusterPinsWait')
  // Failures are counted in memory, so a pin from before the start may be about to fail again.
  if (work?.oldest !== undefined && millisOf(work.oldest) < deps.startedAt) found.markUnknown('ClusterPinsFail')
  if (work?.failed) add('ClusterPinsFail', `failing pins: ${work.failed}.`)
  if (work?.oldest !== undefined && now - millisOf(work.oldest) > 6 * HOUR)
    add('ClusterPinsWait', 'a pin that is over 6 hours old is still pending.')
  if (backup?.error !== undefined) add('ClusterBackupFailing', `the last backup failed: ${backup.error}`)
  if (backup !== undefined && now - (backup.lastSuccessMs ?? 0) > 1.5 * backup.intervalMs)
    add('ClusterBackupTooOld', 'there is no recent backup.')
  for (const { api, expiresMs } of facts.certificates?.() ?? [])
    if (expiresMs - now < 14 * DAY)
      add(
        'ClusterCertificateExpiring',
        `the certificate of ${api} is valid until ${new Date(expiresMs).toISOString()}.`,
        api,
      )
}

function ofDisks(
  { storage, disk }: Pick<IpfsFacts, 'storage'> & { disk: { readonly isLow: boolean } | undefined },
  found: Findings,
  add: (name: Name, what: string) => void,
): void {
  if (storage === undefined) found.markUnknown('ClusterDiskSpaceLow')
  else if (storage.freeBytes < storage.totalBytes / 10)
    add('ClusterDiskSpaceLow', 'IPFS has less than 10% of its space left.')
  if (disk === undefined) found.markUnknown('ClusterStateDiskFull')
  else if (disk.isLow) add('ClusterStateDiskFull', 'the state disk is below its reserve, so new pins are refused.')
}

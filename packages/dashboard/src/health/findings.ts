import {
  type Alert,
  type ClusterOverview,
  millisOf,
  type PeerOverview,
  type PeerStatus,
  type QuorumStatus,
} from '@cluster/interface'
import { bytes, peerName, peerNameIn, span } from '../format.ts'
import { ALERT_FINDINGS, quorumTexts, findingTexts as t } from './texts.ts'

/** Something that needs attention, and what to do about it. */
export interface Finding {
  readonly level: 'bad' | 'warn'
  readonly title: string
  readonly fix: string
  /** The route with more details. */
  readonly path?: readonly string[]
  readonly query?: Readonly<Record<string, string>>
}

/** A pin that has waited for this long counts as stuck. */
const STUCK_MS = 3_600_000
/** A peer with less than this fraction of its space free is nearly full. */
const NEARLY_FULL = 0.05

/** The fewest voters that keep a quorum when one fails. */
const TOLERANT_VOTERS = 3
/** More unreachable peers than this are reported as one finding. */
const LISTED_MAX = 3

export const workOf = ({ peers }: ClusterOverview) => {
  const sum = (of: (work: NonNullable<PeerOverview['work']>) => number) =>
    peers.reduce((total, { work }) => total + (work === undefined ? 0 : of(work)), 0)
  const oldest = peers.flatMap(({ work }) => (work?.oldest === undefined ? [] : [millisOf(work.oldest)]))
  return {
    inProgress: sum(({ queued, pinning }) => queued + pinning),
    failed: sum(({ failed }) => failed),
    oldest: oldest.length === 0 ? undefined : Math.min(...oldest),
  }
}

/** The leader's view of the voters, or else that of the peer with the latest log. A stale peer names former voters. */
export function quorumOf({ peers }: Pick<ClusterOverview, 'peers'>): QuorumStatus | undefined {
  const statuses = peers.flatMap(({ status }) => (status?.quorum ? status : []))
  statuses.sort((a, b) => b.appliedIndex - a.appliedIndex)
  return (statuses.find(({ role }) => role === 'leader') ?? statuses[0])?.quorum
}

function hasNoLeader({ peers }: Pick<ClusterOverview, 'peers'>): boolean {
  const reachable = peers.filter(({ status }) => status !== undefined)
  return reachable.length > 0 && reachable.every(({ status }) => status?.leader === undefined)
}

/** How many voters are up, and what that means for writes. */
export function quorumText(overview: Pick<ClusterOverview, 'peers'>): string | undefined {
  const quorum = quorumOf(overview)
  if (quorum === undefined) return undefined
  const { voters, down, failureTolerance } = quorum
  const { votersUp, writesStopped, writesSurvive } = quorumTexts
  const writes = hasNoLeader(overview) ? writesStopped : writesSurvive(failureTolerance)
  return `${votersUp(voters.length - down.length, voters.length)} ${writes}`
}

/** Whether the cluster uses crdt consensus, which has no leader. */
export const isCrdt = ({ peers }: Pick<ClusterOverview, 'peers'>): boolean => peers.some(({ status }) => status?.sync)

/** The cluster's problems, most severe first. */
export function findingsOf(overview: ClusterOverview, now: number): readonly Finding[] {
  const { peers, replicas } = overview
  const found: Finding[] = []
  const isLeaderless = !isCrdt(overview) && hasNoLeader(overview)
  const voters = quorumOf(overview)?.voters.length ?? peers.length
  if (isLeaderless)
    found.push({ level: 'bad', title: t.noLeader, fix: t.noLeaderFix(Math.floor(voters / 2) + 1, voters) })
  found.push(...ofUnreachable(overview), ...(isLeaderless ? [] : ofVoters(overview)))
  for (const peer of peers) if (peer.error === '') found.push(...ofPeer(peer, peers, isLeaderless))
  found.push(...ofAlerts(overview))
  const { underReplicated = 0, unavailable = 0 } = replicas ?? {}
  if (unavailable > 0)
    found.push({
      ...{ level: 'bad', title: t.unavailable(unavailable), fix: t.unavailableFix },
      ...{ path: ['pins'], query: { state: 'unavailable' } },
    })
  // The `underReplicated` count includes the unavailable pins, which are already reported above. Warn only if some
  // under-replicated pins are still available.
  if (underReplicated > unavailable)
    found.push({
      ...{ level: 'warn', title: t.underReplicated(underReplicated), fix: t.underReplicatedFix },
      ...{ path: ['pins'], query: { state: 'under-replicated' } },
    })
  const { failed, oldest } = workOf(overview)
  if (failed > 0)
    found.push({
      ...{ level: 'warn', title: t.failed(failed), fix: t.failedFix },
      ...{ path: ['pins'], query: { state: 'error' } },
    })
  if (oldest !== undefined && now - oldest > STUCK_MS)
    found.push({
      ...{ level: 'warn', title: t.pending(span(now - oldest)), fix: t.pendingFix },
      ...{ path: ['pins'], query: { state: 'waiting' } },
    })
  return found.sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad'))
}

/** Returns undefined for an alert that is no finding, or that another finding covers. */
export function findingOfAlert(
  { name, peer, value }: Pick<Alert, 'name' | 'peer' | 'value'>,
  overview: Pick<ClusterOverview, 'peers'>,
): Finding | undefined {
  const kind = ALERT_FINDINGS.get(name)
  if (kind === undefined) return undefined
  const title = kind.title(peerNameIn(overview, peer))
  return { level: kind.level, title, fix: value, path: kind.isAboutPeer ? ['peers', peer] : ['peers'] }
}

/** Some alerts are raised by one peer only, and others by all. Each is reported once, whichever peer is asked. */
function ofAlerts(overview: ClusterOverview): readonly Finding[] {
  const all = overview.peers
    .flatMap(({ alerts = [] }) => alerts)
    .flatMap((alert) => findingOfAlert(alert, overview) ?? [])
  return [...new Map(all.map((finding) => [`${finding.title} ${finding.path}`, finding])).values()]
}

/** Voters that are down have findings of their own. A single peer, or a `max_voters` below three, is a choice. */
function ofVoters(overview: ClusterOverview): readonly Finding[] {
  const quorum = quorumOf(overview)
  if (quorum === undefined || overview.peers.length === 1) return []
  const { voters, maxVoters = TOLERANT_VOTERS } = quorum
  if (voters.length >= TOLERANT_VOTERS || maxVoters < TOLERANT_VOTERS) return []
  return [{ level: 'warn', title: t.fewVoters(voters.length), fix: t.fewVotersFix, path: ['peers'] }]
}

/** These are warnings: the findings about the leader and the replicas say whether harm has come of them. */
function ofUnreachable(overview: ClusterOverview): readonly Finding[] {
  const down = overview.peers.filter((peer) => peer.error !== '' && !isOfflineForMaintenance(peer))
  if (down.length > LISTED_MAX)
    return [
      {
        level: 'warn',
        title: t.peersUnreachable(down.length),
        fix: t.peersUnreachableFix,
        path: ['peers'],
        query: { search: 'unreachable' },
      },
    ]
  return down.map(({ peer, peername }) => ({
    level: 'warn',
    fix: t.peerUnreachableFix,
    title: t.peerUnreachable(peerName(peer, peername)),
    path: ['peers', peer],
  }))
}

function ofPeer(peer: PeerOverview, all: readonly PeerOverview[], isLeaderless: boolean): readonly Finding[] {
  const { status, ipfsError, usedBytes, freeBytes } = peer
  const name = peerName(peer.peer, peer.peername)
  const path = ['peers', peer.peer]
  const mayBeDown = peer.state === 'maintenance'
  const found: Finding[] = []
  // In a split brain, each peer reports that the other has diverged. Use only the first peer's report, to avoid
  // duplicates.
  for (const { peer: other } of all.find(({ error }) => error === '') === peer ? (status?.differsFrom ?? []) : []) {
    const peername = all.find((each) => each.peer === other)?.peername ?? ''
    found.push({ level: 'bad', title: t.splitBrain(peerName(other, peername)), fix: t.splitBrainFix })
  }
  // Do not report unready peers while there is no leader: no peer is ready then, and that problem is already reported.
  if (status !== undefined && !status.ready && !isLeaderless && !mayBeDown)
    found.push({ level: 'warn', ...whyNotReady(name, status), path })
  if (ipfsError !== '' && !mayBeDown) found.push({ level: 'warn', title: t.ipfs(name), fix: t.ipfsFix, path })
  if (peer.state === 'full') found.push({ level: 'warn', title: t.full(name), fix: t.spaceFix, path })
  else if (usedBytes !== undefined && freeBytes !== undefined && isNearlyFull(usedBytes, freeBytes))
    found.push({ level: 'warn', title: t.space(name, bytes(freeBytes)), fix: t.spaceFix, path })
  return found
}

const whyNotReady = (name: string, { sync }: PeerStatus) =>
  sync === undefined
    ? { title: t.notReady(name), fix: t.notReadyFix }
    : { title: t.notSynced(name), fix: sync.state === 'waiting' ? t.waitingFix : t.syncingFix }

export const isNearlyFull = (used: bigint, free: bigint): boolean =>
  Number(free) < NEARLY_FULL * (Number(used) + Number(free))

/** Whether a peer is unreachable during its maintenance window, which is not a problem. */
export const isOfflineForMaintenance = ({ state, error }: PeerOverview): boolean =>
  state === 'maintenance' && error !== ''

import { conditionsIn, emptyOverview, healthVerdictOf, isIssue, withReplicaCount } from '@cluster/health'
import { type ClusterOverview, errorText, type PeerStatus } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import type { ServiceConfig } from '../config/schema.ts'
import { clientOf, credentialsProblem, type OwnPeer } from '../status/own-client.ts'
import { syncText } from '../status/sync-text.ts'
import { findingOf } from './conditions.ts'
import { type Finding, pass, warn } from './finding.ts'
import { routingFindings } from './routing.ts'
import { scrubFindings } from './scrub.ts'
import { voterFindings } from './voters.ts'

/** Queries the running peer. Returns a warning if that fails, or if another peer has the address of its API. */
export async function askRunningPeer(
  config: ServiceConfig,
  self: string | undefined,
  subject: string,
  peer: OwnPeer,
): Promise<{ readonly status: PeerStatus } | Finding> {
  try {
    const { client, host } = await clientOf(config, peer)
    const status = await client.ready()
    // A starting peer may not answer this yet.
    const info = await (status.ready ? client.id() : client.id().catch(() => undefined))
    if (!info?.id || self === undefined || info.id === self) return { status }
    const text = `cannot query the running peer: another peer answers at ${host}: ${info.id} instead of ${self}`
    return warn(subject, text, 'run `doctor` with the CLUSTER_* variables that the peer has')
  } catch (err) {
    return warn(subject, `cannot query the running peer: ${errorText(err)}`, 'check its log')
  }
}

/** Returns the status of the running peer, or undefined if the request fails, which `checkRunningPeer` reports. */
export async function runningStatusOf(
  config: ServiceConfig,
  self: string | undefined,
  peer: OwnPeer,
): Promise<PeerStatus | undefined> {
  const answer = await askRunningPeer(config, self, 'history', peer)
  return 'status' in answer ? answer.status : undefined
}

/**
 * Shows the conditions that the running peer reports. `isComplete` is false if it reports none, for example without
 * credentials. The findings then cover only its public status.
 */
export async function checkRunningPeer(
  config: ServiceConfig,
  self: string | undefined,
  peer: OwnPeer,
): Promise<{ readonly findings: readonly Finding[]; readonly isComplete: boolean }> {
  if (config.api.restapi === undefined) return { findings: [], isComplete: false }
  const denied = await credentialsProblem(config, peer)
  const access = denied && warn('credentials', `cannot query the running peer: ${denied.text}`, denied.fix)
  const answer = await askRunningPeer(config, self, 'history', peer)
  if (!('status' in answer)) return { findings: [access ?? answer], isComplete: false }
  const { status } = answer
  const reply = access ?? (await overviewOf(config, peer, status))
  const id = self ?? ''
  const overview: ClusterOverview = 'level' in reply ? publicOverview(id, status) : reply
  const problems = conditionsIn(overview, systemClock.now()).map((condition) => findingOf(condition, id))
  const { raft } = config.consensus
  const details = [
    ...(status.sync?.state === 'synced' ? [pass('sync', syncText(status.sync))] : []),
    ...(raft ? voterFindings(status, raft) : []),
    ...overview.peers.flatMap(scrubFindings),
    ...overview.peers.flatMap(({ routing }) => routingFindings(routing)),
  ].filter(({ level, subject }) => level !== 'PASS' || !problems.some((problem) => problem.subject === subject))
  const verdict = 'level' in reply ? [reply] : verdictFindings(reply)
  return { findings: [...verdict, ...problems, ...details], isComplete: overview.conditions !== undefined }
}

async function overviewOf(
  config: ServiceConfig,
  peer: OwnPeer,
  { ready }: PeerStatus,
): Promise<ClusterOverview | Finding> {
  const { client } = await clientOf(config, peer)
  try {
    const overview = await client.overview()
    if (!ready || overview.conditions === undefined) return overview
    const replicas = await client.replicaHealth().catch((err: unknown) => {
      // A condition can explain a failed count. Without one, the cluster must not pass as healthy.
      if (!overview.conditions?.some(isIssue)) throw err
    })
    return replicas ? withReplicaCount(overview, replicas, systemClock.now()) : overview
  } catch (err) {
    return warn('health', `cannot query the running peer: ${errorText(err)}`, 'check its log')
  }
}

/** The part of an overview that a peer's status implies. */
function publicOverview(self: string, status: PeerStatus): ClusterOverview {
  const { replicas, quorum } = status
  const others = (quorum?.voters ?? [])
    .filter((peer) => peer !== self)
    .map((peer) => ({ ...emptyOverview(peer, ''), error: quorum?.down.includes(peer) ? 'it is down' : '' }))
  const peers = [{ ...emptyOverview(self, 'this peer'), status }, ...others]
  return { pins: 0, peers, ...(replicas && { replicas }) }
}

function verdictFindings(overview: ClusterOverview): readonly Finding[] {
  const { status, summary, detail } = healthVerdictOf(overview, systemClock.now())
  if (status === 'healthy') return [pass('health', `${summary}. ${detail}`)]
  if (status !== 'unknown') return []
  return [warn('replicas', 'the running peer has not counted replicas yet', 'run doctor again in a moment')]
}

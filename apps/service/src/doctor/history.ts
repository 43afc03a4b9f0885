import { divergedError } from '@cluster/core'
import { ClusterError, errorText, type PeerStatus } from '@cluster/interface'
import type { Environment } from '../config/environment.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { clientOf, credentialsProblem } from '../status/own-client.ts'
import { syncText } from '../status/sync-text.ts'
import { hasAccounts } from '../upgrade/accounts-marker.ts'
import { checkPeerUsers } from './api-users.ts'
import { type Finding, failed, pass, warn } from './finding.ts'
import { replicaFindings } from './replicas.ts'
import { checkScrubs } from './scrub.ts'
import { trustFindings } from './trusted-peers.ts'
import { voterFindings } from './voters.ts'

interface Answer {
  readonly status: PeerStatus
  readonly members: number
}

/** Queries the running peer. Returns a warning if that fails, or if another peer has the address of its API. */
export async function askRunningPeer(
  config: ServiceConfig,
  self: string | undefined,
  subject: string,
  env: Environment = {},
): Promise<Answer | Finding> {
  try {
    const { client, host } = clientOf(config, { env })
    const status = await client.ready()
    // A starting peer may not answer this yet.
    const info = await (status.ready ? client.id() : client.id().catch(() => undefined))
    if (!info?.id || self === undefined || info.id === self) return { status, members: info?.clusterPeers.length ?? 0 }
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
  env: Environment,
): Promise<PeerStatus | undefined> {
  const answer = await askRunningPeer(config, self, 'history', env)
  return 'status' in answer ? answer.status : undefined
}

/** Asks the running peer whether it is synced, any pinsets have diverged, any pins lack replicas, or any peers lack users. */
export async function checkRunningPeer(
  config: ServiceConfig,
  self: string | undefined,
  env: Environment,
): Promise<readonly Finding[]> {
  if (config.api.restapi === undefined) return []
  const denied = await credentialsProblem(config, env)
  const access = denied && warn('credentials', `cannot query the running peer: ${denied.text}`, denied.fix)
  const answer = await askRunningPeer(config, self, 'history', env)
  if (!('status' in answer)) return [access ?? answer]
  const { status, members } = answer
  const { client } = clientOf(config, { env })
  if (status.diverged !== undefined) return [failed('history', divergedError(status.diverged))]
  const { raft } = config.consensus
  const fromStatus = [
    ...(raft === undefined
      ? syncFindings(status, SYNC_FIXES)
      : [...historyFindings(status, self ?? 'this peer'), ...voterFindings(status, raft, members)]),
    ...trustFindings(status),
    ...replicaFindings(status),
  ]
  if (access !== undefined) return [...fromStatus, access]
  return [
    ...fromStatus,
    ...(status.ready ? await checkScrubs(client) : []),
    ...(hasAccounts(config) ? [] : await checkPeerUsers(client)),
  ]
}

const SYNC_FIXES = {
  waiting:
    'start a peer that consensus.crdt.trusted_peers lists, and check that both have the same secret and cluster_name. If it is not in the peerstore, pass its address with --bootstrap',
  syncing:
    'wait. If the number does not change, start the peer that made those writes. If it is lost for good, stop this peer and run `state crdt mark-clean`',
} as const

export function syncFindings(
  { sync }: PeerStatus,
  fixes: Readonly<Record<keyof typeof SYNC_FIXES, string>>,
): readonly Finding[] {
  if (sync === undefined) return []
  const text = syncText(sync)
  return [
    sync.state === 'synced'
      ? pass('sync', text)
      : warn('sync', `${text}; until then it unpins nothing`, fixes[sync.state]),
  ]
}

function historyFindings({ differsFrom = [] }: PeerStatus, self: string): readonly Finding[] {
  if (differsFrom.length === 0)
    return [pass('history', 'no peer is known to have a different pinset at the same log index')]
  return differsFrom.map(({ peer, index }) =>
    failed('history', new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })),
  )
}

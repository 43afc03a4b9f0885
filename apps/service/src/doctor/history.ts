import { divergedError } from '@cluster/core'
import { ClusterError, errorText, type PeerStatus } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import { clientOf } from '../status/own-client.ts'
import { syncText } from '../status/sync-text.ts'
import { hasAccounts } from '../upgrade/accounts-marker.ts'
import { checkPeerUsers } from './api-users.ts'
import { type Finding, failed, pass, warn } from './finding.ts'
import { replicaFindings } from './replicas.ts'
import { checkScrubs } from './scrub.ts'
import { trustFindings } from './trusted-peers.ts'
import { voterFindings } from './voters.ts'

/** Returns the status of the running peer, or undefined if the request fails. */
export async function runningStatusOf(config: ServiceConfig): Promise<PeerStatus | undefined> {
  try {
    return await clientOf(config).client.ready()
  } catch {
    // Ignore the error here, because the separate check `checkRunningPeer` reports an unreachable peer.
    return undefined
  }
}

/** Asks the running peer whether it is synced, any pinsets have diverged, any pins lack replicas, or any peers lack users. */
export async function checkRunningPeer(config: ServiceConfig, self = 'this peer'): Promise<readonly Finding[]> {
  if (config.api.restapi === undefined) return []
  const { client } = clientOf(config)
  let status: PeerStatus
  let members = 0
  try {
    status = await client.ready()
    if (status.ready) members = (await client.id()).clusterPeers.length
  } catch (err) {
    return [warn('history', `cannot query the running peer: ${errorText(err)}`, 'check its log')]
  }
  if (status.diverged !== undefined) return [failed('history', divergedError(status.diverged))]
  const { raft } = config.consensus
  return [
    ...(raft === undefined
      ? syncFindings(status)
      : [...historyFindings(status, self), ...voterFindings(status, raft, members)]),
    ...trustFindings(status),
    ...replicaFindings(status),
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

function syncFindings({ sync }: PeerStatus): readonly Finding[] {
  if (sync === undefined) return []
  const text = syncText(sync)
  return [
    sync.state === 'synced'
      ? pass('sync', text)
      : warn('sync', `${text}; until then it unpins nothing`, SYNC_FIXES[sync.state]),
  ]
}

function historyFindings({ differsFrom = [] }: PeerStatus, self: string): readonly Finding[] {
  if (differsFrom.length === 0)
    return [pass('history', 'no peer is known to have a different pinset at the same log index')]
  return differsFrom.map(({ peer, index }) =>
    failed('history', new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })),
  )
}

import { divergedError } from '@cluster/core'
import { ClusterError, errorText, type PeerStatus } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import { clientOf } from '../status/own-client.ts'
import { checkPeerUsers } from './api-users.ts'
import { type Finding, failed, pass, warn } from './finding.ts'
import { replicaFindings } from './replicas.ts'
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

/** Asks the running peer whether any pinsets have diverged, any pins lack replicas, or any peers lack users. */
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
  return [
    ...historyFindings(status, self),
    ...voterFindings(status, config.consensus.raft, members),
    ...replicaFindings(status),
    ...(await checkPeerUsers(client)),
  ]
}

function historyFindings({ differsFrom = [] }: PeerStatus, self: string): readonly Finding[] {
  if (differsFrom.length === 0)
    return [pass('history', 'no peer is known to have a different pinset at the same log index')]
  return differsFrom.map(({ peer, index }) =>
    failed('history', new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })),
  )
}

import { divergedError } from '@cluster/core'
import { ClusterError, errorText, type PeerStatus } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import { clientOf } from '../status/own-client.ts'
import { type Finding, failed, pass, warn } from './finding.ts'
import { replicaFindings } from './replicas.ts'

/** The status of the running peer of this folder. Undefined if it does not say. */
export async function runningStatusOf(config: ServiceConfig): Promise<PeerStatus | undefined> {
  try {
    return await clientOf(config).client.ready()
  } catch {
    // Another check reports that the peer does not answer.
    return undefined
  }
}

/** Asks the running peer of this folder about the pinsets of other peers, and about replicas. */
export async function checkRunningPeer(config: ServiceConfig, self = 'this peer'): Promise<readonly Finding[]> {
  if (config.api.restapi === undefined) return []
  let status: PeerStatus
  try {
    status = await clientOf(config).client.ready()
  } catch (err) {
    return [warn('history', `the peer that runs here does not say: ${errorText(err)}`, 'see its log')]
  }
  if (status.diverged !== undefined) return [failed('history', divergedError(status.diverged))]
  return [...historyFindings(status, self), ...replicaFindings(status)]
}

function historyFindings({ differsFrom = [] }: PeerStatus, self: string): readonly Finding[] {
  if (differsFrom.length === 0)
    return [pass('history', 'no peer is known that has other pins behind the same log entry')]
  return differsFrom.map(({ peer, index }) =>
    failed('history', new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })),
  )
}

import type { ServiceConfig } from '../config/schema.ts'
import { peersText } from '../status/sync-text.ts'
import type { DialResult } from './dial.ts'
import { type Finding, fail, pass, warn } from './finding.ts'

/** Reports whether the peers that were reached have this peer's `cluster_name`. */
export function clusterNameFindings(
  { cluster, consensus }: ServiceConfig,
  dials: readonly DialResult[],
): readonly Finding[] {
  const name = JSON.stringify(consensus.crdt?.cluster_name)
  const others = [...new Set(dials.filter(({ hasSameName }) => hasSameName === false).map(({ peer }) => peer))]
  const isShared = dials.some(({ hasSameName }) => hasSameName)
  if (others.length === 0) return isShared ? [pass('cluster_name', `${name}, as on the other peers`)] : []
  const text = `it is ${name} here, but these peers have another, and share no pins with this one: ${peersText(others)}`
  if (!cluster.follower_mode)
    return [warn('cluster_name', text, 'use the same consensus.crdt.cluster_name on all peers')]
  const fix =
    "ask the cluster's operator for its consensus.crdt.cluster_name, and remove any other from your own settings"
  // A follower has no pins but those of the others.
  return [(isShared ? warn : fail)('cluster_name', text, fix)]
}

import { type Allocator, distinctReplicas, type PeerId } from '@cluster/interface'
import type { Report } from '../../holdings/report.ts'

/** Ranks last the candidates that would add no replica, since a holder or a better candidate uses the same IPFS node. */
export function avoidingSharedNodes(
  allocator: Allocator,
  reports: ReadonlyMap<PeerId, Report>,
  holders: readonly PeerId[],
): Allocator {
  const isDiscounted = (peer: PeerId) => reports.get(peer)?.sharesWith !== undefined
  if (!reports.keys().some(isDiscounted)) return allocator
  return {
    metricNames: allocator.metricNames,
    order(request) {
      const ordered = allocator.order(request)
      const named = ordered.filter((peer) => request.priority.includes(peer))
      // Of the peers on one node, prefer the one for which the health counts its replicas.
      const preferred = new Set([...holders, ...named, ...ordered.filter((peer) => !isDiscounted(peer)), ...ordered])
      const useful = distinctReplicas(preferred, (peer) => reports.get(peer)?.ipfsId)
      return [...new Set([...named, ...ordered.filter((peer) => useful.includes(peer)), ...ordered])]
    },
  }
}

import { type Monitor, millisOf, type PeerId } from '@cluster/interface'
import type { Report } from './report.ts'

export interface UpDeps {
  readonly monitor: Pick<Monitor, 'latestOf'>
  readonly holdings: { readonly reports: ReadonlyMap<PeerId, Report> }
  /** Whether this peer keeps a connection to a member, but has none right now. */
  readonly isDisconnected: (peer: PeerId) => boolean
}

/** The metrics that show that a peer runs, and that its IPFS node responds. */
const HEARTBEATS = ['ping', 'freespace', 'reposize']

/**
 * Whether a member can take new pins and uploads, by the latest that this peer knows (docs/internals/allocation.md#peers-that-are-down).
 * Its metrics alone cannot tell, since they stay valid for half a minute after it has stopped.
 */
export function isUp({ monitor, holdings, isDisconnected }: UpDeps, peer: PeerId): boolean {
  const report = holdings.reports.get(peer)
  // A new member may not have been dialed yet.
  if (report === undefined) return true
  if (isDisconnected(peer)) return false
  if ((report.isReachable || report.isRefused) && !report.lacksIpfs) return true
  return HEARTBEATS.every((name) => {
    const metric = monitor.latestOf(name, peer)
    return metric === undefined || millisOf(metric.receivedAt) >= report.requestedAt
  })
}

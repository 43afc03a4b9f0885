import type { Peer } from '@cluster/core'
import type { Registry } from 'prom-client'
import { gaugesIn } from './gauges.ts'

type Members = Pick<Peer['cluster'], 'unreachablePeers' | 'adminStates'>

/** Registers this peer's view of the others. Healthy peers have no series, since 100 peers would make 10,000 of them. */
export function registerMemberGauges(registry: Registry, cluster: Members): void {
  const gauge = gaugesIn(registry)
  const inMaintenance = () =>
    cluster.adminStates().flatMap(({ peer, maintenanceUntil }) => (maintenanceUntil === undefined ? [] : [peer]))
  gauge(
    'member_maintenance',
    '1 for each member that is in maintenance',
    () => inMaintenance().map((peer) => [1, { peer_id: peer }]),
    ['peer_id'],
  )
  gauge(
    'member_unreachable',
    '1 for each member whose ping has expired, unless it is in maintenance',
    () => {
      const excused = new Set(inMaintenance())
      return cluster.unreachablePeers().flatMap((peer) => (excused.has(peer) ? [] : [[1, { peer_id: peer }] as const]))
    },
    ['peer_id'],
  )
}

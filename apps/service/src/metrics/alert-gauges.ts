import type { Peer } from '@cluster/core'
import type { PeerId } from '@cluster/interface'
import type { Registry } from 'prom-client'
import { gaugesIn } from './gauges.ts'

/** Registers gauges for the alerts that no other metric implies. */
export function registerAlertGauges(registry: Registry, cluster: Pick<Peer['cluster'], 'alerts'>, self: PeerId): void {
  const gauge = gaugesIn(registry)
  const isRaised = (name: string, about?: PeerId) => () =>
    Number(cluster.alerts().some((alert) => alert.name === name && (about === undefined || alert.peer === about)))
  gauge(
    'partial_partition',
    '1 if two live members cannot reach each other, otherwise 0',
    isRaised('partial_partition'),
  )
  gauge('repairs_held', '1 if repairs wait because too many peers are down, otherwise 0', isRaised('repairs_held'))
  gauge('moves_paused', '1 if an operator has paused all moves, otherwise 0', isRaised('moves_paused'))
  gauge('ipfs_read_only', "1 if this peer's IPFS node cannot write, otherwise 0", isRaised('ipfs_read_only', self))
}

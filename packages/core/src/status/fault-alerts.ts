import type { Alert, PeerId, ReplicaHealth } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { massFailureOf, type OutageDeps } from '../holdings/outage.ts'
import type { Report } from '../holdings/report.ts'
import { type Connectivity, type PeerNames, WHOLE_CLUSTER } from '../membership/peers/index.ts'

export interface FaultAlertsDeps extends OutageDeps {
  readonly self: PeerId
  readonly settings: Pick<ClusterSettings, 'disableRepinning'>
  readonly connectivity: Connectivity
  readonly peerNames: Pick<PeerNames, 'nameOf'>
}

type Fault = Pick<Alert, 'name' | 'peer' | 'value'>

const NAMED_MAX = 10

/** The faults of peers and links that keep the cluster from repairing itself. */
export function faultAlerts(
  deps: FaultAlertsDeps,
  reports: ReadonlyMap<PeerId, Report>,
  { underReplicated }: ReplicaHealth,
): readonly Fault[] {
  const labelOf = (peer: PeerId) => {
    const name = deps.peerNames.nameOf(peer)
    return name ? `${name} (${peer})` : peer
  }
  const list = (peers: readonly PeerId[]) =>
    peers.slice(0, NAMED_MAX).map(labelOf).join(', ') + (peers.length > NAMED_MAX ? ' and others' : '')
  const faults: Fault[] = []
  for (const { peer, error, sharesWith } of reports.values())
    if (sharesWith !== undefined)
      faults.push({ name: 'shared_ipfs', peer, value: `${error}. Give each peer an IPFS node of its own` })
  for (const [peer, links] of Map.groupBy(deps.connectivity.brokenLinks(), ([one]) => one)) {
    const ends = `${labelOf(peer)} and ${list(links.map(([, other]) => other))}`
    const value = `the link between ${ends} is broken, although both ends are up. Check the firewall, routes and addresses between them`
    faults.push({ name: 'partial_partition', peer, value })
  }
  const mass = underReplicated > 0 && !deps.settings.disableRepinning ? massFailureOf(deps, reports) : undefined
  if (mass !== undefined) {
    const who = mass.down.length > 0 ? `${mass.down.length} of ${mass.total} peers (${list(mass.down)})` : 'most peers'
    const value = `${who} are down at once, so their pins are not moved to other peers. Bring them back, or move the pins now with \`ipfs-cluster-ctl recover\``
    faults.push({ name: 'repairs_held', peer: deps.self, value })
  }
  if (deps.adminStates.has('pause', WHOLE_CLUSTER)) {
    const value = 'no pin is repaired or moved until `ipfs-cluster-ctl moves resume`'
    faults.push({ name: 'moves_paused', peer: deps.self, value })
  }
  return faults
}

import type { PeerId } from '@cluster/interface'
import type { ServiceConfig } from '../config/schema.ts'
import { reachableAddresses } from '../reachable.ts'

export interface MachineInfo {
  readonly ips: readonly string[]
  /** Whether the program runs in a container, where it cannot see the IP addresses of the host machine. */
  readonly isContainer: boolean
}

/** Returns the hint that tells the user how other peers can join this one. */
export function joinLine(
  id: PeerId,
  cluster: ServiceConfig['cluster'],
  configFile: string,
  { ips, isContainer }: MachineInfo,
): string {
  const local = cluster.listen_multiaddress.find((each) => each.includes('/tcp/')) ?? '/ip4/127.0.0.1/tcp/9096'
  const [address = local] = reachableAddresses(cluster, ips)
  const mapped =
    isContainer && cluster.announce_multiaddress.length === 0
      ? " (from other machines, use the address of the container's host, if the port is published)"
      : ''
  return (
    `to let another peer join this one, copy cluster.secret from ${configFile} to the other peer and start that peer with${mapped}: ` +
    `ipfs-cluster-service daemon --bootstrap ${address}/p2p/${id}`
  )
}

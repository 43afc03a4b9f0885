import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { type ContentCluster, PEERS, type Side, startMembers, untilPinged } from './content-clusters.ts'
import { warmUp } from './content-rows.ts'

const KUBO_API = 5001
const PLAIN_TCP = join(import.meta.dirname, 'plain-tcp.ts')

/** Each peer has a host of the lab to itself and its IPFS node. The first peer is the leader. */
export interface DistantCluster extends ContentCluster {
  readonly peers: readonly LabPeer[]
}

export interface Distance {
  readonly roundTripMs: number
  /** Whether the delay starts only after the peers and their IPFS nodes have connected. */
  readonly isLate: boolean
}

/** Delays packets rather than proxying connections, since a proxy would hide TCP's slow start and its windows. */
export async function startDistantCluster(side: Side, { roundTripMs, isLate }: Distance): Promise<DistantCluster> {
  await using starting = new AsyncDisposableStack()
  const ipfs = side.kind === 'embedded' ? 'embedded' : 'kubo'
  const env = { IPFS_CLUSTER_LOG_LEVEL: 'info' }
  const hosts = starting.use(await LabCluster.create({ ipfs, programs: side.programs, env }))
  const kubos = []
  for (let n = 0; n <= PEERS; n++) {
    const { host } = await hosts.addPeer(`10.0.0.${n + 1}/24`)
    const kubo = hosts.kubos[n]
    if (kubo) kubos.push({ pid: kubo.pid, url: `http://127.0.0.1:${await host.namespace.expose(KUBO_API)}/api/v0` })
  }
  await hosts.lab.addLatency(isLate ? 0 : roundTripMs / 2, 0)
  const { peers, join } = await startMembers(hosts.peers)
  await untilPinged(peers)
  // A follower's requests take further round trips, so the results would depend on who wins the election.
  const { leader } = JSON.parse(await (await fetch(`${peers[0]?.restUrl}/health/ready`)).text())
  const place = peers.findIndex(({ id }) => id === leader)
  peers.unshift(...peers.splice(place, 1))
  kubos.unshift(...kubos.splice(place, 1))
  const cluster = { peers, join, kubos, [Symbol.asyncDispose]: () => running.disposeAsync() }
  await warmUp(cluster)
  await hosts.lab.changeLatency(roundTripMs / 2)
  const running = starting.move()
  return cluster
}

/** The bytes that the host of a peer has sent to other hosts, including headers. */
export function bytesSent({ host }: LabPeer): number {
  const counters = /eth0:(.*)/.exec(readFileSync(`/proc/${host.namespace.pid}/net/dev`, 'utf8'))?.[1]
  return Number(counters?.trim().split(/\s+/)[8])
}

/** The milliseconds that a new TCP connection takes from a request to the last of `bytes`. */
export async function plainTcpMs(from: LabPeer, to: LabPeer, bytes: number): Promise<number> {
  const command = [process.execPath, PLAIN_TCP, String(bytes)]
  const [program, ...enter] = from.host.namespace.enter
  const server = spawn(program, [...enter, ...command], { stdio: ['ignore', 'pipe', 'inherit'] })
  await once(server.stdout, 'readable')
  server.stdout.resume()
  const [address = ''] = from.host.addresses[0]?.split('/') ?? []
  return Number(await to.host.namespace.run(...command, address))
}

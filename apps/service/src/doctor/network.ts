import { errorText, type PeerStatus } from '@cluster/interface'
import { clashOf, type Listener, listenersOf } from '../config/listeners.ts'
import { bindError, endpointOf, listenProblems } from '../config/machine.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { DialResult } from './dial.ts'
import { type Finding, fail, failed, pass, warn } from './finding.ts'
import { votersUp } from './quorum.ts'

/** Checks that each port is free. Skipped while the peer is running, since it holds the ports itself. */
export async function checkPorts(config: ServiceConfig, running: boolean): Promise<readonly Finding[]> {
  if (running) return [pass('ports', 'held by the running peer')]
  const problems = [...checkClash(config), ...(await listenProblems(config)).map((err) => failed('port', err))]
  return problems.length > 0 ? problems : Promise.all(listenersOf(config).map(checkPort))
}

export function checkClash(config: ServiceConfig): readonly Finding[] {
  const clash = clashOf(config)
  return clash ? [fail('port', `${clash.what}: ${clash.address} is used twice`, 'change one of the two ports')] : []
}

/** These errors mean that the machine has no IPv6, in which case a peer listens on IPv4 only. */
const NO_IPV6 = new Set<string | undefined>(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])

async function checkPort({ key, address }: Listener): Promise<Finding> {
  const { host, port } = endpointOf(address)
  const problem = await bindError(key, { host, port })
  if (problem === undefined) return pass('port', `${address} is free (${key})`)
  if (host === '::' && NO_IPV6.has(problem.code))
    return pass('port', `${address} is not used: IPv6 is unavailable (${key})`)
  if (problem.code === 'EADDRINUSE') {
    return fail(
      'port',
      `${address} is in use by another program (${key})`,
      `stop that program (ss -ltnp 'sport = :${port}'), or change ${key}`,
    )
  }
  return fail('port', `cannot listen on ${address}: ${errorText(problem)} (${key})`, `change ${key}`)
}

/**
 * A member needs one way to connect. So a failed dial is no problem if another of its addresses works, or if the running
 * peer does without dialing it. A known cause, such as another secret, is always reported.
 */
export const addressFindings = (dials: readonly DialResult[], status: PeerStatus | undefined): readonly Finding[] =>
  [...Map.groupBy(dials, ({ peer }) => peer)].flatMap(([peer, all]) => {
    const conclusive = all.filter(({ error, fix }) => error === undefined || fix !== undefined)
    if (conclusive.length === 0 && status?.undialed?.includes(peer) && !status.quorum?.down.includes(peer))
      return pass('peer', `${peer} cannot be dialed from here, but it dials this peer or connects through a relay`)
    return (conclusive.length > 0 ? conclusive : all).map((dial) => addressFinding(dial, status))
  })

function addressFinding({ address, peer, error, fix }: DialResult, status: PeerStatus | undefined): Finding {
  if (error === undefined) return pass('peer', `${address} is reachable and has the same secret`)
  if (votersUp(status).includes(peer))
    return warn(
      'peer',
      `${address}: that peer is up, but a new connection to it failed: ${error}`,
      fix ?? 'check this address, the firewall and the load of that machine: a restart needs new connections',
    )
  const unless = status === undefined ? '. If it is behind NAT, run `doctor` while this peer is running' : ''
  return warn(
    'peer',
    `${address}: ${error}`,
    fix ?? `start that peer, or correct its address in the peerstore file${unless}`,
  )
}

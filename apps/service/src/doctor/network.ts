import { createServer } from 'node:net'
import { DEFAULT_MAX_VOTERS } from '@cluster/core'
import { createHost, defaultPubSubConfig } from '@cluster/host'
import {
  errorText,
  formatGoDuration,
  isClusterError,
  type Logger,
  type PeerId,
  type PeerStatus,
} from '@cluster/interface'
import { AddressBook, dialCause, explainDialError } from '@cluster/peerstore'
import { multiaddr } from '@multiformats/multiaddr'
import { clashOf, type Listener, listenersOf } from '../config/listeners.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { generateIdentity } from '../identity.ts'
import { type Finding, fail, pass, warn } from './finding.ts'

/** Checks that each port is free. Skipped while the peer is running, since it holds the ports itself. */
export async function checkPorts(config: ServiceConfig, running: boolean): Promise<readonly Finding[]> {
  if (running) return [pass('ports', 'held by the running peer')]
  const clash = clashOf(config)
  if (clash !== undefined)
    return [fail('port', `${clash.what}: ${clash.address} is used twice`, 'change one of the two ports')]
  return Promise.all(listenersOf(config).map(checkPort))
}

/** These errors mean that the machine has no IPv6, in which case a peer listens on IPv4 only. */
const NO_IPV6 = new Set<string | undefined>(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])

async function checkPort({ key, address }: Listener): Promise<Finding> {
  const components = multiaddr(address).getComponents()
  const host = components[0]?.value ?? ''
  const port = Number(components.find(({ name }) => name === 'tcp')?.value)
  const problem = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
    const server = createServer()
    server.once('error', resolve)
    server.listen({ host, port, ipv6Only: host.includes(':') }, () => server.close(() => resolve(undefined)))
  })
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

/** The result of dialing one address of another peer. */
export interface DialResult {
  address: string
  peer: string
  error: string | undefined
  /** How to fix the error, if its cause is known. */
  fix: string | undefined
}

/**
 * Dials the other peers, using the cluster secret. The connections use a throwaway identity, so that the other peers do
 * not mistake `doctor` for the local daemon.
 */
export async function dialPeers(
  addresses: readonly string[],
  { cluster }: ServiceConfig,
  logger: Logger,
): Promise<readonly DialResult[]> {
  const { privateKey, id } = await generateIdentity()
  const dialTimeoutMs = cluster.dial_peer_timeout
  const host = await createHost(
    { privateKey, book: new AddressBook({ file: undefined, self: id, logger }), logger, agentVersion: 'doctor' },
    {
      listen: [],
      announce: [],
      noAnnounce: [],
      secret: cluster.secret,
      mdns: false,
      dialTimeoutMs,
      connectionsMax: 100,
      pubsub: defaultPubSubConfig,
    },
  )
  await host.start()
  try {
    return await Promise.all(
      addresses.map(async (address) => {
        const peer = address.slice(address.lastIndexOf('/') + 1)
        try {
          await host.dial(multiaddr(address), { signal: AbortSignal.timeout(dialTimeoutMs) })
          return { address, peer, error: undefined, fix: undefined }
        } catch (err) {
          const cause = dialCause(err)
          const fix = isClusterError(cause) ? cause.fix : undefined
          return { address, peer, error: await explainDialError(err, address, dialTimeoutMs), fix }
        }
      }),
    )
  } finally {
    await host.stop()
  }
}

/** The voters that the running peer knows to be up. Without a leader it knows none. */
const votersUp = (status: PeerStatus | undefined): readonly PeerId[] =>
  status?.leader === undefined
    ? []
    : (status.quorum?.voters.filter((id) => !status.quorum?.down.includes(id)) ?? [status.leader])

export const addressFindings = (dials: readonly DialResult[], status: PeerStatus | undefined): readonly Finding[] =>
  dials.map(({ address, peer, error, fix }) => {
    if (error === undefined) return pass('peer', `${address} is reachable and has the same secret`)
    if (!votersUp(status).includes(peer))
      return warn(
        'peer',
        `${address}: ${error}`,
        fix ?? 'start that peer, or correct its address in the peerstore file',
      )
    return warn(
      'peer',
      `${address}: that peer is up, but a new connection to it failed: ${error}`,
      fix ?? 'check this address, the firewall and the load of that machine: a restart needs new connections',
    )
  })

/**
 * After this long without a leader, `doctor` suspects that the quorum is permanently lost. A normal restart of all
 * peers takes less time.
 */
const LONG_OUTAGE_MS = 10 * 60_000

const OUTSIDER_FIX =
  'if this peer is still joining, wait. If it is being removed, start all other members: the removal needs a quorum of them'

export interface LocalPeerInfo {
  readonly id: PeerId
  readonly isMember: boolean
  /** The status of the local peer, if it is running and responds. */
  readonly status?: PeerStatus | undefined
}

/**
 * With raft, checks whether a majority of the expected peers is reachable. Before this peer's first start, the expected peers are
 * those in `init_peerset`. Afterwards they are the voters of the running peer, or else the peers in the peerstore file.
 */
export function checkQuorum(
  { consensus }: ServiceConfig,
  { id: self, isMember, status }: LocalPeerInfo,
  dials: readonly DialResult[],
): readonly Finding[] {
  const { raft } = consensus
  if (raft === undefined) return []
  if (status?.role === 'outsider') return [warn('majority', 'this peer is not in the peerset', OUTSIDER_FIX)]
  const others = isMember ? dials.map(({ peer }) => peer) : raft.init_peerset
  const peers = [...new Set([...others, self])]
  if (peers.length === 1) return []
  const voters = status?.quorum?.voters ?? peers
  const isUp = (id: PeerId) => id === self || dials.some(({ peer, error }) => peer === id && error === undefined)
  const up = voters.filter(isUp)
  const needed = Math.floor(voters.length / 2) + 1
  const list = isMember ? 'the peerstore' : 'init_peerset'
  const who = voters.length < peers.length ? 'voters are up' : `peers in ${list} are up, including this one`
  const text = `${up.length} of ${voters.length} ${who}; a quorum needs ${needed}`
  // Warn if enough peers seem to be up but the running peer knows no leader. The count of peers is based on the
  // peerstore file, which may differ from the real peerset. Only an elected leader proves that there is a quorum.
  if (up.length >= needed && status !== undefined && status.leader === undefined)
    return [
      warn('majority', `${text}, but this peer knows no leader`, 'check the log to see which peers it is waiting for'),
    ]
  if (up.length >= needed) return [pass('majority', text)]
  // A leader steps down without a quorum, whereas dials also fail if only new connections are dropped, or are slow.
  if (status?.leader !== undefined && (status.quorum === undefined || votersUp(status).length >= needed))
    return [pass('majority', `the running peer has a leader, ${status.leader}, so a quorum is up`)]
  const leaderlessMs = status?.leaderContactMs
  const missing = `; unreachable: ${voters.filter((voter) => !up.includes(voter)).join(', ')}`
  if (!isMember) return [warn('majority', `${text}${missing}`, 'start these peers within wait_for_leader_timeout')]
  // Only a running peer knows who votes. In a larger cluster, the unreachable peers may all be non-voters.
  if (status?.quorum === undefined && peers.length > (raft.max_voters || DEFAULT_MAX_VOTERS))
    return [warn('majority', `${text} if all of them vote${missing}`, 'start this peer, and run `doctor` again')]
  const isLong = leaderlessMs === undefined || leaderlessMs >= LONG_OUTAGE_MS
  const since =
    leaderlessMs === undefined || status?.leader !== undefined
      ? ''
      : `; no leader for ${formatGoDuration(Math.round(leaderlessMs / 1_000) * 1_000)}`
  const start = 'start these peers: nothing can be pinned without them'
  const recover =
    `. If their disks are permanently lost, stop all surviving peers, run \`ipfs-cluster-service state recover ` +
    `--peers ${peers.filter(isUp).join(',')}\` on each, and start them (docs/operations/majority-lost.md)`
  return [warn('majority', `${text}${missing}${since}`, isLong ? `${start}${recover}` : start)]
}

import { createServer } from 'node:net'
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
import type { ServiceConfig } from '../config/schema.ts'
import { generateIdentity } from '../identity.ts'
import { type Finding, fail, pass, warn } from './finding.ts'

interface Listener {
  key: string
  address: string
}

/** All TCP addresses on which a peer with this configuration listens. */
export function listenersOf({ cluster, api, ipfs_connector: { embedded } }: ServiceConfig): readonly Listener[] {
  const all: ReadonlyArray<readonly [string, readonly string[]]> = [
    ['cluster.listen_multiaddress', cluster.listen_multiaddress],
    ['api.restapi.http_listen_multiaddress', api.restapi?.http_listen_multiaddress ?? []],
    ['api.pinsvcapi.http_listen_multiaddress', api.pinsvcapi?.http_listen_multiaddress ?? []],
    ['api.ipfsproxy.listen_multiaddress', api.ipfsproxy?.listen_multiaddress ?? []],
    ['ipfs_connector.embedded.listen_multiaddress', embedded?.listen_multiaddress ?? []],
  ]
  return all.flatMap(([key, addresses]) =>
    addresses.filter((address) => address.includes('/tcp/')).map((address) => ({ key, address })),
  )
}

/** Checks whether each port is free. If the peer of this folder runs, it uses them itself. */
export async function checkPorts(config: ServiceConfig, running: boolean): Promise<readonly Finding[]> {
  if (running) return [pass('ports', 'held by the peer that runs on this folder')]
  return Promise.all(listenersOf(config).map(checkPort))
}

/** With these errors, this machine has no IPv6, and a peer listens only on IPv4. */
const NO_IPV6 = new Set<string | undefined>(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])

async function checkPort({ key, address }: Listener): Promise<Finding> {
  const parts = multiaddr(address).getComponents()
  const host = parts[0]?.value ?? ''
  const port = Number(parts.find(({ name }) => name === 'tcp')?.value)
  const problem = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
    const server = createServer()
    server.once('error', resolve)
    server.listen({ host, port, ipv6Only: host.includes(':') }, () => server.close(() => resolve(undefined)))
  })
  if (problem === undefined) return pass('port', `${address} is free (${key})`)
  if (host === '::' && NO_IPV6.has(problem.code)) return pass('port', `${address} is not used: no IPv6 here (${key})`)
  if (problem.code === 'EADDRINUSE') {
    return fail(
      'port',
      `${address} is taken by another program (${key})`,
      `stop that program (ss -ltnp 'sport = :${port}'), or change ${key}`,
    )
  }
  return fail('port', `${address} cannot be listened on: ${errorText(problem)} (${key})`, `change ${key}`)
}

/** The result of connecting to the other peers. */
export interface Reached {
  address: string
  peer: string
  error: string | undefined
  /** What to do about the error. */
  fix: string
}

/** Connects to the other peers with the secret, but with a new identity, so that they do not take it for this peer. */
export async function dialPeers(
  addresses: readonly string[],
  { cluster }: ServiceConfig,
  logger: Logger,
): Promise<readonly Reached[]> {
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
          return { address, peer, error: undefined, fix: '' }
        } catch (err) {
          const cause = dialCause(err)
          const fix = isClusterError(cause)
            ? cause.fix
            : 'start that peer, or correct its address in the peerstore file'
          return { address, peer, error: await explainDialError(err, address, dialTimeoutMs), fix }
        }
      }),
    )
  } finally {
    await host.stop()
  }
}

export const addressFindings = (reached: readonly Reached[]): readonly Finding[] =>
  reached.map(({ address, error, fix }) =>
    error === undefined
      ? pass('peer', `${address} answers, with the same secret`)
      : warn('peer', `${address}: ${error}`, fix),
  )

/** After so many milliseconds without a majority it may be lost for good. A restart of all peers takes less. */
const LONG_MS = 10 * 60_000

const OUTSIDER_FIX =
  'if it is joining, wait. If it is being removed, start all other members: the removal needs their majority'

export interface OwnPlace {
  readonly id: PeerId
  readonly isMember: boolean
  /** Of the peer that runs here, if there is one and it answers. */
  readonly status?: PeerStatus | undefined
}

/**
 * Checks whether a majority can be reached. Before the first start this is about `init_peerset`, and later about the
 * peers in the peerstore file.
 */
export function checkMajority(
  { consensus }: ServiceConfig,
  { id: self, isMember, status }: OwnPlace,
  reached: readonly Reached[],
): readonly Finding[] {
  if (status?.role === 'outsider') return [warn('majority', 'this peer is not in the peerset', OUTSIDER_FIX)]
  const others = isMember ? reached.map(({ peer }) => peer) : consensus.raft.init_peerset
  const voters = [...new Set([...others, self])]
  if (voters.length === 1) return []
  const up = voters.filter(
    (voter) => voter === self || reached.some(({ peer, error }) => peer === voter && error === undefined),
  )
  const needed = Math.floor(voters.length / 2) + 1
  const list = isMember ? 'the peerstore' : 'init_peerset'
  const text = `${up.length} of ${voters.length} peers of ${list} are up, counting this one; ${needed} are needed`
  // The peerstore is only an estimate of the peerset. A leader proves the majority.
  if (up.length >= needed && status !== undefined && status.leader === undefined)
    return [warn('majority', `${text}, but this peer knows no leader`, 'see whom the log of this peer waits for')]
  if (up.length >= needed) return [pass('majority', text)]
  const leaderlessMs = status?.leaderContactMs
  const missing = `; not reached: ${voters.filter((voter) => !up.includes(voter)).join(', ')}`
  if (!isMember) return [warn('majority', `${text}${missing}`, 'start these peers within wait_for_leader_timeout')]
  const isLong = leaderlessMs === undefined || leaderlessMs >= LONG_MS
  const since =
    leaderlessMs === undefined ? '' : `; no leader for ${formatGoDuration(Math.round(leaderlessMs / 1_000) * 1_000)}`
  const start = 'start these peers: nothing can be pinned without them'
  const recover =
    `. If their disks are lost for good, stop all peers that are left, run \`ipfs-cluster-service state recover ` +
    `--peers ${up.join(',')}\` on each, and start them (docs/operations/majority-lost.md)`
  return [warn('majority', `${text}${missing}${since}`, isLong ? `${start}${recover}` : start)]
}

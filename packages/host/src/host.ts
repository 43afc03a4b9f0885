import { ClusterError, errorText, isLoopback, type Logger } from '@cluster/interface'
import {
  AddressBook,
  observedAddresses,
  usableFrom,
  withoutLoopback,
  withPeerId,
  withPortMapping,
} from '@cluster/peerstore'
import { silentLogger, systemClock } from '@cluster/runtime'
import { gossipsub } from '@libp2p/gossipsub'
import { identify, identifyPush } from '@libp2p/identify'
import type { IdentifyResult, PrivateKey } from '@libp2p/interface'
import { kadDHT } from '@libp2p/kad-dht'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { ping } from '@libp2p/ping'
import type { DNS } from '@multiformats/dns'
import { multiaddr } from '@multiformats/multiaddr'
import { ownAddresses, watchAddressChanges } from './address-changes.ts'
import { listenersAmong } from './addresses.ts'
import { announceFilter } from './announced.ts'
import type { BandwidthCounter } from './bandwidth.ts'
import { buildLibp2p } from './build-libp2p.ts'
import { Carrier } from './carrier/index.ts'
import { defaultHostConfig, type HostConfig } from './config.ts'
import { lanAddresses, publicAddresses } from './dht-addresses.ts'
import { gossipOptions } from './gossip.ts'
import { watchInstances } from './instances.ts'
import { type JoinListener, joinNoise, joinServer } from './join-exchange.ts'
import { libp2pLogger } from './libp2p-logger.ts'
import { privateNetwork } from './private-network.ts'
import type { Relays } from './relay/relays.ts'
import { renewGossip } from './renew-gossip.ts'
import { secretMismatchReporter } from './secret-mismatch.ts'
import type { Host } from './services.ts'
import { Paces, pacedYamux } from './yamux/index.ts'
import { KeepAlive } from './yamux/keep-alive.ts'

export interface HostDeps {
  privateKey: PrivateKey
  /** Default: an empty in-memory address book. */
  book?: AddressBook
  /** Default: nothing is logged. */
  logger?: Logger
  agentVersion?: string
  /** Counts the bytes on all streams. */
  bandwidth?: BandwidthCounter
  /** Resolves `/dnsaddr` names. Default: the system resolver. */
  dns?: DNS
  /** Answers machines that have a join token instead of the secret. Default: they are disconnected. */
  joins?: JoinListener | undefined
  /** Connects members that cannot dial each other. Default: the host neither relays nor uses relays. */
  relays?: Relays | undefined
}

/**
 * Maximum streams that the remote side may open before the local side has finished setting up the connection. libp2p
 * closes a connection that exceeds the limit, and its default of 10 is too low: when a peer reconnects, other peers
 * immediately open more streams than that.
 */
const EARLY_STREAMS_MAX = 1_000

/**
 * Creates the libp2p host of a cluster peer without starting it. Register all protocol handlers before calling `start`,
 * because Go peers cache the list of protocols from the first identify exchange (docs/internals/go/network.md#identify). `start`
 * throws PORT_IN_USE.
 */
export async function createHost(deps: HostDeps, settings: Partial<HostConfig> = {}): Promise<Host> {
  const config = { ...defaultHostConfig, ...settings }
  const { privateKey, logger = silentLogger, agentVersion = 'ipfs-cluster-typescript' } = deps
  const book = deps.book ?? new AddressBook({ self: peerIdFromPrivateKey(privateKey).toString(), logger })
  const transports = { listen: config.listen, relays: deps.relays, logger: logger.child('cluster') }
  const { secret } = config
  const paces = new Paces()
  const carrier = new Carrier({
    connections: () => host.getConnections(),
    paces,
    bandwidth: deps.bandwidth,
    clock: systemClock,
    logger: logger.child('cluster'),
  })
  const host: Host = await buildLibp2p(transports, {
    privateKey,
    nodeInfo: { userAgent: agentVersion },
    addresses: {
      ...(config.announce.length > 0 ? { announce: [...config.announce] } : {}),
      announceFilter: announceFilter(config.noAnnounce),
    },
    ...withMetrics(deps.bandwidth),
    connectionProtector: (components) =>
      carrier.protector(secret && protectorOf(secret, logger, deps.joins)(components)),
    streamMuxers: [pacedYamux({ maxEarlyStreams: EARLY_STREAMS_MAX }, new KeepAlive(systemClock), paces)],
    connectionMonitor: { enabled: false },
    ...(deps.dns ? { dns: deps.dns } : {}),
    connectionManager: {
      maxConnections: config.connectionsMax,
      dialTimeout: config.dialTimeoutMs,
      addressDialTimeout: config.dialTimeoutMs,
      // Disable libp2p's own reconnection, because @cluster/peerstore reconnects to members.
      reconnectRetries: 0,
    },
    logger: libp2pLogger(logger.child('libp2p')),
    services: {
      carrier: () => carrier,
      identify: identify({ maxInboundStreams: 8, maxOutboundStreams: 8 }),
      identifyPush: identifyPush({ maxInboundStreams: 8, maxOutboundStreams: 8 }),
      ping: ping({ maxInboundStreams: 8, maxOutboundStreams: 8 }),
      pubsub: gossipsub(gossipOptions(config.pubsub)),
      lanDht: kadDHT({
        protocol: '/ipfs/lan/kad/1.0.0',
        clientMode: false,
        peerInfoMapper: lanAddresses,
        logPrefix: 'libp2p:dht-lan',
        datastorePrefix: '/dht-lan',
        metricsPrefix: 'libp2p_dht_lan',
      }),
      wanDht: kadDHT({
        protocol: '/ipfs/kad/1.0.0',
        peerInfoMapper: publicAddresses,
        logPrefix: 'libp2p:dht-wan',
        datastorePrefix: '/dht-wan',
        metricsPrefix: 'libp2p_dht_wan',
      }),
    },
  })
  host.addEventListener('peer:identify', ({ detail }) => learnFrom(detail, host, { book, logger }))
  watchInstances(host, logger.child('cluster'))
  renewGossip(host, logger.child('cluster'))
  watchAddressChanges(host, logger.child('cluster'))
  return host
}

/** Starts listening. Throws PORT_IN_USE, or CONFIG_INVALID if an address does not belong to this machine. */
export async function startHost(host: Host, config: HostConfig): Promise<void> {
  try {
    await host.start()
    await host.services.optionalListeners?.listen()
  } catch (err) {
    const address = listenersAmong(config.listen).required.join(', ')
    const causes = [err, ...(err instanceof AggregateError ? err.errors : [])].map(errorText).join('; ')
    if (/EADDRINUSE/.test(causes))
      throw new ClusterError('PORT_IN_USE', { address, what: 'cluster.listen_multiaddress' }, { cause: err })
    throw new ClusterError(
      'CONFIG_INVALID',
      { file: 'service.json', problems: [`cluster.listen_multiaddress: cannot listen on ${address}: ${causes}`] },
      { cause: err },
    )
  }
}

const protectorOf =
  (secret: Uint8Array, logger: Logger, joins: JoinListener | undefined) =>
  (components: Parameters<typeof joinNoise>[0]) =>
    privateNetwork(secret, {
      onStranger: secretMismatchReporter(logger.child('cluster')),
      onJoin: joins && joinServer(joins, joinNoise(components)),
    })()

const withMetrics = (bandwidth: BandwidthCounter | undefined) =>
  bandwidth === undefined ? {} : { metrics: () => bandwidth.metrics() }

/**
 * Whether a connection from loopback was forwarded from another machine, by a reverse proxy, a tunnel or a relay on this
 * one. Its peer then announces an IP address that this machine does not have.
 */
function isForwarded({ connection, listenAddrs }: IdentifyResult): boolean {
  if (!isLoopback(`${connection.remoteAddr}`) || (connection.direct && connection.direction === 'outbound'))
    return false
  const own = ownAddresses()
  return listenAddrs.map(String).some((address) => {
    const ip = /^\/ip[46]\/([^/]+)/.exec(address)?.[1]
    return ip !== undefined && !isLoopback(address) && !own.has(ip)
  })
}

function learnFrom(
  result: IdentifyResult,
  { peerStore }: Host,
  { book, logger }: { book: AddressBook; logger: Logger },
): void {
  const peer = result.peerId.toString()
  // Use the listen addresses from the identify response, and the signed peer record only as a fallback. The record can
  // be outdated: if the remote peer's clock was set back, libp2p keeps that peer's older record.
  const listed = result.listenAddrs.length > 0 ? result.listenAddrs : (result.signedPeerRecord?.addresses ?? [])
  const all = listed.map((address) => withPeerId(address.toString(), peer))
  const connectedAt = result.connection.remoteAddr.toString()
  const usable = isForwarded(result) ? withoutLoopback(all) : usableFrom(all, connectedAt)
  if (usable.length === 0) return
  if (!result.connection.direct) {
    // A relayed connection does not show the peer's IP address, so the addresses that were guessed from it stay.
    book.learn(usable).catch((err: unknown) => logger.error(errorText(err)))
    return
  }
  const seen = observedAddresses(book.addressesOf(peer), all, connectedAt)
  const guessed = result.connection.direction === 'inbound' ? withPortMapping(usable, [connectedAt]) : []
  book.replace(peer, [...seen, ...guessed, ...usable]).catch((err: unknown) => logger.error(errorText(err)))
  if (guessed.length === 0) return
  // Also add the guessed public addresses to libp2p's peer store, from which the DHT advertises them to other peers.
  peerStore
    .merge(result.peerId, { multiaddrs: guessed.map((address) => multiaddr(address)) })
    .catch((err: unknown) =>
      logger.debug('cannot add the observed address of a peer to the DHT', { err: errorText(err) }),
    )
}

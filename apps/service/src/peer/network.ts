import { type ClusterNetwork, libp2pNetwork } from '@cluster/core'
import {
  BandwidthCounter,
  createHost,
  type Host,
  type HostConfig,
  instanceAgent,
  type JoinListener,
  MdnsDiscovery,
  type RelayOptions,
  Relays,
  startHost,
} from '@cluster/host'
import { isDialable } from '@cluster/host/section'
import { type Clock, errorText, type Logger, type MultiaddrText, type PeerId, type Random } from '@cluster/interface'
import { AddressBook, parsePeerAddress } from '@cluster/peerstore'
import { CLUSTER_RPC_PROTOCOL } from '@cluster/rpc'
import type { Identity } from '../identity.ts'

/** Any machine on the network can send mDNS responses. Peers beyond this limit are dialed after a later response. */
const DISCOVERED_DIALS_MAX = 8

export interface NetworkOptions {
  identity: Identity
  config: HostConfig
  /** The peerstore file. */
  peerstore: string
  /** Static addresses that are never forgotten. */
  permanent: readonly MultiaddrText[]
  agentVersion: string
  joins?: JoinListener
  /** Who may use relays, besides the peers in `permanent` and those that this one stays connected to. */
  relay?: RelayOptions
  /** Whether to connect to the peers that mDNS finds. Without a membership, nothing else would dial them. */
  dialsDiscovered?: boolean
  /** Called once the host listens. */
  onListening?: (addresses: readonly MultiaddrText[]) => void
  clock: Clock
  random: Random
  logger: Logger
}

export interface Network extends ClusterNetwork {
  readonly host: Host
  readonly bandwidth: BandwidthCounter
  readonly relays: Relays
}

/**
 * Connects to the `named` peers when no relay leads to a member, so that the next dial can use theirs. The replacement
 * for a dead relay can neither dial the members, nor join before they have a quorum again.
 */
const withNamedRelays = (
  relays: Relays,
  named: ReadonlySet<PeerId>,
  network: () => ClusterNetwork,
): Pick<Relays, 'dial' | 'wasRelayed'> => ({
  wasRelayed: (peer) => relays.wasRelayed(peer),
  async dial(peer) {
    const connection = await relays.dial(peer)
    const { connections } = network()
    if (connection !== undefined || !connections.isKept?.(peer)) return connection
    for (const other of named) {
      if (connections.isKept(other) || connections.isConnected(other)) continue
      // A peer that is down is tried again with the member's next dial.
      connections.probe(other, CLUSTER_RPC_PROTOCOL, {}).catch(() => undefined)
    }
    return undefined
  },
})

/** Creates the daemon's libp2p host. It listens from `start` on, which throws PORT_IN_USE, CONFIG_INVALID. */
export async function createNetwork(options: NetworkOptions): Promise<Network> {
  const { identity, config, peerstore, joins, relay, clock, logger } = options
  const book = new AddressBook({ file: peerstore, self: identity.id, logger: logger.child('pstoremgr') })
  await book.load(options.permanent)
  for (const address of book.peers().flatMap((peer) => book.addressesOf(peer)))
    if (!isDialable(address) && !options.permanent.includes(address))
      logger.child('pstoremgr').warn(`${peerstore}: cannot use ${address}: only TCP and WebSocket are supported`)
  const named = new Set(options.permanent.map((address) => parsePeerAddress(address).peer))
  named.delete(identity.id)
  const relays = new Relays({
    hop: relay?.hop ?? false,
    isMember: (peer) =>
      named.has(peer) || network.connections.isKept?.(peer) === true || relay?.isMember(peer) === true,
    isTrusted: (peer) => relay?.isTrusted(peer) ?? true,
    addressesOf: (peer) => book.addressesOf(peer),
    clock,
    logger: logger.child('pstoremgr'),
  })
  const bandwidth = new BandwidthCounter(() => clock.monotonic())
  const agentVersion = instanceAgent(options.agentVersion, clock.now())
  const host = await createHost(
    { privateKey: identity.privateKey, book, logger, agentVersion, bandwidth, joins, relays },
    config,
  )
  const dialing = new Set<PeerId>()
  const dial = async ([address = '']: readonly MultiaddrText[]) => {
    const { peer } = parsePeerAddress(address)
    if (dialing.has(peer) || dialing.size >= DISCOVERED_DIALS_MAX || network.connections.isConnected(peer)) return
    dialing.add(peer)
    await network.connections.probe(peer, CLUSTER_RPC_PROTOCOL, {}).finally(() => dialing.delete(peer))
  }
  const onDiscovered = async (addresses: readonly MultiaddrText[]) => {
    await book.learn(addresses)
    if (!options.dialsDiscovered) return
    // The peer may belong to another cluster, with another secret.
    await dial(addresses).catch((err: unknown) =>
      logger.child('mdns').debug('cannot connect to a discovered peer', { err }),
    )
  }
  const mdns = config.mdns
    ? new MdnsDiscovery({
        self: identity.id,
        addresses: () => network.addresses(),
        onPeer: (addresses) => void onDiscovered(addresses).catch((err: unknown) => logger.error(errorText(err))),
        logger: logger.child('mdns'),
      })
    : undefined
  const network: ClusterNetwork = await libp2pNetwork({
    ...options,
    libp2p: host,
    carrier: host.services.carrier,
    relays: withNamedRelays(relays, named, () => network),
    managed: {
      book,
      dialTimeoutMs: config.dialTimeoutMs,
      async start() {
        await startHost(host, config)
        await mdns?.start()
        options.onListening?.(network.addresses())
      },
      async stop() {
        await mdns?.stop()
        await host.stop()
      },
    },
  })
  return { ...network, host, bandwidth, relays }
}

import {
  BandwidthCounter,
  createHost,
  type Host,
  type HostConfig,
  instanceAgent,
  MdnsDiscovery,
  startHost,
} from '@cluster/host'
import { type Clock, errorText, type Logger, type MultiaddrText, type PeerId, type Random } from '@cluster/interface'
import { AddressBook, defaultConnectionsConfig, PeerConnections, withPeerId } from '@cluster/peerstore'
import type { Identity } from '../identity.ts'

export interface NetworkOptions {
  identity: Identity
  config: HostConfig
  /** The peerstore file. */
  peerstore: string
  /** Static addresses that are never forgotten. */
  permanent: readonly MultiaddrText[]
  agentVersion: string
  clock: Clock
  random: Random
  logger: Logger
}

/** The libp2p host, the address book and the connections of a peer. */
export class Network {
  readonly host: Host
  readonly book: AddressBook
  readonly connections: PeerConnections
  readonly bandwidth: BandwidthCounter
  readonly #options: NetworkOptions
  readonly #mdns: MdnsDiscovery | undefined
  /** The protocols that connected peers support. */
  readonly #protocols = new Map<PeerId, readonly string[]>()

  private constructor(options: NetworkOptions, host: Host, book: AddressBook, bandwidth: BandwidthCounter) {
    const { clock, random, logger, config, identity } = options
    this.#options = options
    this.host = host
    this.book = book
    this.bandwidth = bandwidth
    const deps = { libp2p: host, book, clock, random, logger: logger.child('pstoremgr') }
    this.connections = new PeerConnections(deps, { ...defaultConnectionsConfig, dialTimeoutMs: config.dialTimeoutMs })
    host.addEventListener('peer:identify', ({ detail }) => {
      this.#protocols.set(detail.peerId.toString(), detail.protocols)
    })
    host.addEventListener('peer:disconnect', ({ detail }) => void this.#protocols.delete(detail.toString()))
    if (config.mdns)
      this.#mdns = new MdnsDiscovery({
        self: identity.id,
        addresses: () => this.addresses(),
        onPeer: (addresses) => this.#found(addresses),
        logger: logger.child('mdns'),
      })
  }

  /** Creates the network without listening yet, so that protocol handlers can be registered first. */
  static async create(options: NetworkOptions): Promise<Network> {
    const { identity, logger, agentVersion, config } = options
    const book = new AddressBook({ file: options.peerstore, self: identity.id, logger: logger.child('pstoremgr') })
    await book.load(options.permanent)
    const bandwidth = new BandwidthCounter(() => options.clock.monotonic())
    const deps = {
      privateKey: identity.privateKey,
      book,
      logger,
      agentVersion: instanceAgent(agentVersion, options.clock.now()),
      bandwidth,
    }
    return new Network(options, await createHost(deps, config), book, bandwidth)
  }

  /** Throws PORT_IN_USE, CONFIG_INVALID. */
  async start(): Promise<void> {
    await startHost(this.host, this.#options.config)
    await this.connections.start()
    await this.#mdns?.start()
  }

  async stop(): Promise<void> {
    await this.#mdns?.stop()
    await this.connections.stop()
    await this.host.stop()
    // Save the address book, because its latest changes may not be on disk yet.
    await this.book.save().catch((err: unknown) => this.#options.logger.error(errorText(err)))
  }

  /** The addresses of this peer, each ending in /p2p/ID. */
  addresses(): readonly MultiaddrText[] {
    const self = this.#options.identity.id
    return this.host.getMultiaddrs().map((address) => withPeerId(address.toString(), self))
  }

  /** Whether a connected peer supports a protocol. */
  speaks(peer: PeerId, protocol: string): boolean {
    return this.#protocols.get(peer)?.includes(protocol) ?? false
  }

  #found(addresses: readonly MultiaddrText[]): void {
    this.book.learn(addresses).catch((err: unknown) => this.#options.logger.error(errorText(err)))
  }
}

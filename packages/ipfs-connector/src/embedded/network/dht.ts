import { errorText } from '@cluster/interface'
import { unlessAborted, withMethods } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import {
  type AbortOptions,
  type Connection,
  isPeerId,
  type Peer,
  type PeerId,
  type PeerInfo,
  type Stream,
  start,
  stop,
  type Topology,
} from '@libp2p/interface'
import { type KadDHT, type KadDHTComponents, kadDHT, type QueryEvent } from '@libp2p/kad-dht'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { ipnsSelector } from 'ipns/selector'
import { ipnsValidator } from 'ipns/validator'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { RoutingLog } from '../routing-log.ts'
import { boundAddresses } from './addresses.ts'
import { type BackupPeers, MAX_BACKUP_PEERS } from './backup-peers.ts'
import type { Dialer } from './dialer.ts'
import type { Provider, Router } from './router.ts'

/** A query has this many paths, and each path this many requests in flight. */
const ALPHA = 3
const MAX_KNOWN_NODES = 4_096
const MAX_KNOWN_BYTES = 2 * 1024 * 1024

const blankRecord = (id: PeerId): Peer => ({ id, addresses: [], protocols: [], metadata: new Map(), tags: new Map() })

export interface DhtOptions {
  readonly name: string
  readonly protocol: string
  readonly bootstrap: readonly string[]
  readonly backups: BackupPeers
  readonly components: Omit<KadDHTComponents, 'ping'>
  readonly dialer: Dialer
  readonly routingLog: RoutingLog
}

/**
 * A DHT client on the node's running host. kad-dht dials only through `Dialer` and cannot write to the host's peer
 * store, so a stranger can neither replace a member's address nor make libp2p reconnect to one of its own.
 */
export class Dht implements Router {
  readonly name: string
  readonly #options: DhtOptions
  readonly #kad: KadDHT
  readonly #bootstrapAddresses = new Map<string, string>()
  readonly #heard = new LRUCache<string, string[]>({
    max: MAX_KNOWN_NODES,
    maxSize: MAX_KNOWN_BYTES,
    sizeCalculation: (addresses) => addresses.join().length + 1,
  })
  /** The address at which each node was last reached. No claim of another node displaces it. */
  readonly #reached = lru<string>(MAX_KNOWN_NODES)
  /** Resolves when kad-dht has a node from which to start a query. It then tags that node in the peer store. */
  readonly #hasNode = Promise.withResolvers<void>()
  readonly #stopping = new AbortController()
  #topology: Topology | undefined
  #joined: Promise<void> | undefined
  #isJoining = false
  #hasJoined = false
  #hasSoughtBackups = false
  /** Whether the last query ran out of nodes without an answer, as when a bootstrap peer no longer serves the DHT. */
  #isUnanswered = false

  constructor(options: DhtOptions) {
    this.name = options.name
    this.#options = options
    this.#kad = kadDHT({
      protocol: options.protocol,
      clientMode: true,
      alpha: ALPHA,
      allowQueryWithZeroPeers: true,
      validators: { ipns: ipnsValidator },
      selectors: { ipns: ipnsSelector },
      // Given no addresses, kad-dht does not dial every node that it hears of. It still keeps those that answer a query.
      peerInfoMapper: ({ id, multiaddrs }) => {
        this.#heard.set(`${id}`, boundAddresses([...multiaddrs.map(String), ...(this.#heard.get(`${id}`) ?? [])]))
        const known = this.#bootstrapAddresses.get(`${id}`) ?? options.backups.addressOf(`${id}`)
        return { id, multiaddrs: known === undefined ? [] : [multiaddr(known.trim())] }
      },
    })(this.#confined(options.components))
  }

  async start(): Promise<void> {
    await start(this.#kad)
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await stop(this.#kad)
    await this.#options.backups.whenSaved()
  }

  async *findProviders(cid: CID, signal: AbortSignal): AsyncGenerator<Provider> {
    // PROVIDER events have only the first claim about each node, which may be a lie.
    for await (const event of this.#query(this.#kad.findProviders(cid, { signal }), signal))
      if (event.name === 'PEER_RESPONSE')
        for (const { id, multiaddrs } of event.providers)
          yield { id: `${id}`, addresses: boundAddresses(multiaddrs.map(String).sort()) }
  }

  async findPeer(id: PeerId, signal: AbortSignal): Promise<string[]> {
    const heard = () => this.#heard.get(`${id}`) ?? []
    // The walk ends early only for a new address, because those heard before may be the ones that have just failed.
    const before = new Set(heard())
    for await (const _ of this.#query(this.#kad.getClosestPeers(id.toMultihash().bytes, { signal }), signal))
      if (heard().some((address) => !before.has(address))) break
    return heard()
  }

  async *ipnsRecords(name: CID, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const key = Buffer.concat([Buffer.from('/ipns/'), name.multihash.bytes])
    for await (const event of this.#query(this.#kad.get(key, { signal }), signal))
      if (event.name === 'PEER_RESPONSE' && event.record !== undefined) yield event.record.value
  }

  async provide(cid: CID, signal: AbortSignal): Promise<void> {
    let isSent = false
    try {
      for await (const event of this.#query(this.#kad.provide(cid, { signal }), signal))
        isSent ||= event.name === 'PEER_RESPONSE' && event.messageName === 'ADD_PROVIDER'
    } finally {
      // Otherwise kad-dht would renew the record even after an unpin.
      await this.#kad.cancelReprovide(cid)
    }
    if (!isSent) throw new Error('no DHT node took the provider record')
  }

  /** A query that has had answers ends without an error at its deadline: on a large DHT, some nodes are always dead. */
  async *#query(events: AsyncIterable<QueryEvent>, signal: AbortSignal): AsyncGenerator<QueryEvent> {
    let isAnswered = false
    let named: readonly PeerInfo[] = []
    try {
      this.#joined ??= this.#join()
      await unlessAborted(this.#joined, signal)
      for await (const event of events) {
        if (event.name === 'PEER_RESPONSE' && !event.from.equals(this.#options.components.peerId)) {
          isAnswered = true
          if (event.closer.length > 0) named = event.closer
        }
        yield event
      }
      this.#isUnanswered = !isAnswered
      if (!isAnswered) throw new Error('no DHT node answered')
    } catch (err) {
      if (isAnswered) return
      if (!this.#isJoining) this.#joined = undefined
      throw err
    } finally {
      if (this.#options.backups.ids.length === 0) this.#findBackups(named)
    }
  }

  /** A walk can end at a bootstrap peer: if that is closest to the key, or if a router has served the pin first. */
  #findBackups(named: readonly PeerInfo[]): void {
    if (this.#hasSoughtBackups || named.length === 0) return
    this.#hasSoughtBackups = true
    const options = { signal: this.#stopping.signal }
    const greet = async ({ id }: PeerInfo) =>
      (await this.#openStream(id, this.#options.protocol, options)).close(options)
    // Those that fail are just not remembered.
    void Promise.allSettled(named.slice(0, MAX_BACKUP_PEERS).map(greet))
  }

  async #join(): Promise<void> {
    const { bootstrap, backups } = this.#options
    const { signal } = this.#stopping
    this.#isJoining = true
    const failure = await this.#addAny(bootstrap.map((address) => this.#dialBootstrap(address, signal)))
    if (failure !== undefined || this.#isUnanswered)
      await this.#addAny(backups.ids.map((id) => this.#connect(peerIdFromString(id), { signal })))
    this.#isJoining = false
    // The nodes of an earlier join may still answer.
    if (!this.#hasJoined) {
      this.#joined = undefined
      const others = backups.ids.length === 0 ? '' : ', or any DHT server that answered earlier'
      throw new Error(`cannot dial any bootstrap peer${others}: ${failure}`)
    }
    await this.#hasNode.promise
  }

  /** Gives kad-dht each node that is reached. Resolves at the first one, or with the first error if there is none. */
  #addAny(dials: readonly Promise<Connection>[]): Promise<string | undefined> {
    const add = async (dial: Promise<Connection>) => {
      const connection = await dial
      // The host reports only new connections, and this one may be older than the DHT.
      await this.#topology?.onConnect?.(connection.remotePeer, connection)
      this.#hasJoined = true
      return undefined
    }
    return Promise.any(dials.map(add)).catch(({ errors }: AggregateError) => errorText(errors[0]))
  }

  async #dialBootstrap(address: string, signal: AbortSignal | undefined): Promise<Connection> {
    const { dialer, routingLog } = this.#options
    const service = { kind: 'bootstrap', name: address } as const
    const connection = await routingLog.observe(service, signal, () => dialer.dialConfigured(address, signal))
    this.#bootstrapAddresses.set(`${connection.remotePeer}`, address)
    return connection
  }

  async #connect(id: unknown, { signal }: AbortOptions = {}): Promise<Connection> {
    if (!isPeerId(id)) throw new Error('the DHT may dial only by peer ID')
    const { dialer, backups } = this.#options
    const configured = this.#bootstrapAddresses.get(`${id}`)
    if (configured !== undefined) return await this.#dialBootstrap(configured, signal)
    const addresses = [
      this.#reached.get(`${id}`) ?? backups.addressOf(`${id}`) ?? [],
      this.#heard.get(`${id}`) ?? [],
    ].flat()
    const connection = await dialer.dialStranger(id, addresses, signal)
    if (connection.direction === 'outbound') this.#reached.set(`${id}`, `${connection.remoteAddr}`)
    return connection
  }

  /** A node that accepts the protocol is a server of this DHT. */
  async #openStream(id: unknown, protocol: string | string[], options?: AbortOptions): Promise<Stream> {
    const connection = await this.#connect(id, options)
    const stream = await connection.newStream(protocol, options)
    const node = `${connection.remotePeer}`
    const address = this.#reached.get(node)
    if (address !== undefined && !this.#bootstrapAddresses.has(node)) this.#options.backups.add(node, address)
    return stream
  }

  #confined(host: DhtOptions['components']): KadDHTComponents {
    const { peerId, privateKey, registrar, addressManager, datastore, events, logger } = host
    return {
      peerId,
      privateKey,
      addressManager,
      datastore,
      events,
      logger,
      registrar: withMethods(registrar, {
        register: (protocol, topology, options) => {
          this.#topology = topology
          return registrar.register(protocol, topology, options)
        },
      }),
      peerStore: withMethods(host.peerStore, {
        get: async (id) => blankRecord(id),
        merge: async (id, { tags }) => {
          if (tags !== undefined) this.#hasNode.resolve()
          return blankRecord(id)
        },
      }),
      connectionManager: withMethods(host.connectionManager, {
        // libp2p would resolve the names. `Dialer` decides instead.
        isDialable: async () => true,
        openStream: (id, protocol, options) => this.#openStream(id, protocol, options),
      }),
      // The host's connection monitor already pings every connection.
      ping: { ping: async (id, options) => (await this.#connect(id, options)).rtt ?? 0 },
    }
  }
}

import { errorText } from '@cluster/interface'
import { unlessAborted, withMethods } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import {
  type AbortOptions,
  type Connection,
  isPeerId,
  type Peer,
  type PeerId,
  start,
  stop,
  type Topology,
} from '@libp2p/interface'
import { type KadDHT, type KadDHTComponents, kadDHT, type QueryEvent } from '@libp2p/kad-dht'
import { multiaddr } from '@multiformats/multiaddr'
import { ipnsSelector } from 'ipns/selector'
import { ipnsValidator } from 'ipns/validator'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { boundAddresses } from './addresses.ts'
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
  readonly components: Omit<KadDHTComponents, 'ping'>
  readonly dialer: Dialer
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
  #topology: Topology | undefined
  #joined: Promise<void> | undefined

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
        const configured = this.#bootstrapAddresses.get(`${id}`)
        return { id, multiaddrs: configured === undefined ? [] : [multiaddr(configured.trim())] }
      },
    })(this.#confined(options.components))
  }

  async start(): Promise<void> {
    await start(this.#kad)
  }

  async stop(): Promise<void> {
    await stop(this.#kad)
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
    try {
      this.#joined ??= this.#join()
      await unlessAborted(this.#joined, signal)
      for await (const event of events) {
        isAnswered ||= event.name === 'PEER_RESPONSE' && !event.from.equals(this.#options.components.peerId)
        yield event
      }
      if (!isAnswered) throw new Error('no DHT node answered')
    } catch (err) {
      if (isAnswered) return
      this.#joined = undefined
      throw err
    }
  }

  async #join(): Promise<void> {
    const { bootstrap, dialer } = this.#options
    const add = async (address: string) => {
      const connection = await dialer.dialConfigured(address)
      this.#bootstrapAddresses.set(`${connection.remotePeer}`, address)
      // The host reports only new connections, and this one may be older than the DHT.
      await this.#topology?.onConnect?.(connection.remotePeer, connection)
    }
    await Promise.any(bootstrap.map(add)).catch(({ errors }: AggregateError) => {
      // The nodes of an earlier join may still answer.
      if (this.#bootstrapAddresses.size === 0)
        throw new Error(`cannot dial any bootstrap peer: ${errorText(errors[0])}`)
    })
    await this.#hasNode.promise
  }

  async #connect(id: unknown, { signal }: AbortOptions = {}): Promise<Connection> {
    if (!isPeerId(id)) throw new Error('the DHT may dial only by peer ID')
    const { dialer } = this.#options
    const configured = this.#bootstrapAddresses.get(`${id}`)
    if (configured !== undefined) return await dialer.dialConfigured(configured, signal)
    const addresses = [this.#reached.get(`${id}`) ?? [], this.#heard.get(`${id}`) ?? []].flat()
    const connection = await dialer.dialStranger(id, addresses, signal)
    if (connection.direction === 'outbound') this.#reached.set(`${id}`, `${connection.remoteAddr}`)
    return connection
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
        openStream: async (id, protocol, options) => (await this.#connect(id, options)).newStream(protocol, options),
      }),
      // The host's connection monitor already pings every connection.
      ping: { ping: async (id, options) => (await this.#connect(id, options)).rtt ?? 0 },
    }
  }
}

import { Bitswap, type BitswapOptions } from '@cluster/bitswap'
import { type BlockKey, keyOf, linksOf } from '@cluster/connector-kit'
import { batchedWrites, buildLibp2p, listenersAmong, type RelayOptions, Relays } from '@cluster/host/transport'
import { pacedYamux } from '@cluster/host/yamux'
import { ClusterError, errorText, type MultiaddrText, type PeerId } from '@cluster/interface'
import { pause, unlessAborted } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { identify } from '@libp2p/identify'
import { type Connection, KEEP_ALIVE, type Libp2p, type PrivateKey } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { ServiceFactoryMap } from 'libp2p'
import type { CID } from 'multiformats/cid'
import type { Repo } from './repo.ts'
import type { StoredBlock } from './store/stored-block.ts'
import { limitStrangers, STRANGER_CONNECTIONS_MAX } from './strangers.ts'

type Components = Parameters<ServiceFactoryMap[string]>[0]
export type Host = Libp2p<{ internals: { components: Components; relays: Relays } }>

export interface ExchangeOptions extends Omit<BitswapOptions, 'trustsNode' | 'servesStrangers' | 'onStrangerTransfer'> {
  network: 'private' | 'fetching' | 'public'
  /** While this returns false, a public node serves no strangers. */
  mayServeStrangers?: (() => boolean) | undefined
  /** The addresses of nodes that are always trusted. */
  peering?: readonly MultiaddrText[] | undefined
  repo: Pick<Repo, 'has' | 'get' | 'put'>
  privateKey: PrivateKey
  listen: readonly MultiaddrText[]
  announce: readonly MultiaddrText[]
  relay?: RelayOptions | undefined
}

export interface WalkedBlock {
  readonly size: number
  readonly data?: Uint8Array
}

/** How long direct dials may take before relays are tried too. Behind NAT, they end only at their timeout. */
const RELAY_AFTER_MS = 2_000

/** The connections that are left for trusted nodes, however many strangers connect. */
const TRUSTED_CONNECTIONS = 300

/** How many of the providers that have served earlier pins are asked for the next, over Bitswap and over HTTP each. */
export const RECENT_PROVIDERS_MAX = 8

/** A node without members' relays still dials providers through theirs. */
const NO_MEMBERS: RelayOptions = { hop: false, isMember: () => false, isTrusted: () => false }

const NO_DATA = new Uint8Array()

/** `recent`: the strangers that have served earlier pins. */
type Audience = 'all' | 'recent'

interface Want {
  stored: Promise<void>
  /** The block, from when it is stored until the last waiter has it. */
  data: Uint8Array
  waiters: number
  /** The strangers that get the want: one set for each waiter that has any. */
  strangers: ReadonlySet<PeerId>[]
  /** Those of the sets whose waiters have broadcast the want. */
  broadcasts: Map<Set<PeerId>, Audience>
  controller: AbortController
}

/** Exchanges blocks with other IPFS nodes over a dedicated libp2p host. */
export class Exchange {
  readonly #libp2p: Host
  readonly #bitswap: Bitswap
  readonly #options: ExchangeOptions
  readonly #markBusy: (node: PeerId) => void
  readonly #wants = new Map<BlockKey, Want>()
  readonly #listed: ReadonlySet<PeerId>
  /** The strangers that have most recently sent a block. */
  readonly #recentProviders = lru<true>(RECENT_PROVIDERS_MAX)
  #members: ReadonlySet<PeerId> = new Set()

  private constructor(libp2p: Host, options: ExchangeOptions) {
    this.#libp2p = libp2p
    this.#options = options
    this.#listed = new Set(options.peering?.flatMap((address) => nodeAt(address) ?? []))
    const isTrusted = (node: PeerId) => this.isTrusted(node)
    this.#markBusy = limitStrangers(libp2p, { isTrusted, clock: options.clock })
    this.#bitswap = new Bitswap(libp2p, {
      ...options,
      trustsNode: isTrusted,
      servesStrangers: options.network === 'public' && (options.mayServeStrangers ?? true),
      onStrangerTransfer: this.#markBusy,
    })
  }

  /** Throws PORT_IN_USE, or BAD_REQUEST if it cannot listen on an address. */
  static async start(options: ExchangeOptions): Promise<Exchange> {
    const { relay = NO_MEMBERS, clock, logger } = options
    const relays = new Relays({ ...relay, clock, logger })
    const { required } = listenersAmong(options.listen)
    const transports = { listen: options.listen, relays, logger }
    const libp2p = await buildLibp2p(transports, {
      privateKey: options.privateKey,
      addresses: {
        // Without any usable address, libp2p refuses to start and names them.
        listen: required.length > 0 ? required : [...options.listen],
        announce: [...options.announce],
      },
      connectionProtector: batchedWrites(),
      streamMuxers: [pacedYamux()],
      connectionManager: { maxConnections: TRUSTED_CONNECTIONS + STRANGER_CONNECTIONS_MAX },
      // libp2p would start and stop the components a second time if they were a service themselves.
      services: { identify: identify(), internals: (components: Components) => ({ components, relays }) },
    })
    const exchange = new Exchange(libp2p, options)
    await exchange.#bitswap.start()
    try {
      await libp2p.start()
      await libp2p.services.optionalListeners.listen()
    } catch (cause) {
      await libp2p.stop()
      const [address = ''] = options.listen
      if (errorText(cause).includes('EADDRINUSE') || hasCode(cause, 'EADDRINUSE')) {
        throw new ClusterError('PORT_IN_USE', { address: options.listen.join(', '), what: 'embedded IPFS' }, { cause })
      }
      throw new ClusterError('BAD_REQUEST', { why: `cannot listen on ${address}: ${errorText(cause)}` }, { cause })
    }
    return exchange
  }

  async stop(): Promise<void> {
    for (const { controller } of this.#wants.values()) controller.abort(new ClusterError('STOPPED', {}))
    await this.#libp2p.stop()
  }

  get id(): PeerId {
    return this.#libp2p.peerId.toString()
  }

  /** The node's addresses, each ending in /p2p/ID. */
  get addresses(): readonly MultiaddrText[] {
    return this.#libp2p.getMultiaddrs().map(String)
  }

  get peers(): readonly PeerId[] {
    const usable = this.#libp2p.getConnections().filter(({ limits }) => limits === undefined)
    return [...new Set(usable.map(({ remotePeer }) => `${remotePeer}`))]
  }

  get trustedPeers(): readonly PeerId[] {
    return this.peers.filter((node) => this.isTrusted(node))
  }

  get libp2p(): Host {
    return this.#libp2p
  }

  /** What a libp2p service needs in order to start on the running host. */
  get components(): Components {
    return this.#libp2p.services.internals.components
  }

  isTrusted(node: PeerId): boolean {
    return this.#members.has(node) || this.#listed.has(node)
  }

  get hasStrangers(): boolean {
    return this.#libp2p.getPeers().some((node) => !this.isTrusted(`${node}`))
  }

  onStranger(listener: () => void): () => void {
    const notify = ({ detail }: CustomEvent<Connection>) => this.isTrusted(`${detail.remotePeer}`) || listener()
    this.#libp2p.addEventListener('connection:open', notify)
    return () => this.#libp2p.removeEventListener('connection:open', notify)
  }

  /** Replaces the set of the members' nodes. */
  trust(nodes: readonly PeerId[]): void {
    const before = this.#members
    this.#members = new Set(nodes)
    for (const node of [...before, ...nodes]) {
      if (before.has(node) === this.#members.has(node)) continue
      this.#bitswap.refresh(node)
      if (this.isTrusted(node)) continue
      this.#bitswap.beginHandover(node)
      this.release(node).catch((err: unknown) => this.#options.logger.debug('cannot release a node', { node, err }))
    }
  }

  /** Adds a node to the strangers of a pin. It gets the pin's wants, pending ones too, whenever it is connected. */
  ask(strangers: Set<PeerId>, node: PeerId): void {
    if (this.#options.network === 'private' || strangers.has(node)) return
    strangers.add(node)
    // Its first block is still to come.
    this.#markBusy(node)
    this.#bitswap.refresh(node)
  }

  /** Resolves if all connected trusted nodes answer that they lack a block that is being fetched. */
  whenMissing(cid: CID): Promise<void> {
    return this.#bitswap.whenMissing(cid)
  }

  /**
   * Sends one pending want of a pin to nodes that are connected or connect later, such as the client of a pinning
   * service that has named no origin. Only the node that sends the block joins `strangers`, and gets the other wants.
   */
  broadcast(cid: CID, strangers: Set<PeerId>, audience: Audience = 'all'): void {
    const want = this.#wants.get(keyOf(cid))
    if (want === undefined || want.broadcasts.get(strangers) === 'all') return
    want.broadcasts.set(strangers, audience)
    for (const node of this.peers) this.#bitswap.refresh(node)
  }

  /**
   * Dials an origin or a provider once, and adds it to the strangers of a pin. It is added even if the dial fails,
   * because a node behind NAT may connect by itself, as the clients of a pinning service do.
   */
  async dialSource(address: MultiaddrText, strangers: Set<PeerId>, signal: AbortSignal): Promise<void> {
    const node = nodeAt(address)
    if (node === this.id) return
    if (this.#options.network === 'private' && !this.isTrusted(node ?? ''))
      throw new Error('the node is private, and ipfs_connector.embedded.peering does not list this origin')
    if (node !== undefined) this.ask(strangers, node)
    const { remotePeer } = await this.#libp2p.dial(multiaddr(address), { signal })
    this.ask(strangers, `${remotePeer}`)
  }

  /** Connects to a node. libp2p reconnects if the connection is lost. */
  async connect(address: MultiaddrText, signal: AbortSignal): Promise<void> {
    const target = multiaddr(address)
    const id = target.getComponents().findLast(({ name }) => name === 'p2p')?.value
    if (id === this.id) return
    if (id !== undefined) {
      await this.#libp2p.peerStore.merge(peerIdFromString(id), { multiaddrs: [target], tags: { [KEEP_ALIVE]: {} } })
    }
    await this.#libp2p.dial(target, { signal })
  }

  /**
   * Gives the direct dials of `addresses` a moment, and then dials the members' nodes among them that are still not
   * connected through a relay. Resolves when all are connected, or all attempts have ended.
   */
  async relayUnlessDialed(addresses: readonly MultiaddrText[], dials: Promise<unknown>): Promise<void> {
    const { relays } = this.#libp2p.services.internals
    const nodes = new Set(addresses.flatMap((address) => /\/p2p\/([^/]+)$/.exec(address)?.[1] ?? []))
    const missing = () => [...nodes].filter((node) => !this.peers.includes(node))
    if (this.#options.relay !== undefined) {
      const waiting = new AbortController()
      await Promise.race([dials, pause(this.#options.clock, RELAY_AFTER_MS, waiting.signal)]).finally(() =>
        waiting.abort(),
      )
      const relayed = await Promise.all(missing().map((node) => relays.dial(node)))
      if (relayed.length > 0 && missing().length === 0) return
    }
    await dials
  }

  /** Stops reconnecting to a node. */
  async release(node: PeerId): Promise<void> {
    await this.#libp2p.peerStore.merge(peerIdFromString(node), { tags: { [KEEP_ALIVE]: undefined } })
  }

  /**
   * Delivers newly stored blocks to the local callers and remote nodes that are waiting for them. A remote node that
   * has stopped reading does not delay this call.
   */
  announce(blocks: readonly StoredBlock[]): void {
    for (const block of blocks) this.#bitswap.announce(block)
  }

  /** Fetches a block from any trusted node that has it, and stores it. Waits until such a node is found. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return this.#whenStored(cid, signal, undefined, (data) => data)
  }

  /**
   * Like `fetch`, but returns the bytes only if they have links to follow, so that a leaf's memory is freed sooner (see
   * `Bitswap.fetchWith`). Throws IPFS_REJECTED if the links cannot be read. `strangers` are asked too (see `ask`).
   */
  fetchForWalk(cid: CID, isLeaf: boolean, signal: AbortSignal, strangers?: Set<PeerId>): Promise<WalkedBlock> {
    return this.#whenStored(cid, signal, strangers, (data) =>
      isLeaf || linksOf(cid, data).length === 0 ? { size: data.length } : { size: data.length, data },
    )
  }

  async #whenStored<T>(
    cid: CID,
    signal: AbortSignal,
    strangers: Set<PeerId> | undefined,
    resultOf: (data: Uint8Array) => T,
  ): Promise<T> {
    signal.throwIfAborted()
    const key = keyOf(cid)
    const shared = this.#wants.get(key)
    const want = shared ?? this.#want(cid, key, strangers ? [strangers] : [])
    if (shared && strangers) {
      shared.strangers.push(strangers)
      for (const node of strangers) this.#bitswap.refresh(node)
    }
    want.waiters++
    try {
      await unlessAborted(want.stored, signal)
      return resultOf(want.data)
    } finally {
      if (strangers) {
        want.strangers.splice(want.strangers.indexOf(strangers), 1)
        want.broadcasts.delete(strangers)
      }
      if (--want.waiters === 0) {
        this.#wants.delete(key)
        want.data = NO_DATA
        if (signal.aborted) want.controller.abort(signal.reason)
      }
    }
  }

  #want(cid: CID, key: BlockKey, strangers: Want['strangers']): Want {
    const controller = new AbortController()
    const broadcasts: Want['broadcasts'] = new Map()
    const store = async (data: Uint8Array, sender?: PeerId) => {
      if (sender !== undefined) {
        for (const set of broadcasts.keys()) this.ask(set, sender)
        if (!this.isTrusted(sender)) this.#recentProviders.set(sender, true)
      }
      await this.#options.repo.put([{ key, data }])
      this.#bitswap.announce({ key, data })
      want.data = data
    }
    const asks = (node: PeerId) =>
      broadcasts.values().some((audience) => audience === 'all' || this.#recentProviders.has(node)) ||
      strangers.some((set) => set.has(node))
    const stored = this.#bitswap.fetchWith(cid, controller.signal, store, asks)
    // Callers that wait for the block receive any error themselves. This handler only prevents an unhandled rejection
    // when no caller is waiting any more.
    stored.catch(() => {})
    const want: Want = { stored, data: NO_DATA, waiters: 0, strangers, broadcasts, controller }
    this.#wants.set(key, want)
    return want
  }
}

/** The node at the end of an address, in the notation of libp2p's connections. Undefined if there is no valid one. */
function nodeAt(address: MultiaddrText): PeerId | undefined {
  const [, id = ''] = /\/(?:p2p|ipfs)\/(\w+)\s*$/.exec(address) ?? []
  try {
    return peerIdFromString(id).toString()
  } catch {
    return undefined
  }
}

const hasCode = (err: unknown, code: string): boolean =>
  err instanceof AggregateError
    ? err.errors.some((one) => hasCode(one, code))
    : err instanceof Error && (('code' in err && err.code === code) || hasCode(err.cause, code))

import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  formatGoDuration,
  isLoopback,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type Random,
  type Startable,
  type Timer,
} from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import type { Connection, Libp2p, PeerId as Libp2pPeerId, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { AddressBook } from './address-book.ts'
import { adviceFor, diagnoseDial } from './dial-error.ts'
import { ForeignProtocols } from './foreign-protocols.ts'
import { isAmong } from './is-among.ts'
import { withPeerId } from './own-addresses.ts'

export interface DialAttempt {
  readonly address: MultiaddrText
  readonly error: string
  /** What removes the cause, if that is known. */
  readonly fix?: string
}

export interface ConnectionsConfig {
  /** Dial timeout per address. */
  dialTimeoutMs: number
  /** Minimum and maximum backoff between attempts to reconnect to an unreachable member. */
  retryMinMs: number
  retryMaxMs: number
  /** If no known address works, let libp2p find the peer through its own peer store and routing. Default: false. */
  dialsByPeerId?: boolean
}

export const defaultConnectionsConfig: ConnectionsConfig = { dialTimeoutMs: 3_000, retryMinMs: 100, retryMaxMs: 5_000 }

export interface ConnectionsDeps {
  libp2p: Libp2p
  book: AddressBook
  clock: Clock
  random: Random
  logger: Logger
  /** Reaches a member that cannot be dialed. Default: such a member is unreachable until it dials. */
  relays?: { dial(peer: PeerId): Promise<Connection | undefined>; wasRelayed(peer: PeerId): boolean } | undefined
}

interface ReconnectState {
  /** Consecutive attempts that failed or produced a short-lived connection. */
  failures: number
  /** How many of the attempts counted in `failures` produced a short-lived connection. */
  shortLived: number
  /**
   * When the latest connection to the peer was opened, on the monotonic clock. -Infinity if its opening was not
   * observed.
   */
  sinceMs: number
  timer: Timer | undefined
  /** When dials started failing. Undefined while connected. */
  unreachableSinceMs: number | undefined
  hasWarned: boolean
}

/**
 * The dial timeout for a `/dnsaddr` address is multiplied by this factor, because such an address resolves to several
 * addresses that are dialed in sequence.
 */
const DNSADDR_TIMEOUT_FACTOR = 5

/** Number of short-lived connections that triggers a warning. A single one may just be a restart of the peer. */
const WARN_AFTER_SHORT_LIVED = 3

/** How long a peer must be unreachable before a warning is logged. Until then it may just be restarting. */
const WARN_AFTER_MS = 10_000

/** How long direct dials must have been failing before relays are tried. Until then the peer may just be starting. */
const RELAY_AFTER_MS = 2_000

/**
 * Of the members that are added together, this many are dialed at once, and the others one per `DIAL_SPACING_MS`. A
 * handshake takes CPU time at both ends, and a starting peer needs only the voters.
 */
const DIALS_AT_ONCE = 5
const DIAL_SPACING_MS = 200

/**
 * Keeps a connection to every member, and opens streams to any peer. A new stream uses an existing connection if there
 * is one. Otherwise this class dials the peer's known addresses, and then any addresses found in the DHT, and then tries
 * the relays. The errors of the last failed dial are recorded.
 */
export class PeerConnections implements Startable {
  readonly #deps: ConnectionsDeps
  readonly #config: ConnectionsConfig
  readonly #state = new Map<PeerId, ReconnectState>()
  readonly #dialing = new Map<PeerId, Promise<Connection>>()
  /** For each peer that is being dialed, a callback that completes the dial early if that peer connects to us first. */
  readonly #awaited = new Map<PeerId, (connection: Connection) => void>()
  readonly #failures = new Map<PeerId, readonly DialAttempt[]>()
  /** When the direct dials of each peer began to fail, on the monotonic clock. */
  readonly #failingSince = new Map<PeerId, number>()
  /** Parsing an ID takes longer than the lookup of its connections, which every allocation makes for every member. */
  readonly #parsedIds = lru<Libp2pPeerId>(1_000)
  #started = false
  readonly #stopping = new AbortController()
  readonly #foreign: ForeignProtocols

  constructor(deps: ConnectionsDeps, config: ConnectionsConfig) {
    this.#foreign = new ForeignProtocols(deps)
    this.#deps = deps
    this.#config = config
    deps.book.onLearned((peer) => this.#retryNow(peer))
  }

  async start(): Promise<void> {
    this.#started = true
    const { libp2p } = this.#deps
    libp2p.addEventListener('peer:disconnect', this.#onDisconnect)
    libp2p.addEventListener('peer:connect', this.#onConnect)
    this.#dialInTurn([...this.#state.keys()])
  }

  async stop(): Promise<void> {
    this.#started = false
    const { libp2p } = this.#deps
    libp2p.removeEventListener('peer:disconnect', this.#onDisconnect)
    libp2p.removeEventListener('peer:connect', this.#onConnect)
    for (const { timer } of this.#state.values()) timer?.cancel()
    this.#state.clear()
    this.#stopping.abort()
    await Promise.allSettled(this.#dialing.values())
  }

  /** Sets the peers to stay connected to, the most important first. */
  keep(peers: readonly PeerId[]): void {
    const wanted = new Set(peers.filter((peer) => peer !== this.#deps.libp2p.peerId.toString()))
    for (const [peer, { timer }] of this.#state) {
      if (wanted.has(peer)) continue
      timer?.cancel()
      this.#state.delete(peer)
      this.#failures.delete(peer)
      this.#failingSince.delete(peer)
    }
    const added = [...wanted].filter((peer) => !this.#state.has(peer))
    for (const peer of added)
      this.#state.set(peer, {
        failures: 0,
        shortLived: 0,
        sinceMs: Number.NEGATIVE_INFINITY,
        timer: undefined,
        unreachableSinceMs: undefined,
        hasWarned: false,
      })
    if (this.#started) this.#dialInTurn(added)
  }

  /** Whether the peer is among those given to `keep`. */
  isKept(peer: PeerId): boolean {
    return this.#state.has(peer)
  }

  isConnected(peer: PeerId): boolean {
    return this.#connection(peer) !== undefined
  }

  connected(): readonly PeerId[] {
    return this.#deps.libp2p.getPeers().map(String)
  }

  /** Calls `listener` for each new connection. Returns a function that removes the listener. */
  onConnect(listener: (peer: PeerId) => void): () => void {
    const { libp2p } = this.#deps
    const notify = ({ detail }: CustomEvent<Connection>) => listener(detail.remotePeer.toString())
    // `peer:connect` would miss a peer that has restarted before its former connection has timed out.
    libp2p.addEventListener('connection:open', notify)
    return () => libp2p.removeEventListener('connection:open', notify)
  }

  /** The error for each address in the last failed dial. Empty if no address is known, undefined if no dial failed. */
  lastFailure(peer: PeerId): readonly DialAttempt[] | undefined {
    return this.isConnected(peer) ? undefined : this.#failures.get(peer)
  }

  /** Returns a connection to the peer, dialing if needed. Throws PEER_UNREACHABLE with an error for each address. */
  async connect(peer: PeerId, options: AbortOptions = {}): Promise<Connection> {
    const existing = this.#connection(peer)
    if (existing !== undefined) return existing
    // Do not dial if the caller has already aborted. Nobody would await that dial, so its failure would crash the
    // process with an unhandled rejection.
    options.signal?.throwIfAborted()
    const dialing = this.#dialing.getOrInsertComputed(peer, () =>
      this.#dial(peer).finally(() => this.#dialing.delete(peer)),
    )
    return unlessAborted(dialing, options.signal)
  }

  /** Opens a stream. Throws PEER_UNREACHABLE, also if the peer does not support the protocol. */
  async openStream(peer: PeerId, protocol: string, options: AbortOptions = {}): Promise<Stream> {
    const connection = await this.connect(peer, options)
    try {
      const stream = await connection.newStream(protocol, {
        ...(options.signal ? { signal: options.signal } : {}),
        maxOutboundStreams: 10_000,
      })
      this.#foreign.supported(peer, protocol)
      return stream
    } catch (err) {
      if (!(err instanceof Error && err.name === 'UnsupportedProtocolError')) throw err
      const error = await this.#foreign.unsupported(peer, protocol)
      const attempts = [{ address: connection.remoteAddr.toString(), error }]
      const fix = 'use a peer that has finished starting, and runs the same consensus mode as this one'
      throw new ClusterError('PEER_UNREACHABLE', { peer, attempts }, { cause: err, fix })
    }
  }

  /** Checks that a peer supports `protocol`, and returns its remote address. Throws PEER_UNREACHABLE. */
  async probe(peer: PeerId, protocol: string, options: AbortOptions = {}): Promise<MultiaddrText> {
    const stream = await this.openStream(peer, protocol, options)
    await stream.close()
    return (await this.connect(peer, options)).remoteAddr.toString()
  }

  /**
   * Returns the newest connection, a direct one if possible. After a peer changes its address, the old connection is
   * dead but still looks open.
   */
  #connection(peer: PeerId): Connection | undefined {
    const id = this.#parsedIds.get(peer) ?? peerIdFromString(peer)
    this.#parsedIds.set(peer, id)
    const usable = this.#deps.libp2p
      .getConnections(id)
      .filter(({ status, limits }) => status === 'open' && limits === undefined)
    return usable.findLast(({ direct }) => direct) ?? usable.at(-1)
  }

  async #dial(peer: PeerId): Promise<Connection> {
    const arrived = Promise.withResolvers<Connection>()
    this.#awaited.set(peer, arrived.resolve)
    try {
      return await Promise.race([this.#dialAll(peer), arrived.promise])
    } finally {
      this.#awaited.delete(peer)
    }
  }

  async #dialAll(peer: PeerId): Promise<Connection> {
    const attempts: DialAttempt[] = []
    const { book, relays, clock } = this.#deps
    const since = this.#failingSince.get(peer) ?? clock.monotonic()
    const relayed = relays?.wasRelayed(peer) ? await relays.dial(peer) : undefined
    const known = relayed ?? (await this.#dialEach(peer, () => book.addressesOf(peer), attempts))
    const found = known !== undefined ? [] : this.#config.dialsByPeerId ? [`/p2p/${peer}`] : await this.#findInDht(peer)
    const connection =
      known ??
      (await this.#dialEach(peer, () => found, attempts)) ??
      this.#connection(peer) ??
      (clock.monotonic() - since >= RELAY_AFTER_MS ? await relays?.dial(peer) : undefined)
    if (connection !== undefined) {
      this.#failures.delete(peer)
      return connection
    }
    const own = [...this.#deps.book.addressesOf(peer), ...found].filter((address) => this.#isOwn(address))
    if (attempts.length === 0) attempts.push(...own.map((address) => ({ address, error: OWN_ADDRESS_ERROR })))
    this.#failures.set(peer, attempts)
    if (!this.isConnected(peer)) this.#failingSince.set(peer, since)
    const data = { peer, attempts: attempts.map(({ address, error }) => ({ address, error })) }
    throw new ClusterError('PEER_UNREACHABLE', data, { fix: adviceFor(attempts) || undefined })
  }

  /** Re-reads the address list before each attempt, because new addresses may arrive while a dial hangs. */
  async #dialEach(
    peer: PeerId,
    addresses: () => readonly MultiaddrText[],
    attempts: DialAttempt[],
  ): Promise<Connection | undefined> {
    const untried = () =>
      addresses().find((address) => !this.#isOwn(address) && attempts.every((attempt) => attempt.address !== address))
    for (let address = untried(); address !== undefined; address = untried()) {
      // The peer may have opened a connection meanwhile.
      const arrived = this.#connection(peer)
      if (arrived !== undefined) return arrived
      const timeoutMs = this.#config.dialTimeoutMs * (address.startsWith('/dnsaddr/') ? DNSADDR_TIMEOUT_FACTOR : 1)
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(timeoutMs)])
      try {
        const connection = await this.#deps.libp2p.dial(
          address === `/p2p/${peer}` ? peerIdFromString(peer) : multiaddr(address),
          { signal },
        )
        this.#deps.book.prefer(peer, address)
        return connection
      } catch (err) {
        if (this.#stopping.signal.aborted) throw new ClusterError('STOPPED', {})
        attempts.push({ address, ...(await diagnoseDial(err, address, timeoutMs)) })
      }
    }
    return undefined
  }

  /**
   * Whether an address is one of this node's own. libp2p also refuses to dial those, but its error does not explain
   * why.
   */
  #isOwn(address: MultiaddrText): boolean {
    return isAmong(this.#deps.libp2p.getMultiaddrs(), address)
  }

  /**
   * Looks up a peer's addresses in the DHT. The lookup goes through peers that are already connected, so it finds
   * nothing if there are none.
   */
  async #findInDht(peer: PeerId): Promise<readonly MultiaddrText[]> {
    const { libp2p, logger } = this.#deps
    if (libp2p.getConnections().length === 0) return []
    try {
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(this.#config.dialTimeoutMs)])
      const found = await libp2p.peerRouting.findPeer(peerIdFromString(peer), { signal })
      const addresses = found.multiaddrs.map((address) => withPeerId(address.toString(), peer))
      // The DHT may return the loopback address of a peer on another machine, which does not work here. Keep loopback
      // addresses only if some peer is connected over loopback.
      const hasLoopbackPeer = libp2p.getConnections().some(({ remoteAddr }) => isLoopback(remoteAddr.toString()))
      return hasLoopbackPeer ? addresses : addresses.filter((address) => !isLoopback(address))
    } catch (err) {
      logger.debug(`${peer} not found in the DHT`, { err: errorText(err) })
      return []
    }
  }

  readonly #onConnect = (event: CustomEvent<Libp2pPeerId>): void => {
    const peer = event.detail.toString()
    const connection = this.#connection(peer)
    this.#failingSince.delete(peer)
    if (connection?.direction === 'inbound' || connection?.direct === false) this.#awaited.get(peer)?.(connection)
    const state = this.#state.get(peer)
    if (state === undefined) return
    state.sinceMs = this.#deps.clock.monotonic()
    state.timer?.cancel()
    state.timer = undefined
    if (state.unreachableSinceMs === undefined) return
    const after = formatGoDuration(Math.round(state.sinceMs - state.unreachableSinceMs))
    state.unreachableSinceMs = undefined
    state.hasWarned = false
    this.#deps.logger.info(`connected to ${peer}`, { after })
  }

  readonly #onDisconnect = (event: CustomEvent<Libp2pPeerId>): void => {
    const peer = event.detail.toString()
    const state = this.#state.get(peer)
    if (state === undefined || !this.#started) return
    const { clock, logger } = this.#deps
    if (clock.monotonic() - state.sinceMs >= this.#config.retryMaxMs) {
      this.#retryNow(peer)
      return
    }
    this.#retryLater(peer, state)
    if (++state.shortLived === WARN_AFTER_SHORT_LIVED)
      logger.warn(`connections to ${peer} keep closing right after they open; check that peer's log. Retrying`)
  }

  #dialInTurn(peers: readonly PeerId[]): void {
    for (const [i, peer] of peers.entries()) {
      const state = this.#state.get(peer)
      // A member without an address has just joined, and will dial this peer in its turn. Wait for that, or all members
      // would search the DHT for it at once.
      const turn = this.#deps.book.addressesOf(peer).length === 0 ? 2 * this.#state.size - DIALS_AT_ONCE : i + 1
      if (state !== undefined) this.#schedule(peer, state, Math.max(0, turn - DIALS_AT_ONCE) * DIAL_SPACING_MS)
    }
  }

  #retryNow(peer: PeerId): void {
    const state = this.#state.get(peer)
    if (state === undefined || !this.#started) return
    state.failures = 0
    state.shortLived = 0
    this.#schedule(peer, state, 0)
  }

  #schedule(peer: PeerId, state: ReconnectState, delayMs: number): void {
    state.timer?.cancel()
    state.timer = this.#deps.clock.schedule(delayMs, () => {
      state.timer = undefined
      if (this.#state.get(peer) !== state || this.isConnected(peer)) return
      this.connect(peer).catch((err: unknown) => this.#failed(peer, state, err))
    })
  }

  #failed(peer: PeerId, state: ReconnectState, err: unknown): void {
    if (!this.#started || this.#state.get(peer) !== state) return
    this.#retryLater(peer, state)
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    if (state.unreachableSinceMs === undefined) {
      state.unreachableSinceMs = now
      logger.info(`${errorText(err)}; retrying`)
    } else if (!state.hasWarned && now - state.unreachableSinceMs >= WARN_AFTER_MS) {
      state.hasWarned = true
      logger.warn(`${errorText(err)}; retrying`)
    }
  }

  #retryLater(peer: PeerId, state: ReconnectState): void {
    state.failures++
    const { retryMinMs, retryMaxMs } = this.#config
    const wait = Math.min(retryMaxMs, retryMinMs * 2 ** Math.min(state.failures - 1, 16))
    // Jitter keeps two peers from repeatedly dialing each other at the same moment.
    this.#schedule(peer, state, wait * (0.75 + this.#deps.random.next() / 2))
  }
}

const OWN_ADDRESS_ERROR =
  'this is our own address, so it cannot reach the remote peer; if that peer is behind a port mapping, set cluster.announce_multiaddress on that peer'

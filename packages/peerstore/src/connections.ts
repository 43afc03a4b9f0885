import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  formatGoDuration,
  isAmong,
  isLoopback,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type Random,
  type Startable,
  type Timer,
} from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import type { Connection, Libp2p, PeerId as Libp2pPeerId, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { AddressBook } from './address-book.ts'
import { explainDialError } from './dial-error.ts'
import { ForeignProtocols } from './foreign-protocols.ts'
import { withPeerId } from './own-addresses.ts'

export interface DialAttempt {
  readonly address: MultiaddrText
  readonly error: string
}

export interface ConnectionsConfig {
  /** Milliseconds for one address. */
  dialTimeoutMs: number
  /** The shortest and the longest pause between two attempts to connect to a member that cannot be reached. */
  retryMinMs: number
  retryMaxMs: number
}

export const defaultConnectionsConfig: ConnectionsConfig = { dialTimeoutMs: 3_000, retryMinMs: 100, retryMaxMs: 5_000 }

export interface ConnectionsDeps {
  libp2p: Libp2p
  book: AddressBook
  clock: Clock
  random: Random
  logger: Logger
}

interface Kept {
  /** How many attempts have failed, or led to a connection that ended soon, one after the other. */
  failures: number
  /** How many of these connections ended soon. */
  shortOnes: number
  /** When the connection was opened, if this was noticed. */
  sinceMs: number
  timer: Timer | undefined
  /** Since when all attempts fail. Undefined if there is a connection. */
  awaySinceMs: number | undefined
  isWarnedOf: boolean
}

/** A `/dnsaddr` stands for several addresses, which are tried one after the other. So it gets the time of this many. */
const ADDRESSES_OF_NAME = 5

/** After so many short connections, a warning is logged. A single one may be due to a restart of the peer. */
const SHORT_ONES_TOLD = 3

/** Milliseconds. A warning is only logged after this time. Before that, the peer may just be restarting. */
const WARN_AFTER_MS = 10_000

/**
 * Keeps a connection to every member, and opens streams to any peer. For a stream it uses an existing connection, or
 * dials the known addresses, or asks the DHT for addresses. It remembers why the last attempt has failed.
 */
export class PeerConnections implements Startable {
  readonly #deps: ConnectionsDeps
  readonly #config: ConnectionsConfig
  readonly #kept = new Map<PeerId, Kept>()
  readonly #dialing = new Map<PeerId, Promise<Connection>>()
  /** Callers that wait until a peer is connected. They also accept a connection that the peer opens. */
  readonly #awaited = new Map<PeerId, (connection: Connection) => void>()
  readonly #failures = new Map<PeerId, readonly DialAttempt[]>()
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
    for (const peer of this.#kept.keys()) this.#retryNow(peer)
  }

  async stop(): Promise<void> {
    this.#started = false
    const { libp2p } = this.#deps
    libp2p.removeEventListener('peer:disconnect', this.#onDisconnect)
    libp2p.removeEventListener('peer:connect', this.#onConnect)
    for (const { timer } of this.#kept.values()) timer?.cancel()
    this.#kept.clear()
    this.#stopping.abort()
    await Promise.allSettled(this.#dialing.values())
  }

  /** Sets the peers that are kept connected. */
  keep(peers: readonly PeerId[]): void {
    const wanted = new Set(peers.filter((peer) => peer !== this.#deps.libp2p.peerId.toString()))
    for (const [peer, { timer }] of this.#kept) {
      if (wanted.has(peer)) continue
      timer?.cancel()
      this.#kept.delete(peer)
      this.#failures.delete(peer)
    }
    for (const peer of wanted) {
      if (this.#kept.has(peer)) continue
      this.#kept.set(peer, {
        failures: 0,
        shortOnes: 0,
        sinceMs: Number.NEGATIVE_INFINITY,
        timer: undefined,
        awaySinceMs: undefined,
        isWarnedOf: false,
      })
      if (this.#started) this.#retryNow(peer)
    }
  }

  isConnected(peer: PeerId): boolean {
    return this.#connection(peer) !== undefined
  }

  /**
   * Why the last attempt to connect has failed, for each address. Empty if no address is known. Undefined if no attempt
   * has failed.
   */
  lastFailure(peer: PeerId): readonly DialAttempt[] | undefined {
    return this.isConnected(peer) ? undefined : this.#failures.get(peer)
  }

  /**
   * Gives a connection to the peer, and opens one if needed. Throws PEER_UNREACHABLE with an error for each address.
   */
  async connect(peer: PeerId, options: AbortOptions = {}): Promise<Connection> {
    const existing = this.#connection(peer)
    if (existing !== undefined) return existing
    // If the caller has given up already, do not dial: no caller would handle the error, and Node would end the
    // process.
    options.signal?.throwIfAborted()
    let dialing = this.#dialing.get(peer)
    if (dialing === undefined) {
      dialing = this.#dial(peer).finally(() => this.#dialing.delete(peer))
      this.#dialing.set(peer, dialing)
    }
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
      this.#foreign.spoke(peer, protocol)
      return stream
    } catch (err) {
      if (!(err instanceof Error && err.name === 'UnsupportedProtocolError')) throw err
      const error = await this.#foreign.refused(peer, protocol)
      const attempts = [{ address: connection.remoteAddr.toString(), error }]
      throw new ClusterError('PEER_UNREACHABLE', { peer, attempts }, { cause: err })
    }
  }

  /**
   * Gives the latest connection. If the address of a peer has changed, its earlier connection is dead, but still looks
   * open.
   */
  #connection(peer: PeerId): Connection | undefined {
    return this.#deps.libp2p.getConnections(peerIdFromString(peer)).findLast(({ status }) => status === 'open')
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
    const known = await this.#dialEach(peer, () => this.#deps.book.addressesOf(peer), attempts)
    const found = known === undefined ? await this.#findInDht(peer) : []
    const connection = known ?? (await this.#dialEach(peer, () => found, attempts))
    if (connection !== undefined) {
      this.#failures.delete(peer)
      return connection
    }
    const own = [...this.#deps.book.addressesOf(peer), ...found].filter((address) => this.#isOwn(address))
    if (attempts.length === 0) attempts.push(...own.map((address) => ({ address, error: IS_OWN })))
    this.#failures.set(peer, attempts)
    throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [...attempts] })
  }

  /** Reads the list of addresses again before each attempt, because new ones may come while an old one hangs. */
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
      const timeoutMs = this.#config.dialTimeoutMs * (address.startsWith('/dnsaddr/') ? ADDRESSES_OF_NAME : 1)
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(timeoutMs)])
      try {
        const connection = await this.#deps.libp2p.dial(multiaddr(address), { signal })
        this.#deps.book.prefer(peer, address)
        return connection
      } catch (err) {
        if (this.#stopping.signal.aborted) throw new ClusterError('STOPPED', {})
        attempts.push({ address, error: await explainDialError(err, address, timeoutMs) })
      }
    }
    return undefined
  }

  /** libp2p refuses own addresses, too, but its error does not say why. */
  #isOwn(address: MultiaddrText): boolean {
    return isAmong(this.#deps.libp2p.getMultiaddrs(), address)
  }

  /** Asks only peers that are connected already. */
  async #findInDht(peer: PeerId): Promise<readonly MultiaddrText[]> {
    const { libp2p, logger } = this.#deps
    if (libp2p.getConnections().length === 0) return []
    try {
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(this.#config.dialTimeoutMs)])
      const found = await libp2p.peerRouting.findPeer(peerIdFromString(peer), { signal })
      const addresses = found.multiaddrs.map((address) => withPeerId(address.toString(), peer))
      // A peer on another machine also sends its loopback address, which does not work here.
      const isTold = libp2p.getConnections().some(({ remoteAddr }) => isLoopback(remoteAddr.toString()))
      return isTold ? addresses : addresses.filter((address) => !isLoopback(address))
    } catch (err) {
      logger.debug(`the DHT does not know ${peer}`, { err: errorText(err) })
      return []
    }
  }

  readonly #onConnect = (event: CustomEvent<Libp2pPeerId>): void => {
    const peer = event.detail.toString()
    const connection = this.#connection(peer)
    if (connection?.direction === 'inbound') this.#awaited.get(peer)?.(connection)
    const kept = this.#kept.get(peer)
    if (kept === undefined) return
    kept.sinceMs = this.#deps.clock.monotonic()
    kept.timer?.cancel()
    kept.timer = undefined
    if (kept.awaySinceMs === undefined) return
    const after = formatGoDuration(Math.round(kept.sinceMs - kept.awaySinceMs))
    kept.awaySinceMs = undefined
    kept.isWarnedOf = false
    this.#deps.logger.info(`connected to ${peer}`, { after })
  }

  readonly #onDisconnect = (event: CustomEvent<Libp2pPeerId>): void => {
    const peer = event.detail.toString()
    const kept = this.#kept.get(peer)
    if (kept === undefined || !this.#started) return
    const { clock, logger } = this.#deps
    if (clock.monotonic() - kept.sinceMs >= this.#config.retryMaxMs) {
      this.#retryNow(peer)
      return
    }
    this.#retryLater(peer, kept)
    if (++kept.shortOnes === SHORT_ONES_TOLD)
      logger.warn(`each connection to ${peer} ends soon after it is made; its log may say why. Trying again`)
  }

  #retryNow(peer: PeerId): void {
    const kept = this.#kept.get(peer)
    if (kept === undefined || !this.#started) return
    kept.failures = 0
    kept.shortOnes = 0
    this.#schedule(peer, kept, 0)
  }

  #schedule(peer: PeerId, kept: Kept, delayMs: number): void {
    kept.timer?.cancel()
    kept.timer = this.#deps.clock.schedule(delayMs, () => {
      kept.timer = undefined
      if (this.#kept.get(peer) !== kept || this.isConnected(peer)) return
      this.connect(peer).catch((err: unknown) => this.#failed(peer, kept, err))
    })
  }

  #failed(peer: PeerId, kept: Kept, err: unknown): void {
    if (!this.#started || this.#kept.get(peer) !== kept) return
    this.#retryLater(peer, kept)
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    if (kept.awaySinceMs === undefined) {
      kept.awaySinceMs = now
      logger.info(`${errorText(err)}; trying again`)
    } else if (!kept.isWarnedOf && now - kept.awaySinceMs >= WARN_AFTER_MS) {
      kept.isWarnedOf = true
      logger.warn(`${errorText(err)}; trying again`)
    }
  }

  #retryLater(peer: PeerId, kept: Kept): void {
    kept.failures++
    const { retryMinMs, retryMaxMs } = this.#config
    const wait = Math.min(retryMaxMs, retryMinMs * 2 ** Math.min(kept.failures - 1, 16))
    // The random part keeps two peers from dialing each other at the same moments again and again.
    this.#schedule(peer, kept, wait * (0.75 + this.#deps.random.next() / 2))
  }
}

const IS_OWN =
  'this peer itself has that address; if the other one is behind a port mapping, set cluster.announce_multiaddress there'

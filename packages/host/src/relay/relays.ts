import { type Clock, errorText, isLoopback, type Logger, type MultiaddrText, type PeerId } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import {
  type Connection,
  type IdentifyResult,
  type Stream,
  type StreamHandler,
  type Transport,
  transportSymbol,
} from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { RelayClient } from './client.ts'
import { type Components, DCUTR, HOP, isDirect, STOP } from './components.ts'
import type { RelayMembers, RelayServer } from './server.ts'

export interface RelayOptions extends RelayMembers {
  /** Whether this host relays for other members. It uses their relays in any case. */
  readonly hop: boolean
}

export interface RelaysDeps extends RelayOptions {
  /** The direct addresses of a member, besides those that it announces. */
  readonly addressesOf?: (peer: PeerId) => readonly MultiaddrText[]
  readonly clock: Clock
  readonly logger: Logger
}

/** How many relays of each direction one dial tries. The next dial tries others. */
const RELAYS_PER_DIAL = 2
const DIAL_TIMEOUT_MS = 5_000
const DIRECT_ADDRESSES_MAX = 16
/** How often a relayed connection is checked. */
const CHECK_MS = 1_000
/** Dials count as failed after this long. NAT drops them silently, and until then a needed relay could be removed. */
const UNDIALABLE_AFTER_MS = 2_000
/** The backoff between attempts to reach a member without a relay. */
const RETRY_MS = { min: 10_000, max: 120_000 }
/** A replaced connection is closed after this many checks in a row, each with less traffic than `QUIET_BYTES`. */
const QUIET_CHECKS = 5
const QUIET_BYTES = 8 * 1024
/** Long-lived streams, such as raft's, may never be quiet. They move when their connection closes. */
const REPLACED_CHECKS_MAX = 600
/** How long a connection through a relay with limits is kept for punching a hole. */
const LIMITED_MS = 7_000
/** The same for other nodes. Before it punches a hole, Kubo spends up to 10 s on dialing this host's public addresses. */
const STRANGER_LIMITED_MS = 20_000

/** Whether an IP address that the other side sends during hole punching may be dialed. */
type AllowsIp = (ip: string) => boolean

const circuitAddress = (relay: Connection, peer: PeerId): Multiaddr =>
  relay.remoteAddr.encapsulate(`/p2p-circuit/p2p/${peer}`)

/**
 * Connects members that cannot dial each other (docs/reference/networking.md#nat-and-reverse-proxies): through another
 * member's relay, and then directly if a dial or hole punching succeeds. Each of libp2p's modules is loaded at its first
 * use. Other nodes are reached only by `dialThrough`. Give `transport` to libp2p, which starts and stops it.
 */
export class Relays {
  readonly #deps: RelaysDeps
  readonly #stopping = new AbortController()
  readonly #identified = new WeakMap<Connection, { readonly isRelay: boolean; readonly ip: string | undefined }>()
  /**
   * The members whose latest connection was made with a relay's help. A member is `undialable` once dials have failed
   * while it was up, or a hole was punched. Until then, it may just have started between a dial and the relay's attempt.
   */
  readonly #relayed = new Map<PeerId, 'unconfirmed' | 'undialable'>()
  readonly #holes = new WeakSet<Multiaddr>()
  /** The circuits that `dialThrough` has opened. */
  readonly #circuits = new WeakMap<Connection, { readonly relay: Connection; readonly allows: AllowsIp }>()
  readonly #listeners = new Set<() => void>()
  #components: Components | undefined
  #client: Promise<RelayClient> | undefined
  #server: Promise<RelayServer> | undefined
  #round = 0

  constructor(deps: RelaysDeps) {
    this.#deps = deps
  }

  readonly transport = (components: Components): Transport & { start(): Promise<void>; stop(): Promise<void> } => {
    this.#components = components
    const isToMember = (address: Multiaddr) =>
      this.#deps.isMember(/\/p2p\/[^/]+\/p2p-circuit\/p2p\/([^/]+)$/.exec(address.toString())?.[1] ?? '')
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: '@libp2p/circuit-relay-v2-transport',
      dialFilter: (addresses) => addresses.filter((address) => `${address}`.includes('circuit') && isToMember(address)),
      listenFilter: () => [],
      dial: (address, { signal }) => this.#dialCircuit(address, signal),
      createListener() {
        throw new Error('a relay address cannot be listened on')
      },
      start: () => this.#start(),
      stop: () => this.#stop(),
    }
  }

  /** Whether the latest connection to a member needed a relay, so that a direct dial will probably time out. */
  wasRelayed(peer: PeerId): boolean {
    return this.#relayed.has(peer)
  }

  /**
   * The members that this host cannot connect to without a relay, and whether it is one itself. A punched hole counts,
   * since it takes a relay to punch it again after a restart. The `unconfirmed` members are relayed while a direct dial
   * is still being tried.
   */
  get status(): Readonly<Record<'relayed' | 'unconfirmed', readonly PeerId[]> & { isRelay: boolean }> {
    const { undialable = [], unconfirmed = [] } = Object.groupBy(
      this.#relayed.keys(),
      (peer) => this.#relayed.get(peer) ?? 'unconfirmed',
    )
    return { relayed: undialable, unconfirmed, isRelay: this.#deps.hop }
  }

  /** Calls `listener` whenever `status.relayed` has changed. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /** The connected members that this host has not dialed unaided: they have dialed it, or a relay has helped. */
  get undialed(): readonly PeerId[] {
    const isDialed = (connection: Connection) => connection.direction === 'outbound' && this.#isUnaided(connection)
    const byPeer = Map.groupBy(this.#host.connectionManager.getConnections(), ({ remotePeer }) => `${remotePeer}`)
    return [...byPeer].flatMap(([peer, all]) => (!all.some(isDialed) && this.#deps.isMember(peer) ? peer : []))
  }

  /** Dials a member through connected members. Returns undefined if none of them can relay to it. */
  async dial(peer: PeerId): Promise<Connection | undefined> {
    if (!this.#deps.isMember(peer)) return undefined
    for (const relay of this.#candidates(peer)) {
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(DIAL_TIMEOUT_MS)])
      try {
        return await this.#dialCircuit(circuitAddress(relay, peer), signal)
      } catch (err) {
        if (this.#stopping.signal.aborted) break
        this.#deps.logger.debug(`cannot reach ${peer} through ${relay.remotePeer}`, { err: errorText(err) })
        // The other member is probably failing in the same way, and can reach this one once it has a reservation.
        this.#background(this.#loadClient().then((client) => client.reserve(relay)))
      }
    }
    return undefined
  }

  /**
   * Connects to any node through a connected relay. If the relay limits the circuit, it waits until the node has dialed
   * back or a hole is punched, and returns undefined if neither happens. It dials no address that `allows` refuses.
   */
  async dialThrough(
    relay: Connection,
    peer: PeerId,
    options: { readonly allows: AllowsIp; readonly signal?: AbortSignal | undefined },
  ): Promise<Connection | undefined> {
    const { allows, signal = this.#stopping.signal } = options
    const client = await this.#loadClient()
    // Without a connection, libp2p's module would dial every address that the relay has claimed through identify.
    if (!isDirect(relay)) throw new Error(`there is no direct connection to the relay ${relay.remotePeer}`)
    const dialing = AbortSignal.any([signal, AbortSignal.timeout(DIAL_TIMEOUT_MS)])
    const circuit = await client.dial(circuitAddress(relay, peer), dialing)
    this.#circuits.set(circuit, { relay, allows })
    return await this.#withoutLimits(circuit, signal)
  }

  get #host(): Components {
    if (this.#components === undefined) throw new Error('the relay transport belongs to no host')
    return this.#components
  }

  async #start(): Promise<void> {
    const { events, registrar } = this.#host
    const { signal } = this.#stopping
    events.addEventListener('peer:identify', ({ detail }) => this.#onIdentify(detail), { signal })
    events.addEventListener('connection:open', ({ detail }) => this.#onOpen(detail), { signal })
    const handle = (protocol: string, handler: StreamHandler, maxInboundStreams: number) => {
      const forMembers = async (stream: Stream, connection: Connection) => {
        const isAwaited = protocol === DCUTR && this.#circuits.has(connection)
        if (isAwaited || this.#deps.isMember(`${connection.remotePeer}`)) await handler(stream, connection)
        else stream.abort(new Error('only members may use a relay'))
      }
      return registrar.handle(protocol, forMembers, { maxInboundStreams, runOnLimitedConnection: protocol === DCUTR })
    }
    await handle(STOP, async (...args) => (await this.#loadClient()).handle(...args), 512)
    await handle(DCUTR, (stream, connection) => this.#punch(connection, stream), 2)
    if (this.#deps.hop) await handle(HOP, async (...args) => (await this.#loadServer()).handle(...args), 512)
  }

  async #stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.allSettled([this.#client, this.#server].map(async (part) => (await part)?.stop()))
  }

  #loadClient(): Promise<RelayClient> {
    this.#client ??= import('./client.ts').then(({ startRelayClient }) => startRelayClient(this.#host))
    return this.#client
  }

  #loadServer(): Promise<RelayServer> {
    this.#server ??= import('./server.ts').then(({ startRelayServer }) => startRelayServer(this.#host, this.#deps))
    return this.#server
  }

  #background(work: Promise<unknown>): void {
    work.catch((err: unknown) => this.#deps.logger.debug('a relay task failed', { err: errorText(err) }))
  }

  #direct(peer?: PeerId): Connection[] {
    const id = peer === undefined ? undefined : peerIdFromString(peer)
    return this.#host.connectionManager.getConnections(id).filter(isDirect)
  }

  #isUnaided(connection: Connection): boolean {
    return isDirect(connection) && !this.#holes.has(connection.remoteAddr)
  }

  #hasUnaided(peer: PeerId): boolean {
    return this.#direct(peer).some((connection) => this.#isUnaided(connection))
  }

  #recordUndialable(peer: PeerId): void {
    if (this.#relayed.get(peer) === 'undialable' || this.#hasUnaided(peer) || !this.#deps.isMember(peer)) return
    this.#relayed.set(peer, 'undialable')
    for (const listener of this.#listeners) listener()
  }

  #forget(peer: PeerId): void {
    const state = this.#relayed.get(peer)
    this.#relayed.delete(peer)
    if (state === 'undialable') for (const listener of this.#listeners) listener()
  }

  /** Members that this host has dialed come first: they accept connections, so the other member can reach them too. */
  #candidates(peer: PeerId): readonly Connection[] {
    const relays = this.#direct().filter((connection) => {
      const relay = `${connection.remotePeer}`
      return this.#identified.get(connection)?.isRelay && relay !== peer && this.#deps.isMember(relay)
    })
    const round = this.#round++
    const some = (direction: Connection['direction']) => {
      const all = relays.filter((relay) => relay.direction === direction)
      const first = (round * RELAYS_PER_DIAL) % (all.length || 1)
      return [...all.slice(first), ...all.slice(0, first)].slice(0, RELAYS_PER_DIAL)
    }
    return [...some('outbound'), ...some('inbound')]
  }

  async #dialCircuit(address: Multiaddr, signal: AbortSignal): Promise<Connection> {
    const circuit = await (await this.#loadClient()).dial(address, signal)
    const usable = await this.#withoutLimits(circuit, this.#stopping.signal)
    if (usable === undefined) throw new Error('the relay limits time and data, as Go does, and hole punching failed')
    return usable
  }

  /** The circuit if it has no limits, or else the direct connection that arises before the circuit closes. */
  async #withoutLimits(circuit: Connection, signal: AbortSignal): Promise<Connection | undefined> {
    if (circuit.limits === undefined) return circuit
    const peer = `${circuit.remotePeer}`
    while (circuit.status === 'open' && this.#direct(peer).length === 0)
      await pause(this.#deps.clock, CHECK_MS / 10, signal)
    return this.#direct(peer)[0]
  }

  #onIdentify({ connection, protocols, observedAddr }: IdentifyResult): void {
    // An identify push has no observed address, and may have no protocols.
    const known = this.#identified.get(connection)
    const ip = /^\/ip[46]\/[^/]+/.exec(`${observedAddr}`)?.[0] ?? known?.ip
    const isRelay = protocols.length === 0 ? known?.isRelay === true : protocols.includes(HOP)
    this.#identified.set(connection, { isRelay, ip })
    if (!isRelay || known !== undefined || !connection.direct) return
    // A relay that has restarted can restore the connections that it carried.
    for (const peer of this.#relayed.keys()) {
      if (!this.#deps.isMember(peer)) this.#forget(peer)
      else if (this.#host.connectionManager.getConnections(peerIdFromString(peer)).length === 0)
        this.#background(this.dial(peer))
    }
  }

  #onOpen(connection: Connection): void {
    const peer = `${connection.remotePeer}`
    if (connection.direct) {
      const isFirst = this.#direct(peer).every((other) => other === connection)
      if (isFirst && this.#relayed.has(peer)) this.#deps.logger.info(`connected to ${peer} directly`)
      if (this.#isUnaided(connection)) this.#forget(peer)
      else {
        this.#recordUndialable(peer)
        this.#background(this.#retryWithoutRelay(connection))
      }
      return
    }
    if (connection.limits !== undefined) {
      this.#background(this.#punchOnly(connection))
      return
    }
    if (!this.#relayed.has(peer) && this.#direct(peer).length === 0 && this.#deps.isMember(peer)) {
      this.#relayed.set(peer, 'unconfirmed')
      this.#deps.logger.info(`connected to ${peer} through a relay`, { address: `${connection.remoteAddr}` })
    }
    this.#background(this.#retryWithoutRelay(connection))
    this.#background(this.#closeWhenReplaced(connection))
  }

  /** Go's relay ends a circuit after two minutes or 128 KiB, so nothing but hole punching runs on one. */
  async #punchOnly(limited: Connection): Promise<void> {
    if (limited.direction === 'inbound') this.#background(this.#punch(limited))
    const limitMs = this.#deps.isMember(`${limited.remotePeer}`) ? LIMITED_MS : STRANGER_LIMITED_MS
    await pause(this.#deps.clock, limitMs, this.#stopping.signal)
    await limited.close()
  }

  /** Keeps dialing a member for as long as a relayed or punched connection to it lasts, since the obstacle may go away. */
  async #retryWithoutRelay(aided: Connection): Promise<void> {
    const peer = `${aided.remotePeer}`
    const isOpen = () => aided.status === 'open'
    // The first attempt waits for identify to bring the other side's addresses.
    await pause(this.#deps.clock, CHECK_MS, this.#stopping.signal)
    for (let waitMs = RETRY_MS.min; isOpen(); waitMs = Math.min(2 * waitMs, RETRY_MS.max)) {
      const overdue = pause(this.#deps.clock, UNDIALABLE_AFTER_MS, this.#stopping.signal)
      const dialed = Promise.race([this.#dialDirectly(aided), overdue])
      this.#background(dialed.then(() => isOpen() && this.#recordUndialable(peer)))
      if (aided.direction === 'inbound' && this.#direct(peer).length === 0) this.#background(this.#punch(aided))
      await pause(this.#deps.clock, waitMs, this.#stopping.signal)
    }
  }

  /** Closes a relayed connection once there is a direct one, and no transfer is using it. */
  async #closeWhenReplaced(relayed: Connection): Promise<void> {
    const peer = `${relayed.remotePeer}`
    const client = await this.#loadClient()
    let [quiet, replaced] = [0, 0]
    while (relayed.status === 'open') {
      const isReplaced = this.#direct(peer).length > 0
      quiet = client.takeTraffic(peer) < QUIET_BYTES && isReplaced ? quiet + 1 : 0
      replaced = isReplaced ? replaced + 1 : 0
      if (quiet > QUIET_CHECKS || replaced > REPLACED_CHECKS_MAX) return relayed.close()
      await pause(this.#deps.clock, CHECK_MS, this.#stopping.signal)
    }
  }

  async #dialDirectly({ remotePeer }: Connection): Promise<void> {
    // A stranger could announce an address in this host's private network.
    if (!this.#deps.isMember(`${remotePeer}`)) return
    const { peerStore, connectionManager } = this.#host
    const announced = (await peerStore.get(remotePeer)).addresses.map(({ multiaddr }) => `${multiaddr}`)
    const known = [...(this.#deps.addressesOf?.(`${remotePeer}`) ?? []), ...announced.filter((one) => !isLoopback(one))]
    const direct = known.filter((address) => !address.includes('/p2p-circuit'))
    const addresses = new Set(direct.map((address) => address.replace(/(\/p2p\/[^/]+)?$/, `/p2p/${remotePeer}`)))
    for (const address of [...addresses].slice(0, DIRECT_ADDRESSES_MAX)) {
      if (this.#hasUnaided(`${remotePeer}`)) return
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(DIAL_TIMEOUT_MS)])
      // Failure is the normal outcome, and the connection stays. Without `force`, libp2p would return a punched one.
      await connectionManager.openConnection(multiaddr(address), { signal, force: true }).catch(() => undefined)
    }
  }

  async #punch(relayed: Connection, stream?: Stream): Promise<void> {
    const circuit = this.#circuits.get(relayed)
    if (relayed.direct || !(circuit || this.#deps.isMember(`${relayed.remotePeer}`))) {
      stream?.abort(new Error('hole punching needs a relayed connection to a member'))
      return
    }
    const observers = circuit
      ? [circuit.relay]
      : this.#direct().filter(({ remotePeer }) => this.#deps.isMember(`${remotePeer}`))
    const ips = new Set(observers.flatMap((connection) => this.#identified.get(connection)?.ip ?? []))
    const options = { ips: [...ips], allows: circuit?.allows, holes: this.#holes, clock: this.#deps.clock }
    const { punchHole } = await import('./hole-punch.ts')
    await punchHole(this.#host, options, relayed, stream)
  }
}

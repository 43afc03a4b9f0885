import type { AbortOptions, Clock, Logger, Metric, Monitor, PeerAddresses, PeerId } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { withoutLoopback, withPortMapping } from '@cluster/peerstore'
import { inRotation, type Loop, nearestFirst, type Workers, within } from '@cluster/runtime'
import { decodePing } from './identity.ts'

export interface SwarmLinksDeps {
  self: PeerId
  ipfs: Pick<IpfsPort, 'connectSwarms' | 'releaseSwarms' | 'askedPeers'>
  monitor: Pick<Monitor, 'latest' | 'onMetric'>
  members: () => readonly PeerId[]
  /** By default all members are trusted. */
  isTrusted?: (peer: PeerId) => boolean
  /** The addresses of the cluster peers. */
  addresses: Pick<PeerAddresses, 'addressesOf'>
  /** Interval between connection checks. 0 disables them. */
  intervalMs: number
  hasStalledPins: () => boolean
  workers: Workers
  clock: Clock
  logger: Logger
}

/** Maximum number of members' nodes that IPFS is kept connected to. If there are no more, it connects to all of them. */
const LINKS_MAX = 32
/** In a larger cluster, only this many links are permanent. The others go to the members that have wanted content. */
const NEIGHBOURS = 8
/** How many further members are tried per interval while a pin is stalled. */
const TRIED_PER_INTERVAL = 16
/** How long a pin waits for the connection to a member that has its content. */
const CONNECT_WAIT_MS = 3_000

/** A connection on demand. All pins share it until `until`, in monotonic milliseconds. */
interface Dial {
  readonly until: number
  pending?: Promise<unknown>
}

/**
 * Connects this peer's IPFS node to the IPFS nodes of other members, using the addresses in the members' pings
 * (docs/internals/content.md#connections-between-ipfs-nodes). IPFS can then fetch content from those nodes without a provider
 * lookup. If the node of a permanent link is new or has changed its address, it is dialed immediately.
 */
export class SwarmLinks {
  readonly #deps: SwarmLinksDeps
  readonly #loop: Loop | undefined
  readonly #stopped = new AbortController()
  /** The IPFS ID and addresses in the last ping of each member. */
  readonly #seen = new Map<PeerId, string>()
  /** The linked IPFS nodes, least recently needed first, each with its member. */
  readonly #linked = new Map<PeerId, PeerId>()
  readonly #dials = new Map<PeerId, Dial>()
  #onConnected = () => {}
  #round = 0
  #nextRoundAt = 0

  constructor(deps: SwarmLinksDeps) {
    this.#deps = deps
    const { intervalMs, workers, monitor } = deps
    if (intervalMs === 0) return
    this.#loop = workers.add({
      name: 'connecting IPFS nodes',
      logger: deps.logger,
      intervalMs,
      run: (signal) => this.#check(signal),
    })
    monitor.onMetric((metric) => workers.isRunning && this.#onPing(metric))
  }

  /** Aborts the dials in progress. */
  stop(): void {
    this.#stopped.abort()
  }

  /** Calls the listener when IPFS has connected to another member's node and can fetch content from it. */
  onConnected(listener: () => void): void {
    this.#onConnected = listener
  }

  /** Call this after the local IPFS node restarts: it has lost its connections and needs them to fetch content. */
  connectNow(): void {
    this.#dials.clear()
    this.#loop?.trigger()
  }

  /**
   * Links to the node of a member, for a transfer of content. Resolves to false if the link was already established.
   * Never rejects.
   */
  async connectTo(peer: PeerId, options: AbortOptions = {}): Promise<boolean> {
    const { intervalMs, clock, logger } = this.#deps
    if (intervalMs === 0 || this.#stopped.signal.aborted || this.#permanent().includes(peer)) return false
    const failed = (err: unknown) => logger.debug('cannot connect to the IPFS node of a member', { peer, err })
    let dial = this.#dials.get(peer)
    if (dial === undefined || dial.until <= clock.monotonic()) {
      const started: Dial = { until: clock.monotonic() + intervalMs }
      started.pending = this.#link([peer], this.#stopped.signal)
        .catch(failed)
        .finally(() => delete started.pending)
      this.#dials.set(peer, started)
      dial = started
    } else for (const [node, member] of [...this.#linked]) if (member === peer) this.#touch(node, peer)
    const { pending } = dial
    if (pending === undefined) return false
    await within(clock, CONNECT_WAIT_MS, options, () => pending).catch(failed)
    return true
  }

  #permanent(): readonly PeerId[] {
    const { members, self, isTrusted = () => true } = this.#deps
    const others = members().filter((peer) => peer !== self)
    if (others.length <= LINKS_MAX) return others
    // In a collaborative cluster, new content starts on the trusted peers, and followers may not ask who holds it.
    const byTrust = (a: PeerId, b: PeerId) => Number(isTrusted(b)) - Number(isTrusted(a))
    return nearestFirst(others, self).toSorted(byTrust).slice(0, NEIGHBOURS)
  }

  #onPing({ name, peer, value }: Metric): void {
    if (name !== 'ping' || peer === this.#deps.self) return
    const { ipfsId, ipfsAddresses } = decodePing(value)
    const node = `${ipfsId} ${ipfsAddresses}`
    if (this.#seen.get(peer) === node) return
    this.#seen.set(peer, node)
    this.#dials.delete(peer)
    if (this.#permanent().includes(peer)) this.#loop?.trigger()
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { members, self, hasStalledPins, intervalMs, clock } = this.#deps
    const current = new Set(members())
    for (const peer of this.#seen.keys()) if (!current.has(peer)) this.#seen.delete(peer)
    const permanent = this.#permanent()
    const rest = nearestFirst([...current], self).filter((peer) => !permanent.includes(peer))
    // Members are asked only about the root of a pin, and Go peers only about their own pins. So any member may have
    // the block that a stalled pin is waiting for.
    const isRoundDue = rest.length > 0 && clock.monotonic() >= this.#nextRoundAt && hasStalledPins()
    if (isRoundDue) this.#nextRoundAt = clock.monotonic() + intervalMs
    const tried = isRoundDue ? inRotation(rest, TRIED_PER_INTERVAL, this.#round++) : []
    if (await this.#link([...permanent, ...tried], signal)) this.#onConnected()
  }

  /** Connects to the nodes of `peers`, and returns whether one of them is newly connected. */
  async #link(peers: readonly PeerId[], signal: AbortSignal): Promise<boolean> {
    const { ipfs, monitor, addresses } = this.#deps
    const nodes = monitor.latest('ping').flatMap(({ peer, value }) => {
      if (!peers.includes(peer)) return []
      const { ipfsId, ipfsAddresses } = decodePing(value)
      return ipfsId === undefined ? [] : { peer, ipfsId, ipfsAddresses }
    })
    if (nodes.length === 0) return false
    for (const { ipfsId, peer } of nodes) this.#touch(ipfsId, peer)
    await this.#releaseSurplus(signal)
    const askedPeers = async () => new Set(await ipfs.askedPeers({ signal }))
    const connected = await askedPeers()
    const missing = nodes.filter(({ ipfsId }) => !connected.has(ipfsId) && this.#linked.has(ipfsId))
    const found = missing.flatMap(({ peer, ipfsId, ipfsAddresses }) => {
      const announced = ipfsAddresses.map((address) =>
        address.includes('/p2p/') ? address : `${address}/p2p/${ipfsId}`,
      )
      // An IPFS node runs on the same host as its cluster peer, so also try to reach the IPFS node at the IP addresses
      // and hostnames of that cluster peer.
      return [...withoutLoopback(announced), ...withPortMapping(announced, addresses.addressesOf(peer))]
    })
    if (found.length === 0) return false
    await ipfs.connectSwarms(found, { signal, isLasting: true })
    const connectedNow = await askedPeers()
    return missing.some(({ ipfsId }) => connectedNow.has(ipfsId))
  }

  #touch(node: PeerId, peer: PeerId): void {
    this.#linked.delete(node)
    this.#linked.set(node, peer)
  }

  async #releaseSurplus(signal: AbortSignal): Promise<void> {
    if (this.#linked.size <= LINKS_MAX) return
    const permanent = this.#permanent()
    const surplus = [...this.#linked]
      .filter(([, peer]) => !permanent.includes(peer))
      .slice(0, this.#linked.size - LINKS_MAX)
    for (const [node, peer] of surplus) {
      this.#linked.delete(node)
      this.#dials.delete(peer)
    }
    await this.#deps.ipfs.releaseSwarms(
      surplus.map(([node]) => node),
      { signal },
    )
  }
}

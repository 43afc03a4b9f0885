import { BITSWAP_PROTOCOL } from '@cluster/bitswap'
import { errorText, isClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import { parsePeerAddress, usableFrom } from '@cluster/peerstore'
import { type Loop, Workers, within } from '@cluster/runtime'
import type { CrdtContext } from './context.ts'

const INTERVAL_MS = 2_000
const CALL_TIMEOUT_MS = 5_000
/** How often the addresses of the peers are requested while some are unknown. */
const LOOKUP_INTERVAL_MS = 15_000
/** A peer that has been absent for this long is dialed only every `SLOW_INTERVAL_MS`, or forgotten if it is untrusted. */
const SLOW_AFTER_MS = 3_600_000
const SLOW_INTERVAL_MS = 120_000
/** Maximum number of peers to remember, besides the configured ones and any more that the peerstore file has. */
const MET_MAX = 128
const RPC_PROTOCOL = '/ipfscluster/1.0/rpc'

export interface NeighboursDeps extends CrdtContext {
  /** The peers that are always dialed, unless they are retired. */
  readonly configured: readonly PeerId[]
  readonly bootstrap: readonly MultiaddrText[]
  readonly present: () => readonly PeerId[]
  readonly isTrusted: (peer: PeerId) => boolean
  /** Whether an operator has declared the peer gone for good. */
  readonly isRetired?: ((peer: PeerId) => boolean) | undefined
}

/** Keeps a peer connected to the trusted peers, learns the addresses of all others, and maintains the peerstore file. */
export class Neighbours {
  readonly loop: Loop
  readonly #deps: NeighboursDeps
  /** When each peer from the peerstore file, and each trusted peer, was last present. */
  readonly #met: Map<PeerId, number>
  /** The peers that are dialed slowly, each with the time of its next dial. */
  readonly #slow = new Map<PeerId, number>()
  /** The bootstrap peers that have not been told about this peer yet. */
  readonly #toJoin: Set<PeerId>
  readonly #reported = new Set<PeerId>()
  #kept = ''
  #lookedUp = { at: Number.NEGATIVE_INFINITY, peers: '' }

  constructor(deps: NeighboursDeps) {
    const { network, bootstrap, clock, workers = new Workers(deps) } = deps
    this.#deps = deps
    this.#met = new Map(network.knownPeers.map((peer) => [peer, clock.monotonic()]))
    this.#toJoin = new Set(bootstrap.map((address) => parsePeerAddress(address).peer))
    this.#toJoin.delete(deps.self)
    this.loop = workers.add({
      name: 'connecting to peers',
      logger: deps.logger,
      intervalMs: INTERVAL_MS,
      run: (signal) => this.#run(signal),
    })
  }

  /** Whether more than half of the trusted peers that this one has met, counting itself, are absent. */
  get isInMinority(): boolean {
    return this.offline.length > this.#online.size
  }

  /** The trusted peers that this one has met, and that are absent, but not retired. */
  get offline(): readonly PeerId[] {
    const { isTrusted, isRetired } = this.#deps
    const online = this.#online
    return [...this.#met.keys()].filter((peer) => isTrusted(peer) && !online.has(peer) && !isRetired?.(peer))
  }

  get #online(): ReadonlySet<PeerId> {
    const { self, present, isTrusted } = this.#deps
    return new Set([self, ...present().filter(isTrusted)])
  }

  async #run(signal: AbortSignal): Promise<undefined> {
    await this.#keep()
    await Promise.all([...this.#toJoin].map((peer) => this.#join(peer, signal)))
    await this.#lookUp(signal)
    await this.#dialSlowly(signal)
  }

  async #keep(): Promise<void> {
    const { network, isRetired } = this.#deps
    const configured = this.#deps.configured.filter((peer) => !isRetired?.(peer))
    this.#update()
    const peers = [...new Set([...configured, ...this.#met.keys()])]
    const dialed = peers.filter((peer) => configured.includes(peer) || !this.#slow.has(peer))
    if (`${peers} ${dialed}` === this.#kept) return
    network.connections.keep(dialed)
    await network.book.setMembers(peers)
    this.#kept = `${peers} ${dialed}`
  }

  #update(): void {
    const { present, isTrusted, isRetired, clock, logger } = this.#deps
    const now = clock.monotonic()
    const trusted = present().filter(isTrusted)
    for (const peer of trusted) if (this.#met.has(peer)) this.#met.set(peer, now)
    for (const peer of trusted) if (!this.#met.has(peer) && this.#makeRoom(now)) this.#met.set(peer, now)
    for (const [peer, at] of this.#met) {
      const isOverdue = now - at > SLOW_AFTER_MS
      if (!isOverdue) this.#slow.delete(peer)
      // A peer that reaches no trusted peer may need the untrusted ones to find its way back.
      if (isTrusted(peer) ? at < now && isRetired?.(peer) : isOverdue && trusted.length > 0) this.#forget(peer)
      else if (isOverdue && !this.#slow.has(peer)) {
        this.#slow.set(peer, now)
        if (isTrusted(peer)) logger.warn(absenceText(peer))
      }
    }
  }

  /** Forgets the peer that has been absent for the longest time if the list is full. False if all are present. */
  #makeRoom(now: number): boolean {
    if (this.#met.size < MET_MAX) return true
    const [peer, at] = [...this.#met].reduce((oldest, entry) => (entry[1] < oldest[1] ? entry : oldest))
    if (at === now) return false
    this.#deps.logger.info('forgetting an absent peer to make room for a new one', { peer, limit: MET_MAX })
    this.#forget(peer)
    return true
  }

  #forget(peer: PeerId): void {
    this.#met.delete(peer)
    this.#slow.delete(peer)
  }

  /** Dials one peer per run, in turn. Its pings show whether it is back. */
  async #dialSlowly(signal: AbortSignal): Promise<void> {
    const { network, clock, logger } = this.#deps
    const now = clock.monotonic()
    const [peer] = [...this.#slow].find(([, dueAt]) => dueAt <= now) ?? []
    if (peer === undefined) return
    this.#slow.delete(peer)
    this.#slow.set(peer, now + SLOW_INTERVAL_MS)
    await within(clock, CALL_TIMEOUT_MS, { signal }, (call) =>
      network.connections.probe(peer, BITSWAP_PROTOCOL, call),
    ).catch((err: unknown) => logger.debug('a peer is still absent', { peer, err }))
  }

  /** As in Go, a failure is only logged. It is retried, since the other peer may still be starting. */
  async #join(peer: PeerId, signal: AbortSignal): Promise<void> {
    const { self, network, remote, clock, logger } = this.#deps
    try {
      await within(clock, CALL_TIMEOUT_MS, { signal }, async (call) => {
        // Only crdt peers speak bitswap. A Go raft peer would add this peer as a voter, and could lose its quorum.
        await network.connections.probe(peer, BITSWAP_PROTOCOL, call)
        await remote.peerAdd(peer, self, call)
      })
      await this.#learnFrom(peer, signal)
      this.#toJoin.delete(peer)
      logger.info(`${self}: joined ${peer}'s cluster`)
    } catch (err) {
      signal.throwIfAborted()
      const fields = { peer, err: errorText(err), ...(isClusterError(err) && { fix: err.fix }) }
      if (!this.#reported.has(peer)) logger.warn('cannot bootstrap to a peer yet', fields)
      this.#reported.add(peer)
    }
  }

  /** Metrics also arrive from peers that this one has never been connected to. */
  async #lookUp(signal: AbortSignal): Promise<void> {
    const { network, present, isTrusted, clock, random, logger } = this.#deps
    const { connections, book } = network
    const unknown = present()
      .filter((peer) => !connections.isConnected(peer) && book.addressesOf(peer).length === 0)
      .join()
    const sources = present().filter((peer) => connections.isConnected(peer) && isTrusted(peer))
    const source = sources[Math.floor(random.next() * sources.length)]
    const isDue = unknown !== this.#lookedUp.peers || clock.monotonic() - this.#lookedUp.at >= LOOKUP_INTERVAL_MS
    if (unknown === '' || source === undefined || !isDue) return
    this.#lookedUp = { at: clock.monotonic(), peers: unknown }
    await this.#learnFrom(source, signal).catch((err: unknown) => logger.debug('cannot get addresses', { source, err }))
  }

  #learnFrom(peer: PeerId, signal: AbortSignal): Promise<void> {
    const { network, remote, clock } = this.#deps
    return within(clock, CALL_TIMEOUT_MS, { signal }, async (call) => {
      const { clusterPeersAddresses } = await remote.id(peer, call)
      await network.book.learn(
        usableFrom(clusterPeersAddresses, await network.connections.probe(peer, RPC_PROTOCOL, call)),
      )
    })
  }
}

const absenceText = (peer: PeerId): string =>
  `the trusted peer ${peer} has been absent for an hour. While most trusted peers are, repairs and expiry wait. ` +
  `Fix: start it, or repair the network. If it is gone for good, run \`ipfs-cluster-ctl peers rm ${peer}\``

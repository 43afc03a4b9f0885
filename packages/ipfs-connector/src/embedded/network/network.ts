import type { Clock, PeerId, ProviderSearch } from '@cluster/interface'
import { Semaphore } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { peerIdFromString } from '@libp2p/peer-id'
import type { CID } from 'multiformats/cid'
import type { EmbeddedConfig } from '../config.ts'
import { type Exchange, RECENT_PROVIDERS_MAX } from '../exchange.ts'
import { AddressGuard } from './address-guard.ts'
import { Dialer } from './dialer.ts'
import { Gateways, type Wanted } from './gateways.ts'
import { GuardedHttp } from './guarded-http.ts'
import type { Provider, Router } from './router.ts'
import { Routers, type RoutersDeps } from './routers.ts'
import { Search } from './search.ts'
import { SingleFlight } from './single-flight.ts'

/** Concurrent lookups of addresses per router. One response can name 200 providers that cannot be dialed. */
const MAX_PEER_LOOKUPS = 16

export interface SearchedPin extends Wanted {
  /** Sends the pin's wants to a connected node. */
  ask(node: PeerId): void
  report(search: ProviderSearch): void
}

/** The node's use of the IPFS network. Import it dynamically, so that a node that never needs it does not load it. */
export class Network {
  readonly #deps: RoutersDeps
  readonly #routers: Routers
  readonly #dialer: Dialer
  /** `Exchange` remembers the nodes that have recently sent a block. */
  readonly #recentGateways = lru<true>(RECENT_PROVIDERS_MAX)
  /** The pins of one import often name the same providers, also the same dead ones. */
  readonly #dials = new SingleFlight<unknown>()
  readonly #peerLookups = new SingleFlight<string[]>()
  readonly #peerLookupSlots = new Map<Router, Semaphore>()

  private constructor(deps: RoutersDeps, routers: Routers) {
    this.#deps = deps
    this.#routers = routers
    this.#dialer = new Dialer(deps.exchange.libp2p, deps.guard, deps.clock)
  }

  /** Resolves without waiting for any other IPFS node. */
  static async start(
    config: EmbeddedConfig,
    exchange: Exchange,
    clock: Clock,
    logs: Pick<RoutersDeps, 'routingLog' | 'logger'>,
  ): Promise<Network> {
    const guard = new AddressGuard(config.allow_private_addresses ?? false)
    const deps = { exchange, guard, http: new GuardedHttp(guard, clock), clock, ...logs }
    return new Network(deps, await Routers.start(config, deps))
  }

  async stop(): Promise<void> {
    this.#deps.guard.stop()
    this.#deps.http.stop()
    await this.#routers.stop()
  }

  /** Asks nobody yet. */
  search(pin: SearchedPin): Search {
    const { exchange, http, clock } = this.#deps
    const { signal, report } = pin
    // A pin's first dials go before the later ones of other pins, so stale records of dead CIDs delay no new pin.
    let dials = 0
    return new Search({
      routers: this.#routers.all,
      gateways: new Gateways(pin, { http, clock, recent: this.#recentGateways }),
      clock,
      signal,
      report,
      connect: (provider) => this.#connect(provider, pin, dials++),
      findProviders: (router, cid, onProvider) =>
        this.#routers.findProviders(router, cid, (found) => found.id === exchange.id || onProvider(found), signal),
      findPeer: (router, id) => this.#findPeer(router, id, signal),
    })
  }

  /** Announces a CID once. Throws IPFS_FAILED if no DHT node was told. */
  provide(cid: CID, signal: AbortSignal): Promise<void> {
    return this.#routers.provide(cid, signal)
  }

  /** The unverified records of an IPNS key. Throws IPFS_FAILED if nobody answered. */
  ipnsRecords(name: CID, signal: AbortSignal): Promise<Uint8Array[]> {
    return this.#routers.ipnsRecords(name, signal)
  }

  async #connect({ id, addresses }: Provider, { signal, ask }: SearchedPin, rank: number): Promise<void> {
    const node = peerIdFromString(id)
    // The key has the addresses, because a false address for a provider must not hide its true one.
    await this.#dials.run(`${id} ${addresses}`, signal, () => this.#dialer.dialStranger(node, addresses, signal, rank))
    signal.throwIfAborted()
    ask(`${node}`)
  }

  #findPeer(router: Router, id: PeerId, signal: AbortSignal): Promise<string[]> {
    const slots = this.#peerLookupSlots.getOrInsertComputed(router, () => new Semaphore(MAX_PEER_LOOKUPS))
    return this.#peerLookups.run(`${router.name} ${id}`, signal, async () => {
      await slots.acquire(signal)
      try {
        return await this.#routers.findPeer(router, peerIdFromString(id), signal)
      } finally {
        slots.release()
      }
    })
  }
}

import { type Clock, ClusterError, errorText, type PeerId, type ProviderSearch } from '@cluster/interface'
import { Deadline, Semaphore, timedOutAfter } from '@cluster/runtime'
import { peerIdFromString } from '@libp2p/peer-id'
import type { CID } from 'multiformats/cid'
import type { EmbeddedConfig } from '../config.ts'
import type { Exchange } from '../exchange.ts'
import { DEFAULT_BOOTSTRAP, DEFAULT_ROUTERS } from '../network-defaults.ts'
import { AddressGuard } from './address-guard.ts'
import { DelegatedRouter } from './delegated-router.ts'
import type { Dht } from './dht.ts'
import { Dialer } from './dialer.ts'
import { Gateways, type Wanted } from './gateways.ts'
import { GuardedHttp } from './guarded-http.ts'
import { type Provider, type Router, Undialable } from './router.ts'
import { Search } from './search.ts'

/** Concurrent lookups per router, for all pins together. */
const MAX_LOOKUPS = 8
const LOOKUP_TIMEOUT_MS = 30_000
const PROVIDE_TIMEOUT_MS = 180_000
/** Kubo also stops at 16 records. */
const MAX_IPNS_RECORDS = 16
const WAN = { name: 'DHT', protocol: '/ipfs/kad/1.0.0' }
const LAN = { name: 'LAN DHT', protocol: '/ipfs/lan/kad/1.0.0' }

export interface SearchedPin extends Wanted {
  /** Sends the pin's wants to a connected node. */
  ask(node: PeerId): void
  report(search: ProviderSearch): void
}

/** The node's use of the IPFS network. Import it dynamically, so that a node that never needs it does not load it. */
export class Network {
  readonly #clock: Clock
  readonly #self: PeerId
  readonly #guard: AddressGuard
  readonly #http: GuardedHttp
  readonly #dialer: Dialer
  readonly #dhts: Dht[] = []
  readonly #routers: Router[]
  readonly #lookups = new Map<Router, Semaphore>()

  private constructor(config: EmbeddedConfig, exchange: Exchange, clock: Clock) {
    this.#clock = clock
    this.#self = exchange.id
    this.#guard = new AddressGuard(config.allow_private_addresses ?? false)
    this.#http = new GuardedHttp(this.#guard)
    this.#dialer = new Dialer(exchange.libp2p, this.#guard, clock)
    this.#routers = (config.routers ?? DEFAULT_ROUTERS).map((url) => new DelegatedRouter(url, this.#http))
  }

  /** Waits for no other node. */
  static async start(config: EmbeddedConfig, exchange: Exchange, clock: Clock): Promise<Network> {
    const network = new Network(config, exchange, clock)
    const { bootstrap = DEFAULT_BOOTSTRAP } = config
    if (bootstrap.length === 0) return network
    const { Dht } = await import('./dht.ts')
    for (const kind of config.allow_private_addresses ? [WAN, LAN] : [WAN]) {
      const dht = new Dht({ ...kind, bootstrap, components: exchange.components, dialer: network.#dialer })
      await dht.start()
      network.#dhts.push(dht)
      network.#routers.push(dht)
    }
    return network
  }

  async stop(): Promise<void> {
    this.#guard.stop()
    this.#http.stop()
    await Promise.all(this.#dhts.map((dht) => dht.stop()))
  }

  search(pin: SearchedPin): Search {
    return new Search({
      routers: this.#routers,
      gateways: new Gateways(pin, this.#http, this.#clock),
      clock: this.#clock,
      signal: pin.signal,
      report: pin.report,
      connect: (provider) => this.#connect(provider, pin),
      lookUp: (router, cid, onProvider) =>
        this.#inTurn(router, pin.signal, async (signal) => {
          for await (const provider of router.findProviders(cid, signal))
            if (provider.id !== this.#self) onProvider(provider)
        }),
    })
  }

  /** Announces a CID once. Throws IPFS_FAILED if no DHT node was told. */
  async provide(cid: CID, outer: AbortSignal): Promise<void> {
    await askAll(this.#dhts, outer, (dht) =>
      this.#timed(PROVIDE_TIMEOUT_MS, outer, (signal) => dht.provide(cid, signal)),
    )
  }

  /** The unverified records of an IPNS key. Throws IPFS_FAILED if nobody answered. */
  async ipnsRecords(name: CID, outer: AbortSignal): Promise<Uint8Array[]> {
    const records: Uint8Array[] = []
    await askAll(this.#routers, outer, (router) =>
      this.#timed(LOOKUP_TIMEOUT_MS, outer, async (signal) => {
        let count = 0
        for await (const record of router.ipnsRecords(name, signal)) {
          records.push(record)
          if (++count === MAX_IPNS_RECORDS) return
        }
      }),
    )
    return records
  }

  async #connect(provider: Provider, pin: SearchedPin): Promise<void> {
    const id = peerIdFromString(provider.id)
    let { addresses } = provider
    const findIn = (dht: Dht) =>
      this.#inTurn(dht, pin.signal, async (signal) => {
        addresses = await dht.addressesOf(id, signal)
      })
    if (addresses.length === 0)
      await Promise.any(this.#dhts.map(findIn)).catch(() => Promise.reject(new Undialable('no-address')))
    await this.#dialer.dialStranger(id, addresses, pin.signal)
    pin.signal.throwIfAborted()
    pin.ask(`${id}`)
  }

  async #inTurn(router: Router, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const lookups = this.#lookups.get(router) ?? new Semaphore(MAX_LOOKUPS)
    this.#lookups.set(router, lookups)
    await lookups.run(() => this.#timed(LOOKUP_TIMEOUT_MS, signal, work))
  }

  /** Unlike `within`, lets `work` succeed with what it has at the deadline. */
  async #timed(ms: number, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    signal.throwIfAborted()
    using deadline = new Deadline(this.#clock, ms, { signal })
    await work(deadline.signal).catch((err: unknown) => Promise.reject(deadline.hasPassed ? timedOutAfter(ms) : err))
  }
}

/** Waits for all routers, and throws unless one has succeeded. */
async function askAll<R extends Router>(
  routers: readonly R[],
  signal: AbortSignal,
  ask: (router: R) => Promise<void>,
): Promise<void> {
  const errors: string[] = []
  await Promise.all(
    routers.map((router) => ask(router).catch((err: unknown) => errors.push(`${router.name}: ${errorText(err)}`))),
  )
  signal.throwIfAborted()
  if (errors.length < routers.length) return
  throw new ClusterError('IPFS_FAILED', { why: errors.join('; ') || 'ipfs_connector.embedded.bootstrap is empty' })
}

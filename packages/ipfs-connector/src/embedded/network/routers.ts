import { type Clock, ClusterError, errorText } from '@cluster/interface'
import { Deadline, timedOutAfter } from '@cluster/runtime'
import type { PeerId } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import type { EmbeddedConfig } from '../config.ts'
import type { Exchange } from '../exchange.ts'
import { DEFAULT_BOOTSTRAP, DEFAULT_ROUTERS } from '../network-defaults.ts'
import type { AddressGuard } from './address-guard.ts'
import { DelegatedRouter } from './delegated-router.ts'
import type { Dht } from './dht.ts'
import { Dialer } from './dialer.ts'
import type { GuardedHttp } from './guarded-http.ts'
import type { Provider, Router } from './router.ts'

const LOOKUP_TIMEOUT_MS = 30_000
const PROVIDE_TIMEOUT_MS = 180_000
/** Kubo also stops at 16 records. */
const MAX_IPNS_RECORDS = 16
const WAN = { name: 'DHT', protocol: '/ipfs/kad/1.0.0' }
const LAN = { name: 'LAN DHT', protocol: '/ipfs/lan/kad/1.0.0' }

export interface RoutersDeps {
  readonly exchange: Exchange
  readonly guard: AddressGuard
  readonly http: GuardedHttp
  readonly clock: Clock
}

/** The delegated routers and the DHTs of a node. Every call has a deadline. */
export class Routers {
  readonly all: readonly Router[]
  readonly #dhts: readonly Dht[]
  readonly #clock: Clock

  private constructor(delegated: readonly Router[], dhts: readonly Dht[], clock: Clock) {
    this.all = [...delegated, ...dhts]
    this.#dhts = dhts
    this.#clock = clock
  }

  /** Waits for no other node. */
  static async start(config: EmbeddedConfig, { exchange, guard, http, clock }: RoutersDeps): Promise<Routers> {
    const { routers = DEFAULT_ROUTERS, bootstrap = DEFAULT_BOOTSTRAP } = config
    const delegated = routers.map((url) => new DelegatedRouter(url, http))
    if (bootstrap.length === 0) return new Routers(delegated, [], clock)
    const { Dht } = await import('./dht.ts')
    // The DHT has its own dialer, so that the walks for dead CIDs delay no dial of a provider.
    const dialer = new Dialer(exchange.libp2p, guard, clock)
    const kinds = config.allow_private_addresses ? [WAN, LAN] : [WAN]
    const dhts = kinds.map((kind) => new Dht({ ...kind, bootstrap, components: exchange.components, dialer }))
    for (const dht of dhts) await dht.start()
    return new Routers(delegated, dhts, clock)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#dhts.map((dht) => dht.stop()))
  }

  findProviders(router: Router, cid: CID, onProvider: (provider: Provider) => void, outer: AbortSignal): Promise<void> {
    return this.#timed(LOOKUP_TIMEOUT_MS, outer, async (signal) => {
      for await (const provider of router.findProviders(cid, signal)) onProvider(provider)
    })
  }

  /** The addresses at which one router knows a node. */
  findPeer(router: Router, id: PeerId, outer: AbortSignal): Promise<string[]> {
    return this.#timed(LOOKUP_TIMEOUT_MS, outer, (signal) => router.findPeer(id, signal))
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
    await askAll(this.all, outer, (router) =>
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

  /** Unlike `within`, lets `work` succeed with what it has at the deadline. */
  async #timed<T>(ms: number, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    using deadline = new Deadline(this.#clock, ms, { signal })
    return await work(deadline.signal).catch((err: unknown) =>
      Promise.reject(deadline.hasPassed ? timedOutAfter(ms) : err),
    )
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

import { join } from 'node:path'
import { type Clock, ClusterError, errorText, type Logger } from '@cluster/interface'
import { Deadline, timedOutAfter } from '@cluster/runtime'
import type { PeerId } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import type { EmbeddedConfig } from '../config.ts'
import type { Exchange } from '../exchange.ts'
import { DEFAULT_BOOTSTRAP, DEFAULT_ROUTERS } from '../network-defaults.ts'
import type { RoutingLog, Service } from '../routing-log.ts'
import type { AddressGuard } from './address-guard.ts'
import { BackupPeers } from './backup-peers.ts'
import { DelegatedRouter } from './delegated-router.ts'
import type { Dht } from './dht.ts'
import { Dialer } from './dialer.ts'
import type { GuardedHttp } from './guarded-http.ts'
import type { Provider, Router } from './router.ts'

const LOOKUP_TIMEOUT_MS = 30_000
const PROVIDE_TIMEOUT_MS = 180_000
/** Kubo also stops at 16 records. */
const MAX_IPNS_RECORDS = 16
const WAN = { name: 'DHT', protocol: '/ipfs/kad/1.0.0', file: 'dht-peers.json' }
const LAN = { name: 'LAN DHT', protocol: '/ipfs/lan/kad/1.0.0', file: 'lan-dht-peers.json' }

export interface RoutersDeps {
  readonly exchange: Exchange
  readonly guard: AddressGuard
  readonly http: GuardedHttp
  readonly clock: Clock
  readonly routingLog: RoutingLog
  readonly logger: Logger
}

/** The delegated routers and the DHTs of a node. Every call has a deadline. */
export class Routers {
  readonly all: readonly Router[]
  readonly #dhts: readonly Dht[]
  /** The configured URL of each delegated router. */
  readonly #urls: ReadonlyMap<Router, string>
  readonly #deps: RoutersDeps

  private constructor(delegated: ReadonlyMap<Router, string>, dhts: readonly Dht[], deps: RoutersDeps) {
    this.all = [...delegated.keys(), ...dhts]
    this.#urls = delegated
    this.#dhts = dhts
    this.#deps = deps
  }

  /** Waits for no other node. */
  static async start(config: EmbeddedConfig, deps: RoutersDeps): Promise<Routers> {
    const { exchange, guard, http, clock, routingLog, logger } = deps
    const { routers = DEFAULT_ROUTERS, bootstrap = DEFAULT_BOOTSTRAP } = config
    const delegated = new Map(routers.map((url) => [new DelegatedRouter(url, http), url]))
    if (bootstrap.length === 0) return new Routers(delegated, [], deps)
    const { Dht } = await import('./dht.ts')
    // The DHT has its own dialer, so that the walks for dead CIDs delay no dial of a provider.
    const dialer = new Dialer(exchange.libp2p, guard, clock)
    const kinds = config.allow_private_addresses ? [WAN, LAN] : [WAN]
    const dhts: Dht[] = []
    for (const { file, ...kind } of kinds) {
      const backups = await BackupPeers.load({
        file: join(config.folder, file),
        bootstrap: config.bootstrap,
        clock,
        logger,
      })
      dhts.push(new Dht({ ...kind, bootstrap, backups, components: exchange.components, dialer, routingLog }))
    }
    for (const dht of dhts) await dht.start()
    return new Routers(delegated, dhts, deps)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#dhts.map((dht) => dht.stop()))
  }

  findProviders(router: Router, cid: CID, onProvider: (provider: Provider) => void, outer: AbortSignal): Promise<void> {
    return this.#observed(router, LOOKUP_TIMEOUT_MS, outer, async (signal, onAnswer) => {
      for await (const provider of router.findProviders(cid, signal)) {
        onAnswer()
        onProvider(provider)
      }
    })
  }

  /** The addresses at which one router knows a node. Not logged, since a working router need not support this. */
  findPeer(router: Router, id: PeerId, outer: AbortSignal): Promise<string[]> {
    return this.#timed(LOOKUP_TIMEOUT_MS, outer, (signal) => router.findPeer(id, signal))
  }

  /** Announces a CID once. Throws IPFS_FAILED if no DHT node was told. */
  async provide(cid: CID, outer: AbortSignal): Promise<void> {
    await askAll(this.#dhts, outer, (dht) =>
      this.#observed(dht, PROVIDE_TIMEOUT_MS, outer, (signal) => dht.provide(cid, signal)),
    )
  }

  /** The unverified records of an IPNS key. Throws IPFS_FAILED if nobody answered. */
  async ipnsRecords(name: CID, outer: AbortSignal): Promise<Uint8Array[]> {
    const records: Uint8Array[] = []
    await askAll(this.all, outer, (router) =>
      this.#observed(router, LOOKUP_TIMEOUT_MS, outer, async (signal) => {
        let count = 0
        for await (const record of router.ipnsRecords(name, signal)) {
          records.push(record)
          if (++count === MAX_IPNS_RECORDS) return
        }
      }),
    )
    return records
  }

  #observed(
    router: Router,
    ms: number,
    outer: AbortSignal,
    work: (signal: AbortSignal, onAnswer: () => void) => Promise<void>,
  ): Promise<void> {
    const url = this.#urls.get(router)
    const service: Service = url === undefined ? { kind: 'dht', name: router.name } : { kind: 'router', name: url }
    const request = (onAnswer: () => void) => this.#timed(ms, outer, (signal) => work(signal, onAnswer))
    return this.#deps.routingLog.observe(service, outer, request, router)
  }

  /** Unlike `within`, lets `work` succeed with what it has at the deadline. */
  async #timed<T>(ms: number, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    using deadline = new Deadline(this.#deps.clock, ms, { signal })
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

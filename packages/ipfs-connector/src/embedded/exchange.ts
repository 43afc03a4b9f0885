import { Bitswap, type BitswapOptions } from '@cluster/bitswap'
import { type BlockKey, keyOf, linksOf } from '@cluster/connector-kit'
import {
  batchedWrites,
  fastNoise,
  lazyWebSockets,
  listenersAmong,
  type RelayOptions,
  Relays,
} from '@cluster/host/transport'
import { pacedYamux } from '@cluster/host/yamux'
import {
  announceListenAddresses,
  ClusterError,
  errorText,
  type MultiaddrText,
  type PeerId,
  selfDialGater,
} from '@cluster/interface'
import { pause, unlessAborted } from '@cluster/runtime'
import { identify } from '@libp2p/identify'
import { KEEP_ALIVE, type Libp2p, type PrivateKey } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { CID } from 'multiformats/cid'
import type { Repo } from './repo.ts'
import type { StoredBlock } from './store/stored-block.ts'

export interface ExchangeOptions extends BitswapOptions {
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

const NO_DATA = new Uint8Array()

interface Want {
  stored: Promise<void>
  /** The block, from when it is stored until the last waiter has it. */
  data: Uint8Array
  waiters: number
  controller: AbortController
}

/** Exchanges blocks with other IPFS nodes over a dedicated libp2p host. */
export class Exchange {
  readonly #libp2p: Libp2p
  readonly #bitswap: Bitswap
  readonly #options: ExchangeOptions
  readonly #relays: Relays | undefined
  readonly #wants = new Map<BlockKey, Want>()

  private constructor(libp2p: Libp2p, bitswap: Bitswap, relays: Relays | undefined, options: ExchangeOptions) {
    this.#relays = relays
    this.#libp2p = libp2p
    this.#bitswap = bitswap
    this.#options = options
  }

  /** Throws PORT_IN_USE, or BAD_REQUEST if it cannot listen on an address. */
  static async start(options: ExchangeOptions): Promise<Exchange> {
    const { relay, clock, logger } = options
    const relays = relay && new Relays({ ...relay, clock, logger })
    const webSockets = await lazyWebSockets(options.listen, logger)
    const { required } = listenersAmong(options.listen)
    const libp2p = await createLibp2p({
      start: false,
      privateKey: options.privateKey,
      addresses: {
        // Without any usable address, libp2p refuses to start and names them.
        listen: required.length > 0 ? required : [...options.listen],
        announce: [...options.announce],
      },
      transports: [tcp(), webSockets.transport, ...(relays ? [relays.transport] : [])],
      connectionProtector: batchedWrites(),
      connectionEncrypters: [fastNoise()],
      streamMuxers: [pacedYamux()],
      connectionGater: selfDialGater((): readonly object[] => libp2p.getMultiaddrs()),
      services: { identify: identify(), announceListenAddresses, optionalListeners: webSockets.listeners },
    })
    const bitswap = new Bitswap(libp2p, options)
    await bitswap.start()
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
    return new Exchange(libp2p, bitswap, relays, options)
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
    const relays = this.#relays
    const nodes = new Set(addresses.flatMap((address) => /\/p2p\/([^/]+)$/.exec(address)?.[1] ?? []))
    const missing = () => [...nodes].filter((node) => !this.peers.includes(node))
    if (relays !== undefined) {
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

  /** Fetches a block from any node that has it, and stores it. Waits until such a node is found. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return this.#whenStored(cid, signal, (data) => data)
  }

  /**
   * Like `fetch`, but returns the bytes only if they have links to follow, so that a leaf's memory is freed sooner (see
   * `Bitswap.fetchWith`). Throws IPFS_REJECTED if the links cannot be read.
   */
  fetchForWalk(cid: CID, isLeaf: boolean, signal: AbortSignal): Promise<WalkedBlock> {
    return this.#whenStored(cid, signal, (data) =>
      isLeaf || linksOf(cid, data).length === 0 ? { size: data.length } : { size: data.length, data },
    )
  }

  async #whenStored<T>(cid: CID, signal: AbortSignal, resultOf: (data: Uint8Array) => T): Promise<T> {
    signal.throwIfAborted()
    const key = keyOf(cid)
    const want = this.#wants.get(key) ?? this.#want(cid, key)
    want.waiters++
    try {
      await unlessAborted(want.stored, signal)
      return resultOf(want.data)
    } finally {
      if (--want.waiters === 0) {
        this.#wants.delete(key)
        want.data = NO_DATA
        if (signal.aborted) want.controller.abort(signal.reason)
      }
    }
  }

  #want(cid: CID, key: BlockKey): Want {
    const controller = new AbortController()
    const stored = this.#bitswap.fetchWith(cid, controller.signal, async (data) => {
      await this.#options.repo.put([{ key, data }])
      this.#bitswap.announce({ key, data })
      want.data = data
    })
    // Callers that wait for the block receive any error themselves. This handler only prevents an unhandled rejection
    // when no caller is waiting any more.
    stored.catch(() => {})
    const want: Want = { stored, data: NO_DATA, waiters: 0, controller }
    this.#wants.set(key, want)
    return want
  }
}

const hasCode = (err: unknown, code: string): boolean =>
  err instanceof AggregateError
    ? err.errors.some((one) => hasCode(one, code))
    : err instanceof Error && (('code' in err && err.code === code) || hasCode(err.cause, code))

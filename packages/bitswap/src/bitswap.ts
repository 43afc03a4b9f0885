import type { BlockKey } from '@cluster/connector-kit'
import type { Clock, Logger } from '@cluster/interface'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { Fetcher } from './fetcher.ts'
import type { Message } from './message.ts'
import { type BlockSource, Responder } from './responder.ts'
import { Source } from './source.ts'
import { PROTOCOL, receive, type StreamDeps, sender } from './streams.ts'

/** Maximum inbound streams per connection. Helia opens one stream per message, up to 50 at a time. */
const INBOUND_STREAMS = 128

export interface BitswapOptions {
  repo: BlockSource
  /** Called when a block is served to another node. */
  onServe?: () => void
  clock: Clock
  logger: Logger
}

interface Partner {
  source: Source
  responder: Responder
  deps: StreamDeps
}

/** Runs bitswap over a libp2p host's existing connections. It never dials, and stops when the connections close. */
export class Bitswap {
  readonly #libp2p: Libp2p
  readonly #options: BitswapOptions
  readonly #fetcher: Fetcher
  readonly #stop = new AbortController()
  readonly #partners = new Map<string, Partner>()

  constructor(libp2p: Libp2p, options: BitswapOptions) {
    this.#libp2p = libp2p
    this.#options = options
    this.#fetcher = new Fetcher(options.clock)
  }

  async start(): Promise<void> {
    const { signal } = this.#stop
    for (const peer of this.#libp2p.getPeers()) this.#connected(peer)
    this.#libp2p.addEventListener(
      'connection:open',
      ({ detail }) => detail.limits || this.#connected(detail.remotePeer),
      { signal },
    )
    this.#libp2p.addEventListener('connection:close', ({ detail }) => this.#disconnected(detail.remotePeer), { signal })
    await this.#libp2p.handle(PROTOCOL, (stream, connection) => this.#read(stream, connection), {
      maxInboundStreams: INBOUND_STREAMS,
    })
  }

  /** Only needed if the libp2p node keeps running. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#libp2p.unhandle(PROTOCOL)
    const streams = this.#libp2p.getConnections().flatMap((connection) => connection.streams)
    for (const stream of streams) if (stream.protocol === PROTOCOL) stream.abort(new Error('bitswap has stopped'))
  }

  /** Waits until a node sends the block. Only one call per block may be in flight. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return this.fetchWith(cid, signal, async (data) => data)
  }

  /**
   * Like `fetch`, but passes the block to `use` and resolves with its result. Prefer it for many large blocks. A promise
   * that has waited for the network is in V8's old generation, so a block that it resolves with is freed only by a
   * major garbage collection.
   */
  fetchWith<T>(cid: CID, signal: AbortSignal, use: (data: Uint8Array) => Promise<T>): Promise<T> {
    return this.#fetcher.fetch(cid, signal, use)
  }

  /** Delivers a newly stored block to everything that is waiting for it: local `fetch` calls and remote nodes. */
  announce({ key, data }: { readonly key: BlockKey; readonly data: Uint8Array }): void {
    this.#fetcher.offer(key, data)
    for (const { responder } of this.#partners.values()) responder.offer(key)
  }

  #connected(peer: PeerId): Partner {
    const partner = this.#partners.get(String(peer)) ?? this.#newPartner(peer)
    this.#partners.set(String(peer), partner)
    this.#fetcher.add(partner.source)
    return partner
  }

  #disconnected(peer: PeerId): void {
    const partner = this.#partners.get(String(peer))
    if (partner === undefined || this.#newestConnection(peer) !== undefined) return
    this.#partners.delete(String(peer))
    this.#fetcher.remove(partner.source)
    partner.responder.forgetAll()
  }

  #newPartner(peer: PeerId): Partner {
    const { repo, onServe = () => {}, clock, logger } = this.#options
    const onError = (err: unknown) => logger.debug('block exchange failed', { peer: String(peer), err })
    const deps = { clock, onError }
    // Send wantlist messages and blocks on separate streams, to avoid head-of-line blocking.
    const newSender = () => sender(() => this.#newestConnection(peer), deps)
    const responder = new Responder({ repo, send: newSender(), onServe, onError })
    return { source: new Source(newSender(), clock), responder, deps }
  }

  #newestConnection(peer: PeerId): Connection | undefined {
    const usable = this.#libp2p.getConnections(peer).filter(({ status, limits }) => status === 'open' && !limits)
    return usable.findLast(({ direct }) => direct) ?? usable.at(-1)
  }

  async #read(stream: Stream, connection: Connection): Promise<void> {
    if (connection.status !== 'open') return
    const peer = connection.remotePeer
    const { source, responder, deps } = this.#partners.get(String(peer)) ?? this.#connected(peer)
    const onMessage = (message: Message) => {
      // Ignore a message that arrives after its connection has closed, so that no block is requested from a
      // disconnected node.
      if (connection.status !== 'open') return
      this.#fetcher.receive(source, message)
      responder.receive(message)
    }
    await receive(stream, { onMessage, onPartialData: () => source.onData() }, deps)
  }
}

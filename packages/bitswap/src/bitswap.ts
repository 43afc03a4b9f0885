import type { BlockKey } from '@cluster/connector-kit'
import type { Clock, Logger } from '@cluster/interface'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { Fetcher } from './fetcher.ts'
import { Handovers } from './handovers.ts'
import type { Message } from './message.ts'
import { PartialMessages } from './partial-messages.ts'
import { type BlockSource, Responder } from './responder.ts'
import { Source } from './source.ts'
import { PROTOCOL, receive, type StreamDeps, sender } from './streams.ts'

/** Maximum inbound streams per connection. Helia opens one stream per message, up to 50 at a time. */
const INBOUND_STREAMS = 128

export interface BitswapOptions {
  repo: BlockSource
  /** Whether a node gets blocks and all wants. Call `refresh` when the answer changes. Default: every node does. */
  trustsNode?: (node: string) => boolean
  /** Whether untrusted nodes get blocks too. A function is asked for each want. Default: false. */
  servesStrangers?: boolean | (() => boolean)
  /** Called when a block is served to a trusted node. */
  onServe?: () => void
  /**
   * Called whenever bytes of a block go to an untrusted node, or bytes of a wanted block come from one. Wants do not
   * count, since nodes broadcast them.
   */
  onStrangerTransfer?: (node: string) => void
  clock: Clock
  logger: Logger
}

interface Partner {
  isTrusted: boolean
  source: Source
  responder: Responder
  deps: StreamDeps
  onTransfer: () => void
}

/** Runs bitswap over a libp2p host's existing connections. It never dials, and stops when the connections close. */
export class Bitswap {
  readonly #libp2p: Libp2p
  readonly #options: BitswapOptions
  readonly #fetcher: Fetcher
  readonly #handovers: Handovers
  readonly #stop = new AbortController()
  readonly #partners = new Map<string, Partner>()
  readonly #fromStrangers = new PartialMessages()

  constructor(libp2p: Libp2p, options: BitswapOptions) {
    this.#libp2p = libp2p
    this.#options = options
    this.#fetcher = new Fetcher(options.clock)
    this.#handovers = new Handovers(options.clock)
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
   * major garbage collection. `asks` selects the untrusted nodes that get the want too. `sender` is the node that has
   * sent the block, unless `announce` has brought it.
   */
  fetchWith<T>(
    cid: CID,
    signal: AbortSignal,
    use: (data: Uint8Array, sender?: string) => Promise<T>,
    asks?: (node: string) => boolean,
  ): Promise<T> {
    return this.#fetcher.fetch(cid, signal, use, asks)
  }

  /**
   * Resolves if every node that gets all wants answers that it lacks a block, at once if there is no such node. Call it
   * right after `fetch`, once. It never settles otherwise.
   */
  whenMissing(cid: CID): Promise<void> {
    return this.#fetcher.whenMissing(cid)
  }

  /** Call this when `trustsNode` or an `asks` has a new answer for a node. Pending wants are sent and answered at once. */
  refresh(node: string): void {
    const partner = this.#partners.get(node)
    if (partner === undefined) return
    partner.isTrusted = this.#options.trustsNode?.(node) ?? true
    partner.responder.setTrusted(partner.isTrusted)
    this.#fetcher.catchUp(partner.source)
  }

  /** Keeps sending all wants to a node that has lost its trust, until it has sent no block for 10 minutes. */
  beginHandover(node: string): void {
    this.#handovers.begin(node)
  }

  /** Delivers a newly stored block to everything that is waiting for it: local `fetch` calls and remote nodes. */
  announce({ key, data }: { readonly key: BlockKey; readonly data: Uint8Array }): void {
    this.#fetcher.offer(key, data)
    for (const { responder } of this.#partners.values()) responder.offer(key)
  }

  #connected(peer: PeerId): Partner {
    const partner = this.#partners.getOrInsertComputed(String(peer), () => this.#newPartner(peer))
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
    const { repo, servesStrangers = false, onServe = () => {}, clock, logger } = this.#options
    const onError = (err: unknown) => logger.debug('block exchange failed', { peer: String(peer), err })
    const deps = { clock, onError }
    const id = String(peer)
    const onTransfer = (): void => {
      if (!partner.isTrusted) this.#options.onStrangerTransfer?.(id)
    }
    // Send wantlist messages and blocks on separate streams, to avoid head-of-line blocking.
    const newSender = () => sender(() => this.#newestConnection(peer), deps, onTransfer)
    const responder = new Responder({ repo, send: newSender(), servesStrangers, onServe, onError })
    const isTrusted = this.#options.trustsNode?.(id) ?? true
    responder.setTrusted(isTrusted)
    const source = new Source(newSender(), clock, {
      id,
      getsAllWants: (): boolean => partner.isTrusted || this.#handovers.has(id),
      onDelivered: () => {
        this.#handovers.extend(id)
        onTransfer()
      },
    })
    const partner: Partner = { isTrusted, source, responder, deps, onTransfer }
    return partner
  }

  #newestConnection(peer: PeerId): Connection | undefined {
    const usable = this.#libp2p.getConnections(peer).filter(({ status, limits }) => status === 'open' && !limits)
    return usable.findLast(({ direct }) => direct) ?? usable.at(-1)
  }

  async #read(stream: Stream, connection: Connection): Promise<void> {
    if (connection.status !== 'open') return
    const peer = connection.remotePeer
    const partner = this.#partners.get(String(peer)) ?? this.#connected(peer)
    const { source, responder, deps } = partner
    const onMessage = (message: Message) => {
      this.#fromStrangers.end(stream)
      // Ignore a message that arrives after its connection has closed, so that no block is requested from a
      // disconnected node.
      if (connection.status !== 'open') return
      this.#fetcher.receive(source, message)
      responder.receive(message)
    }
    const onPartialData = (bytes: number) => {
      source.onData()
      if (source.next !== undefined) partner.onTransfer()
      if (!partner.isTrusted) this.#fromStrangers.add(stream, bytes)
    }
    await receive(stream, { onMessage, onPartialData }, deps)
    this.#fromStrangers.end(stream)
  }
}

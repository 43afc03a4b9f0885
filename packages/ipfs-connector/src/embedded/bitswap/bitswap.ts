import type { Clock, Logger } from '@cluster/interface'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import type { Repo, StoredBlock } from '../repo.ts'
import { Fetcher } from './fetcher.ts'
import { Giver } from './giver.ts'
import type { Message } from './message.ts'
import { Source } from './source.ts'
import { PROTOCOL, receive, type StreamEdges, sender } from './streams.ts'

/** For each connection. Helia opens a stream for each message, and up to 50 at a time. */
const INBOUND_STREAMS = 128

export interface BitswapOptions {
  repo: Repo
  /** Called when another node gets a block from here. */
  onGive: () => void
  clock: Clock
  logger: Logger
}

interface Partner {
  source: Source
  giver: Giver
  edges: StreamEdges
}

/** Bitswap with the nodes to which a libp2p host is connected. It dials nobody, and ends with the connections. */
export class Bitswap {
  readonly #libp2p: Libp2p
  readonly #options: BitswapOptions
  readonly #fetcher: Fetcher
  readonly #partners = new Map<string, Partner>()

  constructor(libp2p: Libp2p, options: BitswapOptions) {
    this.#libp2p = libp2p
    this.#options = options
    this.#fetcher = new Fetcher(options.clock)
  }

  /** Call this before the host starts, so that no connection is missed. */
  async start(): Promise<void> {
    this.#libp2p.addEventListener('connection:open', ({ detail }) => this.#connected(detail.remotePeer))
    this.#libp2p.addEventListener('connection:close', ({ detail }) => this.#disconnected(detail.remotePeer))
    await this.#libp2p.handle(PROTOCOL, (stream, connection) => this.#read(stream, connection), {
      maxInboundStreams: INBOUND_STREAMS,
    })
  }

  /** Waits until a node has sent the block. There may be only one call for a block at a time. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    return this.#fetcher.fetch(cid, signal)
  }

  /** Gives a block that was stored to all who wait for it. */
  announce({ key, data }: StoredBlock): void {
    this.#fetcher.offer(key, data)
    for (const { giver } of this.#partners.values()) giver.offer(key)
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
    partner.giver.forgetAll()
  }

  #newPartner(peer: PeerId): Partner {
    const { repo, onGive, clock, logger } = this.#options
    const onError = (err: unknown) => logger.debug('an exchange of blocks has failed', { peer: String(peer), err })
    const edges = { clock, onError }
    // Each has its own stream, so that wants do not wait behind blocks.
    const newSender = () => sender(() => this.#newestConnection(peer), edges)
    const giver = new Giver({ repo, send: newSender(), onGive, onError })
    return { source: new Source(newSender(), clock), giver, edges }
  }

  #newestConnection(peer: PeerId): Connection | undefined {
    return this.#libp2p.getConnections(peer).findLast(({ status }) => status === 'open')
  }

  async #read(stream: Stream, connection: Connection): Promise<void> {
    if (connection.status !== 'open') return
    const peer = connection.remotePeer
    const { source, giver, edges } = this.#partners.get(String(peer)) ?? this.#connected(peer)
    const onMessage = (message: Message) => {
      // The last words of a node that is gone must not make it the source of a block.
      if (connection.status !== 'open') return
      this.#fetcher.receive(source, message)
      giver.receive(message)
    }
    await receive(stream, { onMessage, onPart: () => source.heard() }, edges)
  }
}

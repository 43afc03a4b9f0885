import type { AbortOptions } from '@cluster/interface'
import type { NodeId, Request, Response } from '../core/types.ts'
import type { IncomingSnapshot, RaftTransport, RequestHandler, SnapshotSource } from '../ports.ts'

type SnapshotRequest = Extract<Request, { type: 'snapshot' }>

export interface MemoryNetworkOptions {
  /** Maximum in-flight requests per peer. Default 256. */
  readonly queueLengthMax?: number
}

/** An in-process network. Tests can partition and heal it. */
export class MemoryNetwork {
  readonly queueLengthMax: number
  readonly #started = new Map<NodeId, MemoryTransport>()
  readonly #cut = new Set<string>()

  constructor({ queueLengthMax = 256 }: MemoryNetworkOptions = {}) {
    this.queueLengthMax = queueLengthMax
  }

  transport(id: NodeId): MemoryTransport {
    return new MemoryTransport(id, this)
  }

  /** Drops all messages from `from` to `to`. Both nodes see a disconnect. */
  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(linkName(from, to))
    this.#started.get(from)?.lose(to)
    this.#started.get(to)?.lose(from)
  }

  /** Partitions a node from all others, in both directions. */
  isolate(id: NodeId): void {
    for (const other of this.#started.keys()) {
      if (other === id) continue
      this.cut(id, other)
      this.cut(other, id)
    }
  }

  heal(): void {
    this.#cut.clear()
  }

  /** The transport of `to`, if it is running and reachable from `from`. */
  reach(from: NodeId, to: NodeId): MemoryTransport | undefined {
    return this.#cut.has(linkName(from, to)) ? undefined : this.#started.get(to)
  }

  join(transport: MemoryTransport): void {
    this.#started.set(transport.id, transport)
  }

  leave(id: NodeId): void {
    this.#started.delete(id)
    for (const other of this.#started.values()) other.lose(id)
  }
}

const linkName = (from: NodeId, to: NodeId): string => `${from}\n${to}`

/** In-flight requests to one peer. Append responses are delivered in request order. */
interface Link {
  readonly inflight: Set<number>
  lastAppend: Promise<unknown>
}

export class MemoryTransport implements RaftTransport {
  readonly id: NodeId
  readonly #network: MemoryNetwork
  readonly #links = new Map<NodeId, Link>()
  #handler: RequestHandler = async () => undefined
  #onResponse: (response: Response) => void = () => undefined
  #onUnreachable: (to: NodeId, id: number) => void = () => undefined
  #onDisconnected: (peer: NodeId) => void = () => undefined
  #isStarted = false

  constructor(id: NodeId, network: MemoryNetwork) {
    this.id = id
    this.#network = network
  }

  onRequest(handler: RequestHandler): void {
    this.#handler = handler
  }
  onResponse(listener: (response: Response) => void): void {
    this.#onResponse = listener
  }
  onUnreachable(listener: (to: NodeId, id: number) => void): void {
    this.#onUnreachable = listener
  }
  onDisconnected(listener: (peer: NodeId) => void): void {
    this.#onDisconnected = listener
  }

  async start(): Promise<void> {
    this.#isStarted = true
    this.#network.join(this)
  }

  async stop(): Promise<void> {
    if (!this.#isStarted) return
    this.#isStarted = false
    this.#links.clear()
    this.#network.leave(this.id)
  }

  send(request: Exclude<Request, { type: 'snapshot' }>): void {
    const link = this.#linkTo(request.to)
    if (link.inflight.size >= this.#network.queueLengthMax) {
      queueMicrotask(() => this.#report(() => this.#onUnreachable(request.to, request.id)))
      return
    }
    link.inflight.add(request.id)
    const answer = this.#deliver(request, undefined)
    if (request.type !== 'append') {
      void answer.then((response) => this.#settle(link, request, response))
      return
    }
    const before = link.lastAppend
    link.lastAppend = answer.then(async (response) => {
      await before
      this.#settle(link, request, response)
    })
  }

  sendSnapshot(request: SnapshotRequest, source: SnapshotSource, { signal }: AbortOptions = {}): void {
    const link = this.#linkTo(request.to)
    link.inflight.add(request.id)
    const payload = {
      size: source.size,
      read: () => whileTrue(source.read(), () => !signal?.aborted && link.inflight.has(request.id)),
    }
    void this.#deliver(request, payload).then(async (response) => {
      await source.close()
      this.#settle(link, request, response)
    })
  }

  /** Simulates a closed connection to `peer`, failing its in-flight requests. */
  lose(peer: NodeId): void {
    const link = this.#links.get(peer)
    this.#links.delete(peer)
    const lost = [...(link?.inflight ?? [])]
    link?.inflight.clear()
    queueMicrotask(() =>
      this.#report(() => {
        for (const id of lost) this.#onUnreachable(peer, id)
        this.#onDisconnected(peer)
      }),
    )
  }

  /** Called by the sender's transport. */
  async receive(request: Request, payload: IncomingSnapshot | undefined): Promise<Response | undefined> {
    return this.#handler(request, payload)
  }

  #linkTo(peer: NodeId): Link {
    let link = this.#links.get(peer)
    if (!link) {
      link = { inflight: new Set(), lastAppend: Promise.resolve() }
      this.#links.set(peer, link)
    }
    return link
  }

  async #deliver(request: Request, payload: IncomingSnapshot | undefined): Promise<Response | undefined> {
    // Deliver asynchronously, like a real network.
    await undefined
    const peer = this.#network.reach(this.id, request.to)
    try {
      const response = await peer?.receive(request, payload)
      return this.#network.reach(request.to, this.id) && response
    } catch {
      return undefined
    }
  }

  #settle(link: Link, request: Request, response: Response | undefined): void {
    if (!link.inflight.delete(request.id)) return
    this.#report(() => {
      if (response) this.#onResponse(response)
      else this.#onUnreachable(request.to, request.id)
    })
  }

  #report(call: () => void): void {
    if (this.#isStarted) call()
  }
}

async function* whileTrue(chunks: AsyncIterable<Uint8Array>, isConnected: () => boolean): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (!isConnected()) throw new Error('the connection closed')
    yield chunk
  }
}

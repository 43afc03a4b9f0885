import { type AbortOptions, type Clock, errorText, type Logger } from '@cluster/interface'
import { type OpenStream, STREAM_LIMITS } from '@cluster/msgpack/stream'
import type { Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { NodeId, Request, Response } from '../core/types.ts'
import type { RaftTransport, RequestHandler, SnapshotSource } from '../ports.ts'
import { Intake } from './intake.ts'
import { Lane, type LaneLimits } from './lane.ts'
import { serveStream } from './server.ts'
import { sendSnapshot } from './snapshot-sender.ts'

/** The protocol of go-libp2p-raft (docs/internals/go/raft.md#streams). */
export const RAFT_PROTOCOL = '/raft/1.0.0/rpc'

export interface Libp2pTransportDeps {
  readonly libp2p: Pick<Libp2p, 'peerId' | 'handle' | 'unhandle' | 'addEventListener' | 'removeEventListener'>
  readonly openStream: OpenStream
  /** Runs before a stream for log entries or a snapshot is opened. If it rejects, the peer counts as unreachable. */
  readonly beforeReplication?: (peer: NodeId, signal: AbortSignal) => Promise<void>
  readonly clock: Clock
  readonly logger: Logger
}

export type Libp2pTransportLimits = LaneLimits

const DEFAULT_LIMITS: Libp2pTransportLimits = {
  requestsMax: 256,
  bytesMax: 8 * 1024 * 1024,
  // The same value as the `network_timeout` setting of Go peers.
  timeoutMs: 10_000,
  backoffMs: [50, 1_000],
  idleMs: 30_000,
  maxMessageBytes: 16 * 1024 * 1024,
}

/**
 * Maximum number of inbound Raft streams per peer. A TypeScript peer uses three. A Go leader opens a new stream for
 * each heartbeat and each vote request.
 */
const INBOUND_MAX = 128

/**
 * Per-peer memory limit for inbound requests, as a multiple of the maximum message size. It leaves room for one message
 * that is being received, two that await a response, and the stream's receive window. The limit for all peers together
 * is only twice as high, since only the leader sends large messages.
 */
const PEER_MESSAGES_MAX = 4
const MESSAGES_MAX = 8

/** The streams to one peer. */
interface Lanes {
  readonly replication: Lane
  /** The stream for heartbeats and votes, which must not wait behind log entries. */
  readonly control: Lane
}

/** Carries Raft messages over libp2p streams, wire-compatible with Go peers (docs/internals/go/raft.md). */
export class Libp2pTransport implements RaftTransport {
  readonly #deps: Libp2pTransportDeps
  readonly #limits: Libp2pTransportLimits
  readonly #self: NodeId
  readonly #lanes = new Map<NodeId, Lanes>()
  readonly #served = new Map<Stream, Promise<void>>()
  readonly #intake: Intake
  readonly #stopping = new AbortController()
  readonly #snapshots = new Set<Promise<void>>()
  readonly #handler = Promise.withResolvers<RequestHandler>()
  #isOffered = false
  #responded: (response: Response) => void = () => {}
  #unreachable: (to: NodeId, id: number) => void = () => {}
  #disconnected: (peer: NodeId) => void = () => {}
  #lastId = 0

  constructor(deps: Libp2pTransportDeps, limits: Partial<Libp2pTransportLimits> = {}) {
    this.#deps = deps
    this.#limits = { ...DEFAULT_LIMITS, ...limits }
    this.#self = deps.libp2p.peerId.toString()
    const { maxMessageBytes } = this.#limits
    this.#intake = new Intake({
      peerBytesMax: PEER_MESSAGES_MAX * maxMessageBytes,
      bytesMax: MESSAGES_MAX * maxMessageBytes,
      peerStreamsMax: INBOUND_MAX,
    })
  }

  onRequest(handler: RequestHandler): void {
    this.#handler.resolve(handler)
  }

  onResponse(listener: (response: Response) => void): void {
    this.#responded = listener
  }

  onUnreachable(listener: (to: NodeId, id: number) => void): void {
    this.#unreachable = listener
  }

  onDisconnected(listener: (peer: NodeId) => void): void {
    this.#disconnected = listener
  }

  /**
   * Registers the Raft protocol without waiting for `start`. Call this if the libp2p host connects to peers before the
   * Raft node is created. Go peers cache the list of protocols from their first identify exchange with the host
   * (docs/internals/go/network.md#identify). Incoming requests wait until `start` is called.
   */
  async offer(): Promise<void> {
    if (this.#isOffered) return
    this.#isOffered = true
    await this.#deps.libp2p.handle(RAFT_PROTOCOL, this.#serve, { ...STREAM_LIMITS, maxInboundStreams: INBOUND_MAX })
  }

  async start(): Promise<void> {
    const { libp2p } = this.#deps
    libp2p.addEventListener('peer:connect', this.#peerConnected)
    libp2p.addEventListener('peer:disconnect', this.#peerDisconnected)
    await this.offer()
  }

  send(request: Exclude<Request, { type: 'snapshot' }>): void {
    const { replication, control } = this.#lanesTo(request.to)
    if (request.type === 'append') replication.send(request)
    else control.send(request)
  }

  sendSnapshot(
    request: Extract<Request, { type: 'snapshot' }>,
    source: SnapshotSource,
    { signal }: AbortOptions = {},
  ): void {
    const sending = sendSnapshot(request, source, {
      clock: this.#deps.clock,
      timeoutMs: this.#limits.timeoutMs,
      open: (opening) => this.#open(request.to, opening, this.#deps.beforeReplication),
      signal: signal === undefined ? this.#stopping.signal : AbortSignal.any([this.#stopping.signal, signal]),
    })
      .finally(() => source.close())
      .then(
        (response) => this.#report(() => this.#responded(response)),
        (err: unknown) => {
          this.#deps.logger.warn('failed to send a snapshot', { peer: request.to, err })
          this.#report(() => this.#unreachable(request.to, request.id))
        },
      )
    this.#snapshots.add(sending)
    void sending.finally(() => this.#snapshots.delete(sending))
  }

  async stop(): Promise<void> {
    const { libp2p } = this.#deps
    await libp2p.unhandle(RAFT_PROTOCOL)
    libp2p.removeEventListener('peer:connect', this.#peerConnected)
    libp2p.removeEventListener('peer:disconnect', this.#peerDisconnected)
    this.#stopping.abort(new Error('the transport has stopped'))
    for (const { replication, control } of this.#lanes.values()) {
      replication.close()
      control.close()
    }
    this.#lanes.clear()
    for (const stream of this.#served.keys()) stream.abort(new Error('the transport has stopped'))
    await Promise.all([...this.#served.values(), ...this.#snapshots])
  }

  #lanesTo(peer: NodeId): Lanes {
    const known = this.#lanes.get(peer)
    if (known !== undefined) return known
    const lanes = { replication: this.#lane(peer, this.#deps.beforeReplication), control: this.#lane(peer) }
    if (!this.#stopping.signal.aborted) this.#lanes.set(peer, lanes)
    else for (const lane of Object.values(lanes)) lane.close()
    return lanes
  }

  #lane(peer: NodeId, beforeOpen?: Libp2pTransportDeps['beforeReplication']): Lane {
    return new Lane({
      clock: this.#deps.clock,
      limits: this.#limits,
      open: (signal) => this.#open(peer, signal, beforeOpen),
      onResponse: (response) => this.#report(() => this.#responded(response)),
      onUnreachable: (request, why) => {
        this.#deps.logger.debug('raft request failed', { peer, type: request.type, why: why.message })
        this.#report(() => this.#unreachable(request.to, request.id))
      },
    })
  }

  async #open(peer: NodeId, signal: AbortSignal, before: Libp2pTransportDeps['beforeReplication']): Promise<Stream> {
    if (before) await before(peer, signal)
    return this.#deps.openStream(peer, RAFT_PROTOCOL, { signal })
  }

  /** Runs the `report` callback, unless the transport has stopped. */
  #report(report: () => void): void {
    if (!this.#stopping.signal.aborted) report()
  }

  readonly #serve = (stream: Stream, connection: Connection): void => {
    const from = connection.remotePeer.toString()
    const intake = this.#intake.open(from, (why) => stream.abort(why))
    if (intake === undefined) {
      stream.abort(new Error(`more than ${INBOUND_MAX} raft streams`))
      return
    }
    const served = serveStream(stream, from, {
      self: this.#self,
      intake,
      handler: (request, payload) => this.#handler.promise.then((handle) => handle(request, payload)),
      clock: this.#deps.clock,
      nextId: () => ++this.#lastId,
      maxMessageBytes: this.#limits.maxMessageBytes,
      stallMs: this.#limits.timeoutMs,
      idleMs: 2 * this.#limits.idleMs,
    }).catch((err: unknown) => {
      this.#deps.logger.debug('a raft stream was closed', { peer: from, why: errorText(err) })
    })
    this.#served.set(stream, served)
    void served.finally(() => {
      this.#served.delete(stream)
      intake.close()
    })
  }

  readonly #peerConnected = ({ detail }: CustomEvent<PeerId>): void => {
    const lanes = this.#lanes.get(detail.toString())
    lanes?.replication.retryNow()
    lanes?.control.retryNow()
  }

  readonly #peerDisconnected = ({ detail }: CustomEvent<PeerId>): void => {
    this.#report(() => this.#disconnected(detail.toString()))
  }
}

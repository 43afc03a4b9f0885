import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { type Clock, errorText, type Logger } from '@cluster/interface'
import { Deadline, timedOutAfter, unlessAborted } from '@cluster/runtime'
import type { Connection, ConnectionProtector, Stream } from '@libp2p/interface'
import { isTcp } from '../addresses.ts'
import type { BandwidthCounter } from '../bandwidth.ts'
import { assertConnection } from '../batched-connection.ts'
import type { Paces, SharedPace } from '../yamux/index.ts'
import { CarriedStream, type SocketSource } from './carried-stream.ts'
import { acceptTls, dialTls, idOf, socketOf, TICKET_BYTES, takeSocket } from './tls.ts'

/** Further streams stay on their libp2p connection. */
const SOCKETS_PER_CONNECTION_MAX = 32
const SOCKETS_MAX = 256
/** A stream with fewer bytes needs no socket. */
const NEAR_BYTES = 8 * 1024
/** Between distant peers, the slow start of a new socket takes longer than a short transfer over libp2p. */
const FAR_BYTES = 16 * 2 ** 20
const FAR_MS = 30
const SETUP_MS = 10_000
/** After a socket has failed, the streams of its connection get none for this long. */
const RETRY_MS = 10 * 60_000
const NO_TICKET = Buffer.alloc(TICKET_BYTES)

export interface CarrierDeps {
  connections(): readonly Connection[]
  readonly paces: Paces
  readonly bandwidth: BandwidthCounter | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Moves the bytes of libp2p streams to TLS sockets on the cluster's port (docs/internals/decisions/0013-tls-carrier.md).
 * The peer that has accepted the libp2p connection starts each stream with a ticket, and the other one dials it again.
 */
export class Carrier {
  readonly #deps: CarrierDeps
  /** What takes the socket for each ticket that is not used yet, by its ID. */
  readonly #awaited = new Map<string, (socket: Socket) => void>()
  /** The streams that have a socket or are getting one. */
  readonly #carried = new Map<Stream, Connection>()
  readonly #failedAt = new WeakMap<Connection, number>()

  constructor(deps: CarrierDeps) {
    this.#deps = deps
  }

  /**
   * Returns the stream to use in place of a new one. Both ends must call this. It works at once, and whether or not it
   * ever gets a socket, for which both ends must pass `isAllowed`.
   */
  carry(stream: Stream, isAllowed = true): Stream {
    const { connections, paces, bandwidth, clock } = this.#deps
    const connection = connections().find(({ streams }) => streams.includes(stream))
    const pace = paces.of(stream)
    if (connection === undefined || pace === undefined) throw new Error('the stream has closed')
    const isWanted = isAllowed && this.#reserve(stream, connection)
    const source: SocketSource = {
      ...(connection.direction === 'inbound' ? this.#listen(stream, isWanted) : this.#dial(connection, pace, isWanted)),
      onFailure: (err) => this.#failed(connection, err),
    }
    return new CarriedStream({ stream, source, pace, count: bandwidth?.counterOf(stream.protocol), clock })
  }

  /** Puts the carrier in front of `inner`. A connection that shows no ticket gets there untouched. */
  protector(inner: ConnectionProtector | undefined): ConnectionProtector {
    return {
      protect: async (connection, options) => {
        assertConnection(connection)
        const socket = socketOf(connection)
        const mayHaveTicket = connection.direction === 'inbound' && this.#awaited.size > 0
        if (socket !== undefined && mayHaveTicket && socket.bytesRead === 0) {
          // In every protocol on this port, the side that dials speaks first.
          const first = await unlessAborted(firstBytesOf(socket), options?.signal)
          for (const [id, accept] of this.#awaited) {
            if (!first.includes(id)) continue
            this.#awaited.delete(id)
            takeSocket(connection, socket, first)
            accept(socket)
            throw new Error('the connection carries a stream of another one')
          }
        }
        return inner?.protect(connection, options) ?? connection
      },
    }
  }

  #reserve(stream: Stream, connection: Connection): boolean {
    if (!isTcp(`${connection.remoteAddr}`) || this.#hasFailed(connection)) return false
    const own = [...this.#carried.values()].filter((each) => each === connection)
    if (this.#carried.size >= SOCKETS_MAX || own.length >= SOCKETS_PER_CONNECTION_MAX) return false
    this.#carried.set(stream, connection)
    stream.addEventListener('close', () => this.#carried.delete(stream))
    return true
  }

  #listen(stream: Stream, isWanted: boolean): Omit<SocketSource, 'onFailure'> {
    const ticket = isWanted ? randomBytes(TICKET_BYTES) : NO_TICKET
    stream.send(ticket)
    return {
      ticketBytes: 0,
      isDue: () => isWanted,
      open: async (_, signal) => {
        const arrived = new Promise<Socket>((resolve) => this.#awaited.set(idOf(ticket), resolve))
        signal.addEventListener('abort', () => this.#awaited.delete(idOf(ticket)))
        const socket = await unlessAborted(arrived, signal)
        using deadline = this.#deadline(signal)
        return await acceptTls(socket, ticket, deadline.signal)
      },
    }
  }

  #dial(connection: Connection, pace: SharedPace, isWanted: boolean): Omit<SocketSource, 'onFailure'> {
    return {
      ticketBytes: TICKET_BYTES,
      // If the peers were near once, TCP still goes by that round trip on their connection, and a new socket is faster.
      isDue: (bytes) => bytes >= (pace.shortestEver() < FAR_MS ? NEAR_BYTES : FAR_BYTES),
      open: async (ticket, signal) => {
        if (!isWanted || ticket.equals(NO_TICKET) || this.#hasFailed(connection)) return undefined
        using deadline = this.#deadline(signal)
        return await dialTls(connection.remoteAddr, ticket, deadline.signal)
      },
    }
  }

  #deadline(signal: AbortSignal): Deadline {
    return new Deadline(this.#deps.clock, SETUP_MS, { signal, expired: () => timedOutAfter(SETUP_MS) })
  }

  #hasFailed(connection: Connection): boolean {
    return this.#deps.clock.monotonic() - (this.#failedAt.get(connection) ?? Number.NEGATIVE_INFINITY) < RETRY_MS
  }

  #failed(connection: Connection, err: unknown): void {
    const { clock, logger } = this.#deps
    if (this.#hasFailed(connection)) return
    this.#failedAt.set(connection, clock.monotonic())
    logger.info(`no TLS connection with ${connection.remotePeer}, so blocks take the slower libp2p connection`, {
      why: errorText(err),
    })
  }
}

const firstBytesOf = (socket: Socket): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    socket.once('data', resolve).once('close', () => reject(new Error('the connection closed before it sent anything')))
  })

import type { Socket } from 'node:net'
import type { Clock, Timer } from '@cluster/interface'
import { asError } from '@cluster/runtime'
import { borrowBuffers } from '@cluster/runtime/buffers'
import { type Stream, StreamStateError } from '@libp2p/interface'
import { AbstractStream } from '@libp2p/utils'
import type { ByteCounter } from '../bandwidth.ts'
import type { Bytes } from '../yamux/frames.ts'
import type { SharedPace } from '../yamux/index.ts'
import { SocketProgress } from './progress.ts'

/** Each direction of a socket starts with the number of bytes that were sent on the libp2p stream before. */
const OFFSET_BYTES = 6
const PIECE_BYTES = 256 * 1024
/** A paused yamux stream still receives its whole window. */
const STREAM_BUFFER_BYTES = 17 * 1024 * 1024
/** Keeps a NAT from forgetting an idle socket, and notices if it has. */
const KEEP_ALIVE_MS = 15_000
/** A peer that ends a socket also ends its stream, but the news can take this much longer over the libp2p connection. */
const NEWS_MS = 2_000

export interface SocketSource {
  /** How many bytes precede the remote end's data on the stream. */
  readonly ticketBytes: number
  /** Whether to call `open` for a stream that has had so many bytes to carry. */
  isDue(bytes: number): boolean
  /** Returns the authenticated socket, or undefined if there will be none. */
  open(ticket: Buffer, signal: AbortSignal): Promise<Socket | undefined>
  /** Called if the socket could not be opened, or was lost, although the stream goes on. */
  onFailure(err: unknown): void
}

export interface CarriedStreamDeps {
  readonly stream: Stream
  readonly source: SocketSource
  readonly pace: SharedPace
  /** For the bytes on the socket. */
  readonly count: ByteCounter | undefined
  readonly clock: Clock
}

/**
 * A libp2p stream whose bytes move to a socket once there is one, even in the middle of a value. The libp2p stream stays
 * open, and its end or reset is what ends this one: so the socket never outlives the libp2p connection, and a reset
 * reaches a reader that has paused.
 */
export class CarriedStream extends AbstractStream {
  /** Tells a `FrameWriter` that `send` takes a loan of the bytes. */
  readonly borrowsBuffers = true
  readonly #deps: CarriedStreamDeps
  readonly #stream: Stream
  readonly #setup = new AbortController()
  readonly #progress: SocketProgress
  #hasTried = false
  #socket: Socket | undefined
  #lossTimer: Timer | undefined

  /** The loans of what was given to `send`, each with the offset at which it ends. */
  readonly #loans: { readonly end: number; readonly loan: Disposable }[] = []
  #sentBytes = 0
  /** The socket, once this end sends on it. */
  #output: Socket | undefined
  #isOutputEnded = false

  #ticket = Buffer.alloc(0)
  #streamBytes = 0
  #isStreamEnded = false
  /** How many bytes the remote end has sent on the stream, once its socket has said so. */
  #offset: number | undefined
  #isReadingSocket = false
  #isDispatchDue = false

  constructor(deps: CarriedStreamDeps) {
    const { stream, pace, clock } = deps
    super({ id: stream.id, protocol: stream.protocol, direction: stream.direction, log: stream.log })
    this.#deps = deps
    this.#stream = stream
    this.#progress = new SocketProgress({
      clock,
      isPaused: () => !this.#isReadingSocket || this.#socket?.isPaused() === true,
      onStall: (err) => this.#socket?.destroy(err),
    })
    stream.maxReadBufferLength = STREAM_BUFFER_BYTES
    stream.addEventListener('message', ({ data }) => this.#fromStream(data))
    stream.addEventListener('drain', () => queueMicrotask(() => this.#sendAll()))
    stream.addEventListener('remoteCloseWrite', () => this.#streamEnded())
    stream.addEventListener('close', ({ error }) => {
      if (error === undefined && this.#isStreamEnded && this.#isOutputEnded) return
      this.dispatchReadBuffer()
      this.abort(error ?? new Error('the connection was lost'))
    })
    const leave = pace.takeTurns(() => this.#sendPiece())
    this.addEventListener('close', () => {
      leave()
      this.#setup.abort()
      this.#lossTimer?.cancel()
      this.#progress.stop()
      this.#socket?.destroy()
      this.#returnLoans(Number.POSITIVE_INFINITY)
    })
    if (stream.remoteWriteStatus === 'closed') this.#streamEnded()
    this.#openIfDue()
  }

  override send(data: Bytes): boolean {
    if (this.writeStatus !== 'writable')
      throw new StreamStateError(`Cannot write to a stream that is ${this.writeStatus}`)
    const loan = borrowBuffers(data instanceof Uint8Array ? [data] : [...data])
    this.writeBuffer.append(data)
    this.#loans.push({ end: this.#sentBytes + this.writeBuffer.byteLength, loan })
    this.#sendAll()
    this.writableNeedsDrain = this.writeBuffer.byteLength > 0
    return !this.writableNeedsDrain
  }

  override sendData(): never {
    throw new Error('`send` does not use the queue of its base class')
  }

  /** The base class calls this after a `drain` event. */
  protected override processSendQueue(): boolean {
    return !this.writableNeedsDrain
  }

  override async sendCloseWrite(): Promise<void> {
    if (this.#socket === undefined) this.#setup.abort()
    else await new Promise<void>((resolve) => this.#socket?.end(resolve))
    this.#isOutputEnded = true
    await this.#stream.close()
  }

  override async sendCloseRead(): Promise<void> {}

  override sendReset(err: Error): void {
    this.#stream.abort(err)
  }

  override sendPause(): void {
    if (this.#isReadingSocket) this.#socket?.pause()
    else if (this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  override sendResume(): void {
    if (this.readStatus === 'paused') return
    if (this.#isReadingSocket) this.#socket?.resume()
    else if (this.#stream.readStatus === 'paused') this.#stream.resume()
  }

  #openIfDue(): void {
    const { source } = this.#deps
    if (this.#hasTried || this.#setup.signal.aborted || this.#ticket.length < source.ticketBytes) return
    this.#hasTried = source.isDue(this.#streamBytes + this.#sentBytes + this.writeBuffer.byteLength)
    if (this.#hasTried) void this.#open()
  }

  async #open(): Promise<void> {
    const { signal } = this.#setup
    try {
      const socket = await this.#deps.source.open(this.#ticket, signal)
      if (signal.aborted) socket?.destroy()
      else if (socket !== undefined) this.#attach(socket)
    } catch (err) {
      if (!signal.aborted) this.#lost(err)
    }
  }

  #attach(socket: Socket): void {
    this.#socket = socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS)
    socket.on('error', (err) => {
      // Node leaves a socket open after a TLS error.
      socket.destroy(err)
      this.#lost(err)
    })
    socket.on('end', () => this.#lost(new Error('the TLS connection has ended')))
    const readOffset = () => {
      const bytes: Buffer | null = socket.read(OFFSET_BYTES)
      if (bytes?.length !== OFFSET_BYTES) return
      socket.off('readable', readOffset)
      this.#offset = bytes.readUIntBE(0, OFFSET_BYTES)
      this.#switchOutput(socket)
      this.#advance()
    }
    socket.on('readable', readOffset)
    // The end that dials finishes its handshake first. It waits for the other's offset, so that a handshake that fails
    // at the last moment loses nothing.
    if (this.#deps.source.ticketBytes > 0) return
    this.#switchOutput(socket)
    this.#progress.report((report) => {
      // Until the dialer has this end's offset, which its own shows, it would take a report for data.
      if (this.#offset === undefined) return false
      if (this.#stream.writeStatus === 'writable') this.#stream.send(report)
      return true
    })
  }

  /** The socket has ended or failed. That is a loss unless the remote end has also ended or reset the stream. */
  #lost(err: unknown): void {
    const { clock, source } = this.#deps
    const isUsed = this.#output !== undefined || this.#offset !== undefined
    if (!isUsed) {
      this.#socket?.destroy()
      this.#socket = undefined
    }
    // Either way, no further call may be made on this stream.
    else if (this.remoteWriteStatus === 'writable') this.remoteWriteStatus = 'closing'
    this.#advance()
    this.#lossTimer?.cancel()
    if (this.status !== 'open') return
    this.#lossTimer = clock.schedule(NEWS_MS, () => {
      if (this.#isStreamEnded && !this.#socket?.errored) return
      source.onFailure(err)
      if (isUsed) this.abort(asError(err))
    })
  }

  #switchOutput(socket: Socket): void {
    if (this.#output !== undefined || socket.writableEnded) return
    const offset = Buffer.alloc(OFFSET_BYTES)
    offset.writeUIntBE(this.#sentBytes, 0, OFFSET_BYTES)
    socket.write(offset)
    this.#output = socket
    this.#sendAll()
  }

  #sendAll(): void {
    while (this.#sendPiece());
  }

  /** Returns false if nothing can be sent now. */
  #sendPiece(): boolean {
    const socket = this.#output
    const size = this.#room()
    if (size === 0) return false
    const piece = this.writeBuffer.sublist(0, size)
    this.writeBuffer.consume(size)
    this.#sentBytes += size
    const end = this.#sentBytes
    const written = () => this.#returnLoans(end)
    if (socket === undefined) this.#toStream([...piece], written)
    else this.#toSocket(socket, [...piece], written)
    if (this.writableNeedsDrain && this.writeBuffer.byteLength === 0) {
      this.safeDispatchEvent('drain')
      this.safeDispatchEvent('idle')
    }
    return true
  }

  #toStream(parts: Uint8Array[], written: () => void): void {
    try {
      // libp2p does not tell when the bytes have left its queues, so it gets a copy.
      this.#stream.send(Buffer.concat(parts))
      written()
      this.#openIfDue()
    } catch (err) {
      this.abort(asError(err))
    }
  }

  #toSocket(socket: Socket, parts: Uint8Array[], written: () => void): void {
    const done = () => {
      written()
      this.#sendAll()
    }
    socket.cork()
    for (const [i, part] of parts.entries()) socket.write(part, i === parts.length - 1 ? done : undefined)
    socket.uncork()
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    this.#progress.written += bytes
    this.#deps.pace.sent(bytes)
    this.#deps.count?.sent(bytes)
  }

  #room(): number {
    const socket = this.#output
    const size = Math.min(this.writeBuffer.byteLength, PIECE_BYTES)
    if (size === 0 || this.#stream.writeStatus !== 'writable') return 0
    if (socket === undefined) return this.#stream.writableNeedsDrain ? 0 : size
    // Pings overtake what waits here, so the pace does not limit it. On a slow link, more would hide a call's progress.
    if (!socket.writable || socket.writableLength >= PIECE_BYTES) return 0
    return Math.min(size, this.#deps.pace.roomFor(size))
  }

  #returnLoans(offset: number): void {
    while (this.#loans[0] !== undefined && this.#loans[0].end <= offset) this.#loans.shift()?.loan[Symbol.dispose]()
  }

  #fromStream(data: Bytes): void {
    const missing = Math.min(data.byteLength, this.#deps.source.ticketBytes - this.#ticket.length)
    if (missing > 0) this.#ticket = Buffer.concat([this.#ticket, data.subarray(0, missing)])
    const end = Math.min(data.byteLength, missing + (this.#offset ?? Number.POSITIVE_INFINITY) - this.#streamBytes)
    this.#streamBytes += end - missing
    this.#openIfDue()
    if (end > missing) this.onData(end - missing === data.byteLength ? data : data.subarray(missing, end))
    if (end < data.byteLength) this.#progress.compare(data.subarray(end))
    this.#advance()
  }

  /** TLS yields 16 KiB at a time, which are passed on together. */
  #fromSocket(chunk: Buffer): void {
    this.readBuffer.append(chunk)
    if (this.readBuffer.byteLength >= PIECE_BYTES) this.dispatchReadBuffer()
    else if (!this.#isDispatchDue) {
      this.#isDispatchDue = true
      setImmediate(() => {
        this.#isDispatchDue = false
        this.dispatchReadBuffer()
      })
    }
    this.#progress.read += chunk.length
    this.#deps.pace.received(chunk.length)
    this.#deps.count?.received(chunk.length)
  }

  #streamEnded(): void {
    this.#isStreamEnded = true
    // Without a socket at this end, the other has not sent on one.
    if (this.#socket === undefined) this.#setup.abort()
    this.#advance()
  }

  /** Goes over to the socket when the stream's bytes are read, and ends the input when both have ended. */
  #advance(): void {
    const socket = this.#socket
    if (this.#streamBytes > (this.#offset ?? this.#streamBytes))
      this.abort(new Error(`the stream has ${this.#streamBytes} bytes, but its socket continues at ${this.#offset}`))
    if (socket !== undefined && !this.#isReadingSocket && this.#streamBytes === this.#offset) {
      this.#isReadingSocket = true
      // All that is left on the stream are reports.
      if (this.#stream.readStatus === 'paused') this.#stream.resume()
      socket.on('data', (chunk: Buffer) => this.#fromSocket(chunk)).pause()
      this.sendResume()
    }
    if (!this.#isStreamEnded || this.#stream.readBufferLength > 0 || socket?.readableEnded === false) return
    this.dispatchReadBuffer()
    this.onRemoteCloseWrite()
  }
}

import { ClusterError } from '@cluster/interface'
import type { AbortOptions, ConnectionProtector, Logger, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { AbstractMultiaddrConnection, byteStream } from '@libp2p/utils'
import { fingerprintIn, fingerprintNonce, NONCE_BYTES, secretFingerprint } from './fingerprint-nonce.ts'
import { invitationIn } from './join-exchange.ts'
import { createXsalsa20, type StreamCipher } from './xsalsa20.ts'

/** Default timeout for the nonce exchange. */
const NONCE_TIMEOUT_MS = 1_000

export interface PrivateNetworkOptions {
  nonceOf?: () => Uint8Array
  /** Called for an inbound connection from a peer with a different secret. The dialing side gets an error instead. */
  onStranger?: (connection: MultiaddrConnection, mismatch: ClusterError<'SECRET_MISMATCH'>) => void
  /** Takes over an inbound connection that asks for a join exchange. libp2p never gets such a connection. */
  onJoin?: ((connection: MultiaddrConnection, invitation: string) => Promise<void>) | undefined
}

/**
 * A libp2p private network (docs/go/network.md#private-network): only peers with the 32-byte cluster secret can
 * connect. It replaces @libp2p/pnet, which used a quarter of the CPU time of a busy cluster. This version uses a native
 * cipher and decrypts incoming bytes in place.
 *
 * TypeScript peers also embed a fingerprint of their secret in the nonce. If the fingerprints differ, `protect` throws
 * SECRET_MISMATCH on both sides.
 */
export const privateNetwork = (
  secret: Uint8Array,
  options: PrivateNetworkOptions = {},
): (() => ConnectionProtector) => {
  const ours = secretFingerprint(secret)
  const { nonceOf = () => fingerprintNonce(ours), onStranger, onJoin } = options
  return () => ({
    async protect(connection, options = { signal: AbortSignal.timeout(NONCE_TIMEOUT_MS) }) {
      if (!isConnection(connection)) throw new TypeError('only a connection can be protected, not a stream')
      const logger = connection.log.newScope('pnet')
      const localNonce = nonceOf()
      const bytes = byteStream(connection)
      const [remoteNonce] = await Promise.all([
        bytes.read({ bytes: NONCE_BYTES, ...options }),
        bytes.write(localNonce, options),
      ])
      const received = remoteNonce.slice()
      const invitation = connection.direction === 'inbound' ? invitationIn(received) : undefined
      if (invitation !== undefined) {
        await onJoin?.(bytes.unwrap(), invitation)
        throw new Error('a connection without the cluster secret ends after the join exchange')
      }
      const theirs = fingerprintIn(received)
      if (theirs !== undefined && theirs !== ours) {
        const mismatch = new ClusterError('SECRET_MISMATCH', { ours, theirs })
        if (connection.direction === 'inbound') onStranger?.(connection, mismatch)
        throw mismatch
      }
      const outgoing = createXsalsa20(localNonce, secret)
      const incoming = createXsalsa20(received, secret)
      return new SecretConnection(bytes.unwrap(), logger, outgoing, incoming)
    },
  })
}

const isConnection = (stream: MessageStream): stream is MultiaddrConnection => 'remoteAddr' in stream

/**
 * Runs a function with stack traces disabled, to save CPU time. libp2p-noise detects the end of each packet by throwing
 * and catching a RangeError. Capturing the stack of that error takes a tenth of the processing time of a small message.
 * As a side effect, other errors created inside `run` have no stack either. That rarely matters, because most protocol
 * handlers are called after `run` has returned.
 */
function withoutStacks(run: () => void): void {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    run()
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Maximum bytes batched within one event-loop iteration. A full batch is sent immediately. */
const BATCH_BYTES = 64 * 1024
/**
 * Yield to the event loop after receiving this many bytes. Node otherwise reads 2 MiB in one go, which takes up to 10
 * ms to process.
 */
const YIELD_BYTES = 512 * 1024

/**
 * Coalesces all writes of one event-loop iteration into a single write at its end. A busy peer sends many small
 * messages per iteration, and each would otherwise cost a system call here and an event on the remote side.
 */
class SecretConnection extends AbstractMultiaddrConnection {
  readonly #inner: MultiaddrConnection
  readonly #outgoing: StreamCipher
  #batch: Uint8Array[] = []
  #batchBytes = 0
  #receivedBytes = 0

  constructor(inner: MultiaddrConnection, logger: Logger, outgoing: StreamCipher, incoming: StreamCipher) {
    super({ remoteAddr: inner.remoteAddr, direction: inner.direction, log: logger })
    this.#inner = inner
    this.#outgoing = outgoing
    inner.addEventListener('message', ({ data }) => {
      // Nothing else uses these bytes, so they can be decrypted in place.
      for (const part of data instanceof Uint8Array ? [data] : data) {
        incoming(part, part)
        withoutStacks(() => this.onData(part))
      }
      this.#receivedBytes += data.byteLength
      if (this.#receivedBytes >= YIELD_BYTES) this.#yieldToEventLoop()
    })
    inner.addEventListener('drain', () => this.onMuxerDrain())
    inner.addEventListener('close', ({ error, local }) => {
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
  }

  #yieldToEventLoop(): void {
    this.#receivedBytes = 0
    if (this.#inner.status !== 'open') return
    this.#inner.pause()
    setImmediate(() => {
      // Resume reading, unless the connection has closed or its reader has paused it in the meantime.
      if (this.#inner.status === 'open' && this.readStatus !== 'paused') this.#inner.resume()
    })
  }

  override sendData(data: Iterable<Uint8Array> & { readonly byteLength: number }) {
    if (this.#batchBytes === 0) setImmediate(() => this.#flush())
    this.#batch.push(...data)
    this.#batchBytes += data.byteLength
    if (this.#batchBytes >= BATCH_BYTES) this.#flush()
    return { sentBytes: data.byteLength, canSendMore: !this.#inner.writableNeedsDrain }
  }

  /** Encrypts and sends the batched writes. It encrypts a copy, because the callers may still need their buffers. */
  #flush(): void {
    if (this.#batchBytes === 0 || this.#inner.status !== 'open') return
    const out = Buffer.concat(this.#batch, this.#batchBytes)
    this.#outgoing(out, out)
    this.#batch = []
    this.#batchBytes = 0
    this.#inner.send(out)
  }

  override async sendClose(options?: AbortOptions): Promise<void> {
    this.#flush()
    await this.#inner.close(options)
  }

  override sendReset(err: Error): void {
    this.#inner.abort(err)
  }

  override sendPause(): void {
    this.#inner.pause()
  }

  override sendResume(): void {
    this.#inner.resume()
  }
}

import { ClusterError } from '@cluster/interface'
import type { AbortOptions, ConnectionProtector, Logger, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { AbstractMultiaddrConnection, byteStream } from '@libp2p/utils'
import { NONCE_BYTES, secretFingerprint, tellingNonce, toldFingerprint } from './telling-nonce.ts'
import { createXsalsa20, type StreamCipher } from './xsalsa20.ts'

/** Milliseconds for the exchange of the nonces, unless the caller sets a limit. */
const NONCES_MS = 1_000

export interface PrivateNetworkOptions {
  nonceOf?: () => Uint8Array
  /** Called when a peer with another secret has connected to this one. On the other side, the attempt itself fails. */
  onStranger?: (connection: MultiaddrConnection, mismatch: ClusterError<'SECRET_MISMATCH'>) => void
}

/**
 * A private network of libp2p (docs/go/network.md#private-network): only peers with the secret of the cluster, 32
 * bytes, can connect. It replaces @libp2p/pnet, which took a quarter of the processor time of a busy cluster. Here, the
 * cipher is native code, and bytes that arrive are decrypted without a copy.
 *
 * TypeScript peers also tell each other by their nonces which secret they have. If two have different ones, `protect`
 * throws SECRET_MISMATCH on both sides.
 */
export const privateNetwork = (
  secret: Uint8Array,
  options: PrivateNetworkOptions = {},
): (() => ConnectionProtector) => {
  const ours = secretFingerprint(secret)
  const { nonceOf = () => tellingNonce(ours), onStranger } = options
  return () => ({
    async protect(connection, options = { signal: AbortSignal.timeout(NONCES_MS) }) {
      if (!isOfNetwork(connection)) throw new TypeError('only a connection has a private network, not a stream in it')
      const logger = connection.log.newScope('pnet')
      const localNonce = nonceOf()
      const bytes = byteStream(connection)
      const [remoteNonce] = await Promise.all([
        bytes.read({ bytes: NONCE_BYTES, ...options }),
        bytes.write(localNonce, options),
      ])
      const received = remoteNonce.slice()
      const theirs = toldFingerprint(received)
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

const isOfNetwork = (stream: MessageStream): stream is MultiaddrConnection => 'remoteAddr' in stream

/**
 * libp2p-noise finds the end of each packet by throwing and catching a RangeError. To record its stack takes a tenth of the
 * time of a small message. Other errors that are made during this call have no stack either, but handlers of protocols mostly
 * run later.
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

/** Bytes that may wait for the end of the turn. If there are more, they are sent at once. */
const BATCH_BYTES = 64 * 1024
/** After so many received bytes other work gets its turn. Node reads 2 MiB without a pause, which take up to 10 ms to handle. */
const TURN_BYTES = 512 * 1024

/**
 * Everything that is sent in one turn of the event loop is put together and sent at its end. A busy peer sends many
 * small messages in one turn, and each would need a system call here and an event on the other side.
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
      // Nobody else uses these bytes, so that they can be decrypted without a copy.
      for (const part of data instanceof Uint8Array ? [data] : data) {
        incoming(part, part)
        withoutStacks(() => this.onData(part))
      }
      this.#receivedBytes += data.byteLength
      if (this.#receivedBytes >= TURN_BYTES) this.#pauseForTurn()
    })
    inner.addEventListener('drain', () => this.onMuxerDrain())
    inner.addEventListener('close', ({ error, local }) => {
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
  }

  #pauseForTurn(): void {
    this.#receivedBytes = 0
    if (this.#inner.status !== 'open') return
    this.#inner.pause()
    setImmediate(() => {
      // The connection may have ended meanwhile, or its reader may have paused it.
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

  /** Encrypts a copy: the sender may still need its bytes. */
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
